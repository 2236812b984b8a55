package cluster

import (
	"context"
	"fmt"
	"iter"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/internal/seal"
)

// resealBatch is how many secrets one command seals anew.
const resealBatch = 256

// Rotation is how far the secrets have come to be sealed with the current encryption key.
type Rotation struct {
	SealKey  string // id of the key that seals
	Resealed int    // secrets sealed anew by this call
	Stale    int    // secrets that another key has sealed
}

// Reseal seals up to limit secrets anew that another encryption key than the current one has
// sealed, by commands like any other. It is refused with [ErrMember] unless every
// member is well and seals with the same key: one that has not got the key yet could
// not open them.
func (n *upkeep) Reseal(ctx context.Context, limit int) (Rotation, error) {
	k := n.keys.Load()
	if k == nil {
		return Rotation{}, ErrNotInitialized
	}
	survey := n.members.Survey(ctx)
	for _, m := range survey.Members {
		switch {
		case m.Gone != "":
			return Rotation{}, fmt.Errorf("%w: node %s does not respond, so it may lack the key", ErrMember, m.Member.ID)
		case m.SealKey != k.seal.ID():
			return Rotation{}, fmt.Errorf("%w: node %s encrypts with key %s, this one with %s; first configure every node with the new encryption key, and with the old one as previous_encryption_key", ErrMember, m.Member.ID, m.SealKey, k.seal.ID())
		}
	}
	r := Rotation{SealKey: k.seal.ID()}
	for r.Resealed < limit {
		batch, err := n.staleBatch(k)
		if err != nil {
			return r, err
		}
		if len(batch) == 0 {
			break
		}
		result, err := n.Propose(ctx, iam.Envelope{
			Command: iam.Reseal{Secrets: batch}, Request: newRequest(), Actor: n.actor(), Time: iam.At(n.cfg.Now()),
		})
		if err != nil {
			return r, err
		}
		if result.Err != nil {
			return r, result.Err
		}
		r.Resealed += result.Count
	}
	for range n.stale(k) {
		r.Stale++
	}
	return r, nil
}

// staleBatch opens and seals the first secrets that are stale.
func (n *upkeep) staleBatch(k *keys) ([]iam.Resealed, error) {
	var batch []iam.Resealed
	for s := range n.stale(k) {
		secret, err := k.seal.Open(s.of, s.sealed)
		if err != nil {
			return nil, fmt.Errorf("cluster: %s %q: %w", s.of.Table, s.of.Key, err)
		}
		batch = append(batch, iam.Resealed{Table: s.table, Name: s.of.Key, Was: s.sealed, Now: k.seal.Seal(s.of, secret)})
		if len(batch) == resealBatch {
			break
		}
	}
	return batch, nil
}

// sealedSecret is a secret of the store.
type sealedSecret struct {
	table  iam.Table
	of     seal.Record
	sealed iam.Sealed
}

// stale yields the secrets that another key than the current one has sealed.
func (n *upkeep) stale(k *keys) iter.Seq[sealedSecret] {
	return func(yield func(sealedSecret) bool) {
		for s := range k.secrets(n.View()) {
			if k.seal.Stale(s.sealed) && !yield(s) {
				return
			}
		}
	}
}

// secrets yields all that is sealed.
func (k *keys) secrets(v *state.View) iter.Seq[sealedSecret] {
	return func(yield func(sealedSecret) bool) {
		for a := range v.Authorities() {
			if !yield(sealedSecret{iam.TableAuthorities, k.authority(a.Fingerprint), a.Key}) {
				return
			}
		}
		for p := range v.AllProviders() {
			if p.SignIn != nil && len(p.SignIn.Secret) > 0 && !yield(sealedSecret{iam.TableProviders, k.record(p.SecretID()), p.SignIn.Secret}) {
				return
			}
		}
		for key := range v.AccessKeys("") {
			if !yield(sealedSecret{iam.TableAccessKeys, k.record(key.ID), key.Secret}) {
				return
			}
		}
		for s := range v.Sessions("") {
			if !yield(sealedSecret{iam.TableSessions, k.record(s.Key), s.Secret}) {
				return
			}
		}
	}
}

// GossipRotation is what a rotation of the gossip's keys came to.
type GossipRotation struct {
	Key    uint32   // number of the key that is in use, and no other
	Absent []string // ids of nodes that did not answer; the log tells them once they do
}

// RotateGossip replaces the key of the gossip in three steps, each of which every node
// that answers has made before the next: all can read the new key, all use it, none
// has the old one. A node that is down learns of it from the log, which needs no
// gossip. A rotation that was cut short is taken up where it ended. The error is one
// of [Node.Propose], or an iam.Error if somebody else rotates at the same time.
func (n *upkeep) RotateGossip(ctx context.Context) (GossipRotation, error) {
	v, err := n.Consistent(ctx)
	if err != nil {
		return GossipRotation{}, err
	}
	for was := v.Store().Gossip; ; was = was.Next() {
		result, err := n.Propose(ctx, iam.Envelope{
			Command: iam.PutGossip{Was: was, Now: was.Next()}, Request: newRequest(), Actor: n.actor(), Time: iam.At(n.cfg.Now()),
		})
		if err != nil {
			return GossipRotation{}, err
		}
		if result.Err != nil {
			return GossipRotation{}, result.Err
		}
		absent := n.awaitGossip(ctx, was.Next())
		if done := was.Next(); done.Oldest == done.Newest {
			n.log.Info("gossip key replaced", "key", done.Current, "absent", absent)
			return GossipRotation{done.Current, absent}, nil
		}
	}
}

// awaitGossip waits until every member that answers has those keys, and returns those
// that do not answer.
func (n *upkeep) awaitGossip(ctx context.Context, keys iam.Gossip) []string {
	ctx, cancel := context.WithTimeout(ctx, n.cfg.Timeout)
	defer cancel()
	for {
		var absent, behind []string
		for _, m := range n.members.Survey(ctx).Members {
			switch {
			case m.Gone != "":
				absent = append(absent, m.Member.ID)
			case m.Health.Gossip != keys:
				behind = append(behind, m.Member.ID)
			}
		}
		if len(behind) == 0 || !wait(ctx, nil) {
			return append(absent, behind...)
		}
	}
}
