package identities

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/kubernetes"
)

// Account is the account of a namespace. It names a Secret, in the store's namespace, with an access key of that account.
type Account struct {
	Secrets dynamic.ResourceInterface
	Name    string // of the Secret
}

var namespaces = schema.GroupVersionResource{Version: "v1", Resource: "namespaces"}

// living returns the namespace, or nil if it was deleted or is terminating. Its resources can then no longer be read,
// because the RBAC roles are deleted with it.
func (n *Namespace) living(ctx context.Context) (*unstructured.Unstructured, error) {
	namespace, err := n.API.Resource(namespaces).Get(ctx, n.Name, meta.GetOptions{})
	switch {
	case apierrors.IsNotFound(err) && !apierrors.IsUnexpectedServerError(err): // otherwise the 404 came from a proxy in front of the API server
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("read namespace %s: %w", n.Name, err)
	case namespace.GetDeletionTimestamp() != nil:
		return nil, nil
	}
	return namespace, nil
}

// open returns a client that signs with the account's access key, and whether the namespace owns the account.
func (n *Namespace) open(ctx context.Context, namespace *unstructured.Unstructured) (store *client.Client, has bool, err error) {
	secret, err := n.Account.Secrets.Get(ctx, n.Account.Name, meta.GetOptions{})
	if err != nil {
		return nil, false, fmt.Errorf("read the access key of the account: %w", err)
	}
	config := n.Store
	config.Credentials = client.Credentials{
		AccessKeyID: string(kubernetes.Entry(secret, "AWS_ACCESS_KEY_ID")), SecretAccessKey: string(kubernetes.Entry(secret, "AWS_SECRET_ACCESS_KEY")),
		Source: "Secret " + n.Account.Name,
	}
	if config.Credentials.AccessKeyID == "" || config.Credentials.SecretAccessKey == "" {
		return nil, false, fmt.Errorf("the Secret %s has no AWS_ACCESS_KEY_ID with AWS_SECRET_ACCESS_KEY", n.Account.Name)
	}
	if store, err = client.New(config); err != nil {
		return nil, false, err
	}
	has, err = n.hold(ctx, store, namespace, secret.GetAnnotations()[n.note()])
	return store, has, err
}

// hold ensures that this cluster has the lock, and reports whether the namespace owns the account. The account belongs to the first
// namespace of this cluster that claimed it, because a recreated namespace may have another owner. The exception is a takeover:
// an administrator has freed the lock of identities that a former cluster has left.
func (n *Namespace) hold(ctx context.Context, store *client.Client, namespace *unstructured.Unstructured, owner string) (has bool, err error) {
	has = namespace != nil && owner == string(namespace.GetUID())
	lock, err := n.findLock(ctx, store, has)
	if err != nil {
		return false, err
	}
	isFree := owner == ""
	if !has && !isFree && lock != nil { // an empty store has a free lock too
		if isFree, err = n.hasIdentities(ctx, store); err != nil {
			return false, err
		}
	}
	if isFree {
		if namespace == nil {
			return false, fmt.Errorf("there is no namespace %s", n.Name)
		}
		// The claim comes first: after a crash, the lock with the former owner would look like a recreated namespace.
		if err := n.claim(ctx, namespace); err != nil {
			return false, err
		}
		n.Log.Info("assigned the account to the namespace", "namespace", n.Name, "uid", namespace.GetUID(), "former_uid", owner)
		has = true
	}
	if lock != nil {
		_, err = client.Change(ctx, store, v1.Import, *lock)
	}
	return has, err
}

// note returns the annotation of the account's Secret that records the owning namespace.
func (n *Namespace) note() string { return n.Name + ".namespace.doorward.io/uid" }

// claim records the namespace as the owner of the account. Namespaces that share the Secret do so concurrently.
func (n *Namespace) claim(ctx context.Context, namespace *unstructured.Unstructured) error {
	for {
		secret, err := n.Account.Secrets.Get(ctx, n.Account.Name, meta.GetOptions{})
		if err != nil {
			return err
		}
		if err := unstructured.SetNestedField(secret.Object, string(namespace.GetUID()), "metadata", "annotations", n.note()); err != nil {
			return err
		}
		if _, err := n.Account.Secrets.Update(ctx, secret, meta.UpdateOptions{}); !apierrors.IsConflict(err) {
			return err
		}
	}
}
