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

// open returns a client that signs with the account's access key, and whether the namespace owns the account. The account
// belongs to the first namespace that claimed it, because a recreated namespace may have another owner.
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
	owner := secret.GetAnnotations()[n.note()]
	if namespace == nil && owner == "" {
		return nil, false, fmt.Errorf("there is no namespace %s", n.Name)
	}
	if store, err = client.New(config); err == nil {
		err = n.hold(ctx, store, owner != "")
	}
	if err == nil {
		has, err = n.claim(ctx, secret, namespace)
	}
	return store, has, err
}

// note returns the annotation of the account's Secret that records the owning namespace.
func (n *Namespace) note() string { return n.Name + ".namespace.doorward.io/uid" }

// claim reports whether the namespace owns the account. It claims an account that has no owner yet.
func (n *Namespace) claim(ctx context.Context, secret, namespace *unstructured.Unstructured) (bool, error) {
	if owner := secret.GetAnnotations()[n.note()]; owner != "" {
		return namespace != nil && owner == string(namespace.GetUID()), nil
	}
	annotations := secret.GetAnnotations()
	if annotations == nil {
		annotations = map[string]string{}
	}
	annotations[n.note()] = string(namespace.GetUID())
	secret.SetAnnotations(annotations)
	_, err := n.Account.Secrets.Update(ctx, secret, meta.UpdateOptions{})
	return err == nil, err
}
