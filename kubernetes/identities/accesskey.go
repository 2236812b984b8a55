package identities

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/kubernetes"
)

// Overlap is how long a key works after another has taken its place in the Secret.
const Overlap = 24 * time.Hour

// shortestRotation leaves a day for programs to read the new key.
const shortestRotation = 2 * Overlap

func (s *accessKeySpec) grant() (policy.Grant, error) {
	if s.Bucket == "" {
		return policy.Grant{}, errors.New("spec.user and spec.bucket are both empty: name a User of this namespace, or a bucket with access")
	}
	return policy.NewGrant(s.Bucket, s.Prefix, s.Access)
}

// The ids of access keys say which resource they belong to: KUBE_NAMESPACE_RESOURCE_RANDOM, the first two as
// hashes. The uid tells a resource from another of the same name that was there before.
func (n *Namespace) prefix() string { return "KUBE_" + hash(n.Name)[:8] + "_" }

func (n *Namespace) prefixOf(o *unstructured.Unstructured) string {
	return n.prefix() + hash(string(o.GetUID()))[:12] + "_"
}

func hash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:])
}

// endKeys deletes the keys that are of no AccessKey any more, or of another user than theirs names, and has the others
// end when theirs says. It returns those that are left, by the uid of the AccessKey.
func (n *Namespace) endKeys(ctx context.Context, store *client.Client, objects []*unstructured.Unstructured, refused verdicts, now time.Time) (map[types.UID][]v1.OwnedKey, error) {
	keys, err := client.List(ctx, store, v1.ListAccessKeys)
	if err != nil {
		return nil, err
	}
	keys = slices.DeleteFunc(keys, func(key v1.OwnedKey) bool { return !strings.HasPrefix(string(key.ID), n.prefix()) })
	left := map[types.UID][]v1.OwnedKey{}
	for _, o := range objects {
		var own []v1.OwnedKey
		keys = slices.DeleteFunc(keys, func(key v1.OwnedKey) bool {
			mine := strings.HasPrefix(string(key.ID), n.prefixOf(o))
			if mine {
				own = append(own, key)
			}
			return mine
		})
		if left[o.GetUID()], err = endOwn(ctx, store, o, own, now); err != nil {
			refused["accesskey/"+o.GetName()] = verdictOf(err)
		}
	}
	var failed error
	for _, gone := range keys {
		_, err := store.DeleteAccessKey(ctx, gone.User, gone.ID)
		failed = errors.Join(failed, err)
	}
	return left, failed
}

// endOwn ends the keys of one AccessKey, whatever else it says. None lasts longer by that.
func endOwn(ctx context.Context, store *client.Client, o *unstructured.Unstructured, keys []v1.OwnedKey, now time.Time) (left []v1.OwnedKey, err error) {
	spec, err := specOf[struct{ User, Bucket, Expires string }](o)
	if err != nil {
		return keys, err
	}
	user := cmp.Or(spec.User, ownUser(o.GetName()))
	end, _ := time.Parse(time.RFC3339, spec.Expires)
	var longer []v1.OwnedKey
	for _, key := range keys {
		if key.User != user && (spec.User == "" || spec.Bucket == "") {
			if _, err := store.DeleteAccessKey(ctx, key.User, key.ID); err != nil {
				return keys, err
			}
			continue
		}
		left = append(left, key)
		if has, never := time.Parse(time.RFC3339, key.Expires); never != nil || end.Before(has) {
			longer = append(longer, key)
		}
	}
	return left, expire(ctx, store, spec.Expires, longer, now)
}

func verdictOf(err error) verdict {
	if refusal, ok := errors.AsType[*client.Error](err); ok {
		return verdict{rejected, refusal.Error()}
	}
	return verdict{"Failed", err.Error()}
}

// keepKeys gives each AccessKey its key and Secret. It returns when the next one has to be replaced or deleted.
func (n *Namespace) keepKeys(ctx context.Context, store *client.Client, objects []*unstructured.Unstructured, keys map[types.UID][]v1.OwnedKey, refused verdicts, now time.Time) (next time.Time) {
	next = now.Add(time.Hour)
	for _, o := range objects {
		name := "accesskey/" + o.GetName()
		if _, out := refused[name]; out {
			continue
		}
		again, err := n.keepKey(ctx, store, o, keys[o.GetUID()], refused, now)
		if err != nil {
			refused[name] = verdictOf(err)
			continue
		}
		next = earlier(next, again)
	}
	return next
}

// keepKey makes a key if the Secret has none that the store knows, or an old one. The former ones go
// when the overlap is over.
func (n *Namespace) keepKey(ctx context.Context, store *client.Client, o *unstructured.Unstructured, keys []v1.OwnedKey, refused verdicts, now time.Time) (next time.Time, err error) {
	spec, err := specOf[accessKeySpec](o)
	if err != nil {
		return now, err
	}
	every := spec.RotateEvery.Duration
	if every != 0 && every < shortestRotation {
		return now, fmt.Errorf("spec.rotateEvery is %s: want %s or more, because a key works for %s after it was replaced", every, shortestRotation, Overlap)
	}
	if err := expire(ctx, store, spec.Expires, keys, now); err != nil {
		return now, err
	}
	user := spec.User
	if user == "" {
		user = ownUser(o.GetName())
	} else if err := n.has(ctx, user, refused); err != nil {
		return now, err
	}
	secret, err := n.ownSecret(ctx, o, spec.SecretName)
	if err != nil {
		return now, err
	}
	next = now.Add(time.Hour)
	current, since := iam.AccessKeyID(""), now // when it took the place of others
	for _, key := range keys {
		made, _ := time.Parse(time.RFC3339, key.Created)
		ends := spec.Expires == "" && key.Expires != ""
		switch {
		case string(key.ID) != secret.ID:
		case key.Status != iam.Active.String(): // another one would undo that
			return now, fmt.Errorf("the access key %s was disabled: enable it, or delete it to get a new key", key.ID)
		case !ends && (every == 0 || now.Before(made.Add(every))):
			current, since = key.ID, made
		}
	}
	if current == "" {
		if current, err = n.replace(ctx, store, o, &spec, user, secret); err != nil {
			return now, err
		}
	} else if every != 0 {
		next = earlier(next, since.Add(every))
	}
	for _, key := range keys {
		if key.ID == current {
			continue
		}
		if end := since.Add(Overlap); now.Before(end) {
			next = earlier(next, end)
		} else if _, err := store.DeleteAccessKey(ctx, key.User, key.ID); err != nil {
			return now, err
		}
	}
	return next, nil
}

// expire has the keys that there are end when the resource says. A time that has passed deletes them, because
// the store takes none.
func expire(ctx context.Context, store *client.Client, at string, keys []v1.OwnedKey, now time.Time) error {
	if at == "" {
		return nil
	}
	end, err := time.Parse(time.RFC3339, at)
	if err != nil {
		return fmt.Errorf("spec.expires is %q: want a time such as 2027-12-18T00:00:00Z", at)
	}
	var failed error
	for _, key := range keys {
		if !now.Before(end) {
			_, err = store.DeleteAccessKey(ctx, key.User, key.ID)
		} else if has, _ := time.Parse(time.RFC3339, key.Expires); !has.Equal(end) {
			_, err = client.Change(ctx, store, v1.UpdateAccessKey, v1.AccessKeyChange{Expires: v1.Until(at)}, v1.UserName.Is(key.User), v1.AccessKeyID.Is(string(key.ID)))
		}
		failed = errors.Join(failed, err)
	}
	switch {
	case failed != nil:
		return failed
	case !now.Before(end):
		return fmt.Errorf("spec.expires has passed: the key expired at %s", at)
	}
	return nil
}

// replace makes a key and puts it into the Secret.
func (n *Namespace) replace(ctx context.Context, store *client.Client, o *unstructured.Unstructured, spec *accessKeySpec, user string, there held) (iam.AccessKeyID, error) {
	id, secret := n.prefixOf(o)+rand.Text()[:8], rand.Text()+rand.Text()
	if _, _, err := client.Do(ctx, store, v1.CreateAccessKey, v1.NewAccessKey{ID: id, Secret: secret, Expires: v1.TimeOf(spec.Expires)}, v1.UserName.Is(user)); err != nil {
		return "", err
	}
	err := n.write(ctx, o, spec, id, secret, there)
	if err != nil {
		_, deleted := store.DeleteAccessKey(ctx, user, iam.AccessKeyID(id))
		err = errors.Join(err, deleted)
	}
	return iam.AccessKeyID(id), err
}

func earlier(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}

// has refuses users that are not resources of the namespace: a key of them would give away what somebody
// else was given.
func (n *Namespace) has(ctx context.Context, user string, refused verdicts) error {
	_, err := n.API.Resource(resource("users")).Namespace(n.Name).Get(ctx, user, meta.GetOptions{})
	if _, out := refused["user/"+user]; out || apierrors.IsNotFound(err) {
		return fmt.Errorf("spec.user is %s, and there is no User %s in this namespace that is ready", user, user)
	}
	return err
}

// held is what an AccessKey's Secret has; an empty version: there is none yet.
type held struct{ Version, ID string }

// ownSecret returns the Secret of an AccessKey. One that belongs to anything else is neither read nor
// written.
func (n *Namespace) ownSecret(ctx context.Context, o *unstructured.Unstructured, name string) (held, error) {
	name = cmp.Or(name, o.GetName())
	found, err := kubernetes.Secrets(n.API, n.Name).Get(ctx, name, meta.GetOptions{})
	if apierrors.IsNotFound(err) {
		return held{}, nil
	}
	if err != nil {
		return held{}, err
	}
	if owner := meta.GetControllerOf(found); owner == nil || owner.UID != o.GetUID() {
		return held{}, fmt.Errorf("the Secret %s exists and does not belong to this AccessKey: name another in spec.secretName", name)
	}
	return held{found.GetResourceVersion(), string(kubernetes.Entry(found, "AWS_ACCESS_KEY_ID"))}, nil
}

// write puts a key into the Secret, with all that SDKs read.
func (n *Namespace) write(ctx context.Context, o *unstructured.Unstructured, spec *accessKeySpec, id, key string, there held) error {
	name := cmp.Or(spec.SecretName, o.GetName())
	data := map[string][]byte{
		"AWS_ACCESS_KEY_ID": []byte(id), "AWS_SECRET_ACCESS_KEY": []byte(key),
		"AWS_REGION": []byte(n.Region), "AWS_DEFAULT_REGION": []byte(n.Region),
	}
	if n.S3 != "" {
		data["AWS_ENDPOINT_URL_S3"] = []byte(n.S3)
	}
	if spec.Bucket != "" {
		data["BUCKET_NAME"] = []byte(spec.Bucket)
	}
	secret := kubernetes.NewSecret(name, "Opaque", data)
	secret.SetOwnerReferences([]meta.OwnerReference{{APIVersion: Group + "/" + Version, Kind: "AccessKey", Name: o.GetName(), UID: o.GetUID(), Controller: new(true)}})
	secrets := kubernetes.Secrets(n.API, n.Name)
	var err error
	if there.Version == "" {
		_, err = secrets.Create(ctx, secret, meta.CreateOptions{})
	} else {
		secret.SetResourceVersion(there.Version) // or somebody has changed it meanwhile
		_, err = secrets.Update(ctx, secret, meta.UpdateOptions{})
	}
	return err
}
