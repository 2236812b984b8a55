package identities

import (
	"context"
	"fmt"

	meta "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
)

// group returns the name of the marker group that is created with the identities of a namespace.
func (n *Namespace) group() string { return "namespace_" + n.Name }

// source names the set of the namespace's identities.
func (n *Namespace) source() string { return portable.SetSource("kubernetes-" + n.Name) }

// hasIdentities reports whether the store has identities of the namespace, besides the marker group.
func (n *Namespace) hasIdentities(ctx context.Context, store *client.Client) (bool, error) {
	onlyMarker := portable.Document{Format: portable.Format, Source: n.source(), Groups: []portable.Group{{Name: n.group()}}}
	plan, _, err := client.Do(ctx, store, v1.Import, portable.Import{Document: onlyMarker, Exact: true, Prune: true, DryRun: true})
	return len(plan.Items) > 1, err
}

// findLock returns the import that takes the lock of the namespace, or nil if this cluster has the lock. It fails if another cluster
// has it. Two clusters may have a namespace of the same name and the same account, and each would delete the other's identities. As a
// lock, the first cluster creates a group in a set of its own, and the store lets no other set have that group. If known is true,
// this namespace has used the account before, so it owns the identities that a controller created without the lock.
func (n *Namespace) findLock(ctx context.Context, store *client.Client, known bool) (*portable.Import, error) {
	system, err := n.API.Resource(namespaces).Get(ctx, "kube-system", meta.GetOptions{})
	if err != nil {
		return nil, fmt.Errorf("read the namespace kube-system, whose uid identifies this cluster: %w", err)
	}
	lock := portable.Import{Document: portable.Document{
		Format: portable.Format, Source: portable.SetSource("kubernetes-cluster-" + string(system.GetUID())),
		Groups: []portable.Group{{Name: n.group() + "_cluster"}},
	}}
	probe := lock
	probe.DryRun = true
	probe.Groups = append(probe.Groups, portable.Group{Name: n.group()})
	plan, _, err := client.Do(ctx, store, v1.Import, probe)
	switch {
	case err != nil:
		return nil, err
	case plan.Items[0].Action == portable.Same:
		return nil, nil
	case plan.Items[0].Action == portable.Create && (known || plan.Items[1].Action == portable.Create):
		return &lock, nil
	}
	return nil, fmt.Errorf("another Kubernetes cluster has a namespace %s in this account: use another account or namespace name. "+
		"If that cluster no longer exists, first create all resources of the namespace in this cluster, and then delete the groups %s and %[2]s_cluster in the account. "+
		"This cluster then takes over, and deletes the identities that have no resource (%s)", n.Name, n.group(), firstRefusal(plan))
}
