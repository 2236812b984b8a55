package nodeapi

import (
	"context"
	"io"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/health"
	"github.com/doorward/doorward/internal/health/sitewide"
)

// Cluster is the administrative interface to the node's cluster. Errors that the
// caller can act on are iam.Errors.
type Cluster interface {
	// NewJoinToken generates a join token for a new member. It returns the token's id
	// and text, and the hash to be stored.
	NewJoinToken() (id, text string, hash []byte, err error)
	// TokenClock returns the time from which a join token's lifetime is measured.
	TokenClock() iam.Time
	// Describe queries the status of all members.
	Describe(ctx context.Context) v1.ClusterStatus
	// Diagnose is Describe with the health conditions of the cluster and its members.
	Diagnose(ctx context.Context) Diagnosis
	// Promote makes a member a voter. With force, the member need not have caught up.
	Promote(ctx context.Context, id string, force bool) error
	// Remove permanently removes a member. With force, it does so even if too few would remain.
	Remove(ctx context.Context, id string, force bool) error
	// Transfer transfers leadership to the voter id, or to any voter if id is empty.
	Transfer(ctx context.Context, id string) error
	// WriteSnapshot writes the state of the store with its secrets encrypted. With stale,
	// it writes this node's local state, which may lag behind the leader's.
	WriteSnapshot(ctx context.Context, w io.Writer, stale bool) error
	// NoteBackup records that a backup was taken. whole means that the client has read it to the end.
	NoteBackup(whole bool)
	// Reseal re-encrypts up to limit secrets that are encrypted with a previous key.
	Reseal(ctx context.Context, limit int) (v1.Rotation, error)
	// RotateGossip rotates the gossip encryption key.
	RotateGossip(ctx context.Context) (v1.GossipRotation, error)
	// Authorities reports the progress of the rotation of the cluster's certificate authority (CA).
	Authorities(ctx context.Context) (v1.Authorities, error)
	// StageAuthority creates the next CA, UseAuthority makes it the signing CA, and
	// DropAuthority stops trusting the previous CA, or the CA with the given fingerprint. Each
	// fails if it would disconnect a member. With force, it proceeds even if it would disconnect sidecars.
	StageAuthority(ctx context.Context) error
	UseAuthority(ctx context.Context, force bool) error
	DropAuthority(ctx context.Context, fingerprint string, force bool) error
	// Keep makes this node's superseded cluster authoritative again; the other cluster then rejects changes.
	Keep() error
	// FinishRecovery ends an unfinished recovery, so that gateways no longer close buckets without a record.
	FinishRecovery(ctx context.Context) error
	// Leave permanently removes this node from the cluster. The node stops soon afterwards.
	Leave(ctx context.Context, force bool) error
}

// Diagnosis is the status of a cluster with its health conditions.
type Diagnosis struct {
	v1.ClusterStatus
	Findings  []health.Finding            // of the store as a whole, and of the responding node's ability to serve
	OfNode    map[string][]health.Finding // by member ID
	Settings  []sitewide.Report           // of the members that respond
	HasShrunk bool                        // the cluster once had more than one voter
}
