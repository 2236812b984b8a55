package identities

import (
	"context"
	"errors"
	"fmt"

	meta "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// group returns the name of the marker group that is created with the identities of a namespace.
func (n *Namespace) group() string { return "namespace_" + n.Name }

// hold ensures that this cluster owns the identities of the namespace. Another cluster may have a namespace of the same name
// and the same account, and each would delete the other's identities. As a lock, the first cluster creates a group in a set
// of its own, and the store lets no other set have that group. If known is true, this cluster has used the account before,
// so it owns the identities that a controller created without the lock.
func (n *Namespace) hold(ctx context.Context, store *client.Client, known bool) error {
	system, err := n.API.Resource(namespaces).Get(ctx, "kube-system", meta.GetOptions{})
	if err != nil {
		return fmt.Errorf("read the namespace kube-system, whose uid identifies this cluster: %w", err)
	}
	in := portable.Import{Document: portable.Document{
		Format: portable.Format, Source: portable.SetSource("kubernetes-cluster-" + string(system.GetUID())),
		Groups: []portable.Group{{Name: n.group() + "_cluster"}},
	}}
	if !known {
		ask := in
		ask.DryRun, ask.Groups = true, append(ask.Groups, portable.Group{Name: n.group()})
		plan, _, err := client.Do(ctx, store, v1.Import, ask)
		if err != nil {
			return err
		}
		if plan.Items[0].Action != portable.Same && plan.Items[1].Action != portable.Create {
			return n.held(firstRefusal(plan))
		}
	}
	_, _, err = client.Do(ctx, store, v1.Import, in)
	if errors.Is(err, &client.Error{Code: iam.EntityAlreadyExists}) {
		return n.held(err.Error())
	}
	return err
}

func (n *Namespace) held(why string) error {
	return fmt.Errorf("another Kubernetes cluster has a namespace %s in this account: use another account or namespace name. If that cluster no longer exists, delete the groups %s and %[2]s_cluster in the account, and this cluster takes over (%s)", n.Name, n.group(), why)
}
