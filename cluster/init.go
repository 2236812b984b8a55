package cluster

import (
	"context"
	"crypto/rand"
	"encoding/base32"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/seal"
)

// Bootstrap is what a new store begins with.
type Bootstrap struct {
	Account  iam.AccountID // empty: iam.FirstAccount
	Policies []iam.Policy  // the built-in policies
	Settings iam.Settings
	RootKey  RootKey // of the root user; zero: a new one
}

// RootKey is the access key pair of the account's root, shown once.
type RootKey struct {
	ID     iam.AccessKeyID
	Secret seal.Secret
}

// Init makes this node the first of a new store and returns the root user's access key,
// which is not kept in readable form anywhere. The node has to be running. It is
// refused with [ErrInitialized] if the store exists already, or if this node was on its way
// into one; an Init that was cut short is taken up where it ended.
func (n *Node) Init(ctx context.Context, b Bootstrap) (RootKey, error) {
	n.bootstrap.Lock()
	defer n.bootstrap.Unlock()
	select {
	case <-n.Running():
	case <-ctx.Done():
		return RootKey{}, ctx.Err()
	}
	switch k := n.keys.Load(); {
	case k == nil && n.cfg.NeverVotes:
		return RootKey{}, errors.New("peer.vote is never, but the first node of a store has to vote: initialize another node, or remove the setting")
	case k == nil:
		k, err := n.deriveKeys(newClusterID(), "")
		if err == nil {
			err = n.adopt(k)
		}
		if err != nil {
			return RootKey{}, err
		}
	case k.joined: // or there would be two stores of one id
		return RootKey{}, fmt.Errorf("%w: it has begun to join cluster %s; complete the join, or start with an empty directory", ErrInitialized, k.cluster)
	}
	if len(n.raft.Status().Members) == 0 {
		if err := n.raft.Bootstrap(); err != nil {
			return RootKey{}, err
		}
	}
	v, err := n.Consistent(ctx)
	if err != nil {
		return RootKey{}, err
	}
	if v.Store().ClusterID != "" {
		return RootKey{}, ErrInitialized
	}
	root, err := n.initialize(ctx, b)
	if err == nil {
		// What fails here is made up for while the node runs; the key pair is not lost
		// for it.
		if err := n.keepUp(ctx); err != nil {
			n.log.Warn("routine task of a new store failed", "error", err)
		}
	}
	return root, err
}

func (n *Node) initialize(ctx context.Context, b Bootstrap) (RootKey, error) {
	account := b.Account
	if account == "" {
		account = iam.FirstAccount
	}
	root := b.RootKey
	if root.ID == "" {
		root = RootKey{newAccessKeyID(), seal.NewSecret(newSecret())}
	}
	sealed, err := n.SealSecret(root.ID, root.Secret.Reveal())
	if err != nil {
		return RootKey{}, err
	}
	now := iam.At(n.cfg.Now())
	result, err := n.Propose(ctx, iam.Envelope{
		Command: iam.Initialize{
			ClusterID: n.keys.Load().cluster,
			Epoch:     newEpoch(),
			Account:   account,
			RootKey: iam.AccessKey{
				ID: root.ID, Secret: sealed, Status: iam.Active, Created: now,
				Owner: iam.Ref{Account: account, Kind: iam.KindRoot},
			},
			Policies: b.Policies,
			Settings: b.Settings,
		},
		Request: newRequest(), Actor: account.Root(), Time: now,
	})
	switch {
	case err != nil:
		return RootKey{}, err
	case result.Err != nil:
		return RootKey{}, result.Err
	}
	return root, nil
}

func random(size int) []byte {
	b := make([]byte, size)
	rand.Read(b)
	return b
}

func newRequest() [16]byte { return [16]byte(random(16)) }

func newClusterID() string {
	return strings.ToLower(base32.StdEncoding.WithPadding(base32.NoPadding).EncodeToString(random(16)))
}

func newEpoch() uint64 { return binary.BigEndian.Uint64(random(8)) | 1 }

// newAccessKeyID returns an id in the form of AWS: AKIA and 16 characters.
func newAccessKeyID() iam.AccessKeyID {
	return iam.AccessKeyID("AKIA" + base32.StdEncoding.EncodeToString(random(10)))
}

// newSecret returns a secret access key in the form of AWS: 40 characters.
func newSecret() []byte { return []byte(base64.StdEncoding.EncodeToString(random(30))) }
