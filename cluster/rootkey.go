package cluster

import (
	"context"
	"errors"
	"fmt"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/seal"
)

// ErrEncryptionKey: the node does not have the encryption key of the store.
var ErrEncryptionKey = errors.New("the encryption key of this node is not the one that encrypted the secrets of the store")

// ReplaceRootKey deletes the access keys of the first account's root user and returns a new
// one. Whoever may call it has the encryption key of the store, which is the proof. All
// sessions of the root user end, since the old keys may have begun them; those of directory
// users are among them. A key that is returned with an error is in effect, and some of these
// sessions may be too.
func (n *Node) ReplaceRootKey(ctx context.Context) (RootKey, error) {
	v, err := n.Consistent(ctx)
	if err != nil {
		return RootKey{}, err
	}
	if v.Store().ClusterID == "" {
		return RootKey{}, ErrNotInitialized
	}
	if err := n.store.keys.Load().fit(v); err != nil { // the root user may have no key that shows it
		return RootKey{}, err
	}
	root := iam.Ref{Account: v.Store().Account, Kind: iam.KindRoot}
	key := RootKey{newAccessKeyID(), seal.NewSecret(newSecret())}
	sealed, err := n.SealSecret(key.ID, key.Secret.Reveal())
	if err != nil {
		return RootKey{}, err
	}
	var replace iam.Batch
	for old := range v.KeysOf(root) {
		if _, err := n.OpenSecret(old.ID, old.Secret); err != nil {
			return RootKey{}, fmt.Errorf("%w: %w", ErrEncryptionKey, err)
		}
		replace.Commands = append(replace.Commands, iam.DeleteAccessKey{Owner: root, Key: old.ID})
	}
	now := iam.At(n.cfg.Now())
	replace.Commands = append(replace.Commands, iam.CreateAccessKey{
		Key: iam.AccessKey{ID: key.ID, Secret: sealed, Owner: root, Status: iam.Active, Created: now},
	})
	var command iam.Command = replace
	if n.cfg.recordsOperations(v) {
		record := n.cfg.EncodeOperation(Operation{Action: "ReplaceRootKey", Node: n.ID(), Issued: []iam.AccessKeyID{key.ID}})
		command = iam.Recorded{Record: record, Command: replace}
	}
	result, err := n.Propose(ctx, iam.Envelope{Command: command, Request: newRequest(), Actor: n.actor(), Time: now})
	switch {
	case err != nil:
		return RootKey{}, err
	case result.Err != nil:
		return RootKey{}, result.Err
	}
	return key, n.endAllBut(ctx, root, key.ID)
}

// endAllBut ends the sessions of a root user and all access keys but one: with the old ones, others may have been made
// while they were being ended.
func (n *Node) endAllBut(ctx context.Context, root iam.Ref, key iam.AccessKeyID) error {
	for {
		if err := n.endSessionsOf(ctx, root); err != nil {
			return err
		}
		var others iam.Batch
		for k := range n.View().KeysOf(root) {
			if k.ID != key {
				others.Commands = append(others.Commands, iam.DeleteAccessKey{Owner: root, Key: k.ID})
			}
		}
		if len(others.Commands) == 0 {
			return nil
		}
		if err := n.command(ctx, others); err != nil {
			return fmt.Errorf("delete keys that were created in the meantime: %w", err)
		}
	}
}

// endSessionsOf ends the sessions of a parent, as many at a time as one command may.
func (n *Node) endSessionsOf(ctx context.Context, parent iam.Ref) error {
	for {
		last := iam.Time(-1)
		for session := range n.View().SessionsOf(parent) {
			last = max(last, session.Issued)
		}
		if last < 0 {
			return nil
		}
		result, err := n.Propose(ctx, iam.Envelope{
			Command: iam.RevokeSessions{Parent: parent, IssuedBefore: last + 1}, Request: newRequest(), Actor: n.actor(), Time: iam.At(n.cfg.Now()),
		})
		if err == nil && result.Err != nil {
			err = result.Err
		}
		if err != nil {
			return fmt.Errorf("revoke the sessions of the old keys: %w", err)
		}
	}
}
