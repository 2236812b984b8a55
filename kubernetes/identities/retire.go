package identities

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
)

// retireKeys limits the replaced keys of each AccessKey to the overlap, even if the resource is rejected or its current key is
// disabled. It removes the keys that it deletes from keys.
func (n *Namespace) retireKeys(ctx context.Context, store *client.Client, objects []*unstructured.Unstructured, keys map[types.UID][]*v1.OwnedKey, refused verdicts, now time.Time) {
	for _, o := range objects {
		own := keys[o.GetUID()]
		if len(own) < 2 {
			continue
		}
		i := n.findCurrent(ctx, o, own)
		if i < 0 {
			continue
		}
		replacedAt, _ := time.Parse(time.RFC3339, own[i].Created)
		end := replacedAt.Add(Overlap)
		switch err := retire(ctx, store, slices.Concat(own[:i], own[i+1:]), end, now); {
		case err != nil:
			name := "accesskey/" + o.GetName()
			refused[name] = cmp.Or(refused[name], verdictOf(err))
		case !now.Before(end):
			keys[o.GetUID()] = own[i : i+1]
		}
	}
}

// findCurrent returns the position of the key that the Secret of an AccessKey has, or -1. [Namespace.keepKey] reports the errors.
func (n *Namespace) findCurrent(ctx context.Context, o *unstructured.Unstructured, keys []*v1.OwnedKey) int {
	spec, err := specOf[struct{ SecretName string }](o)
	if err != nil {
		return -1
	}
	secret, err := n.ownSecret(ctx, o, spec.SecretName)
	if err != nil {
		return -1
	}
	return indexOfKey(keys, secret)
}

// retire makes replaced keys expire in the store by the end of their overlap, or deletes them after it. It extends no expiration.
func retire(ctx context.Context, store *client.Client, keys []*v1.OwnedKey, end, now time.Time) (failed error) {
	for _, key := range keys {
		var err error
		if !now.Before(end) {
			_, err = store.DeleteAccessKey(ctx, key.User, key.ID)
		} else if outlasts(key, end) {
			err = setExpiration(ctx, store, key, end.UTC().Format(time.RFC3339))
		}
		failed = errors.Join(failed, err)
	}
	return failed
}

// deleteExpired deletes the expired keys, which count towards a user's quota, and returns the others.
func deleteExpired(ctx context.Context, store *client.Client, keys []*v1.OwnedKey, now time.Time) (left []*v1.OwnedKey, err error) {
	for _, key := range keys {
		if expires, err := time.Parse(time.RFC3339, key.Expires); err != nil || now.Before(expires) {
			left = append(left, key)
		} else if _, err := store.DeleteAccessKey(ctx, key.User, key.ID); err != nil {
			return nil, err
		}
	}
	return left, nil
}

// outlasts reports whether a key has no expiration of its own, or one after end.
func outlasts(key *v1.OwnedKey, end time.Time) bool {
	expires, err := time.Parse(time.RFC3339, key.OwnExpiration())
	return err != nil || end.Before(expires)
}
