package cluster

import (
	"cmp"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/durable"
	"github.com/doorward/doorward/internal/seal"
	"github.com/doorward/doorward/internal/token"
)

// clusterFile says which cluster a data directory belongs to. It is written before
// the node takes part, because the encryption key may depend on it.
const clusterFile = "cluster.json"

// keys are what a node derives from the encryption key of its cluster.
type keys struct {
	cluster string
	joined  bool // see clusterRecord
	seal    *seal.Keyring
	tokens  *token.Keyring
	roots   []*seal.Root // the current one first
}

type clusterRecord struct {
	Cluster string `json:"cluster"`
	Joined  bool   `json:"joined,omitempty"`   // others began the store; this node never does
	SealKey string `json:"seal_key,omitempty"` // id of the encryption key, if a passphrase makes it
	Removed bool   `json:"removed,omitempty"`  // the node left, or was taken out
	Drill   bool   `json:"drill,omitempty"`    // see Config.Drill

	Duplicate bool `json:"duplicate,omitempty"` // with Removed: the directory is a copy of a running node's
}

// describeRemoval returns why the node of a record with Removed must not run.
func (r clusterRecord) describeRemoval() error {
	if r.Duplicate {
		return errDuplicate
	}
	return ErrRemoved
}

var errDamagedRecord = errors.New("is damaged")

// readCluster returns what a data directory says about its cluster, nothing if it has none yet.
func readCluster(dir string) (clusterRecord, error) {
	text, err := os.ReadFile(filepath.Join(dir, clusterFile))
	if errors.Is(err, os.ErrNotExist) {
		return clusterRecord{}, nil
	}
	if err != nil {
		return clusterRecord{}, fmt.Errorf("cluster: %w", err)
	}
	var r clusterRecord
	if err := json.Unmarshal(text, &r); err != nil || r.Cluster == "" {
		return clusterRecord{}, fmt.Errorf("cluster: %s %w; it must contain {\"cluster\": ID}, and doorward cluster status on another node shows the ID", filepath.Join(dir, clusterFile), errDamagedRecord)
	}
	if r.Removed {
		return clusterRecord{}, r.describeRemoval()
	}
	return r, nil
}

// checkRecordNotLost returns an error if the data directory has a log, but no valid [clusterFile]. The file is not recreated
// automatically, because it may have marked the node as removed, or as a drill. Damage is the error of [readCluster].
func (n *store) checkRecordNotLost(damage error) error {
	if n.keys.Load() != nil {
		return nil
	}
	if has, err := n.raft.HasState(); err != nil || !has {
		return errors.Join(damage, err)
	}
	id := "ID" // if the log does not reach back to it
	if logged, err := n.replayLog(); err == nil {
		id = cmp.Or(logged.View().Store().ClusterID, id)
	}
	return fmt.Errorf(`cluster: %s is damaged or missing, although the data directory has a log; unless this node was removed from its cluster or is a drill, `+
		`write {"cluster":%q,"joined":true} to that file and start the node; doorward cluster status on another node shows the cluster's ID too`,
		filepath.Join(n.cfg.Dir, clusterFile), id)
}

// adopt makes the data directory belong to the cluster of the keys, for good.
func (n *store) adopt(k *keys) error {
	if err := n.writeRecord(n.recordOf(k)); err != nil {
		return err
	}
	n.keys.Store(k)
	return nil
}

func (n *store) recordOf(k *keys) clusterRecord {
	record := clusterRecord{Cluster: k.cluster, Joined: k.joined, Drill: n.cfg.Drill}
	if n.cfg.Root.Passphrase != "" {
		record.SealKey = k.seal.ID()
	}
	return record
}

// sealKey is the id of the encryption key that the store of a data directory had when this node stopped.
func (r clusterRecord) sealKey() string { return cmp.Or(r.SealKey, seal.Unrecorded) }

func (n *store) writeRecord(r clusterRecord) error {
	text, err := json.Marshal(r)
	if err != nil {
		return fmt.Errorf("cluster: %w", err)
	}
	if err := durable.Write(filepath.Join(n.cfg.Dir, clusterFile), append(text, '\n')); err != nil {
		return fmt.Errorf("cluster: %w", err)
	}
	return nil
}

// markRemoved makes this node stop, and its data directory never be used again: a
// member that comes back under its old id could be counted for what another has
// acknowledged.
func (n *store) markRemoved() error {
	return n.retire(clusterRecord{Cluster: n.clusterID(), Removed: true})
}

// retire writes the last record of the data directory, and stops the node.
func (n *store) retire(last clusterRecord) error {
	n.removing.Do(func() {
		n.removeErr = n.writeRecord(last)
		n.removal = last.describeRemoval()
		close(n.removed)
	})
	return n.removeErr
}

// CheckKeys says why a node could not start with its encryption keys. It may be running. One that belongs to
// no cluster may have none yet.
func CheckKeys(cfg Config) error {
	record, err := readCluster(cfg.Dir)
	switch {
	case err != nil:
		return err
	case record.Cluster == "":
		return cfg.Root.Readable()
	}
	s, err := storeOf(cfg)
	if err != nil {
		return err
	}
	_, err = s.deriveKeys(record.Cluster, record.sealKey())
	return err
}

// deriveKeys reads the encryption keys. The cluster encrypts with that of an id; a new one has none yet.
func (n *store) deriveKeys(cluster, sealKey string) (*keys, error) {
	former, err := n.formerRoots(cluster)
	if err != nil {
		return nil, err
	}
	replaced := slices.ContainsFunc(former, func(r *seal.Root) bool { return r.ID() == sealKey })
	var current *seal.Root
	if bytewise := false; sealKey == "" || replaced {
		current, err = seal.LoadRoot(n.cfg.Root, cluster)
	} else if current, bytewise, err = seal.LoadRootOf(n.cfg.Root, cluster, sealKey); bytewise {
		n.log.Warn("the encryption key depends on how the passphrase was saved", "file", n.cfg.Root.Passphrase)
	}
	if err != nil {
		return nil, err
	}
	if n.cfg.Root.Passphrase != "" { // another file may have the same one
		former = slices.DeleteFunc(former, func(r *seal.Root) bool { return r.ID() == current.ID() })
	}
	var derivers []token.Deriver
	for _, root := range former {
		derivers = append(derivers, root)
	}
	k := &keys{cluster: cluster, roots: append([]*seal.Root{current}, former...)}
	if k.seal, err = seal.NewKeyring(current, former...); err != nil {
		return nil, err
	}
	if k.tokens, err = token.NewKeyring(cluster, current, derivers...); err != nil {
		return nil, err
	}
	return k, nil
}

// formerRoots reads the encryption keys that were in use before. A passphrase may stand for two, see [seal.LoadRootOf].
func (n *store) formerRoots(cluster string) (roots []*seal.Root, err error) {
	for _, source := range n.cfg.Former {
		root, bytewise, err := seal.LoadRootOf(source, cluster, seal.Unrecorded)
		if err != nil {
			return nil, err
		}
		roots = append(roots, root)
		if !bytewise {
			continue
		}
		if root, err = seal.LoadRoot(source, cluster); err == nil {
			roots = append(roots, root)
		}
	}
	return roots, nil
}

// reread looks for the encryption key that all secrets of the store need in what the first releases made of the same
// passphrase, and goes on with it.
func (n *store) reread(needed string) bool {
	was := n.keys.Load()
	if n.cfg.Root.Passphrase == "" || was == nil {
		return false
	}
	k, err := n.deriveKeys(was.cluster, needed)
	if err != nil || !k.seal.Knows(needed) {
		return false
	}
	k.joined = was.joined
	n.keys.Store(k)
	n.note(k)
	return true
}

// note writes down which encryption key the store has, for the next start.
func (n *store) note(k *keys) {
	if err := n.writeRecord(n.recordOf(k)); err != nil {
		n.log.Warn("cannot write cluster.json", "error", err)
	}
}

func (k *keys) record(id iam.AccessKeyID) seal.Record {
	return seal.Record{Cluster: k.cluster, Table: "credentials", Key: string(id)}
}

// SealSecret encrypts the secret of an access key or session for the log. The
// error is [ErrNotInitialized].
func (n *store) SealSecret(id iam.AccessKeyID, secret []byte) (iam.Sealed, error) {
	k := n.keys.Load()
	if k == nil {
		return nil, ErrNotInitialized
	}
	return k.seal.Seal(k.record(id), secret), nil
}

// OpenSecret undoes [Node.SealSecret]. The error is [ErrNotInitialized] or
// seal.ErrOpen.
func (n *store) OpenSecret(id iam.AccessKeyID, sealed iam.Sealed) ([]byte, error) {
	k := n.keys.Load()
	if k == nil {
		return nil, ErrNotInitialized
	}
	return k.seal.Open(k.record(id), sealed)
}

// SealToken makes the session token of a session that began at index; empty if
// the node is not initialised.
func (n *store) SealToken(key iam.AccessKeyID, index iam.Index, expires iam.Time) string {
	k := n.keys.Load()
	if k == nil {
		return ""
	}
	return k.tokens.Seal(token.Token{Key: key, Index: index, Expires: expires})
}

// OpenToken opens a session token; the error is token.ErrInvalid.
func (n *store) OpenToken(text string) (token.Token, error) {
	k := n.keys.Load()
	if k == nil {
		return token.Token{}, token.ErrInvalid
	}
	return k.tokens.Open(text)
}

// Witness returns the proof that a member of the cluster passed on the request with a signature, nil if the
// node is not initialised. Only nodes can make it, so a member that was removed gets none.
func (n *store) Witness(signature string) []byte {
	k := n.keys.Load()
	if k == nil {
		return nil
	}
	return k.witness(k.roots[0], witnessSubjects(signature, time.Now())[0])
}

// Witnessed reports whether a proof is the one for a signature.
func (n *store) Witnessed(signature string, proof []byte) bool {
	k := n.keys.Load()
	return k != nil && slices.ContainsFunc(k.roots, func(root *seal.Root) bool {
		return slices.ContainsFunc(witnessSubjects(signature, time.Now()), func(subject string) bool {
			return subtle.ConstantTimeCompare(k.witness(root, subject), proof) == 1
		})
	})
}

// gatewayProofPeriod is how often the proof of gateways changes. A member that was removed loses it within two periods.
const gatewayProofPeriod = 10 * time.Minute

// witnessSubjects returns what a new proof attests, followed by what else a valid proof may attest. The node adds the period, so
// that a member cannot collect proofs in advance. The next period is valid because the clocks of nodes differ.
func witnessSubjects(signature string, now time.Time) []string {
	if signature != wire.GatewaySubject {
		return []string{signature}
	}
	period := now.UnixNano() / int64(gatewayProofPeriod)
	return []string{fmt.Sprint("gateway ", period), fmt.Sprint("gateway ", period-1), fmt.Sprint("gateway ", period+1)}
}

func (k *keys) witness(root *seal.Root, signature string) []byte {
	return root.Derive("witness 1 "+k.cluster+" "+signature, sha256.Size)
}

// tokenKeys returns the keys that sidecars open tokens with.
func (n *store) tokenKeys() [][]byte {
	k := n.keys.Load()
	if k == nil {
		return nil
	}
	return k.tokens.Export()
}
