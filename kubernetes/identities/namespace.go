package identities

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/dynamic"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
)

// Namespace is a Kubernetes namespace whose resources are synchronized to an account.
type Namespace struct {
	Name    string
	API     dynamic.Interface
	Account Account
	Store   client.Config // without credentials
	// Region and S3 are written to the Secrets of access keys. An empty URL is omitted.
	Region, S3 string
	Log        *slog.Logger
}

// verdict is the reason why a resource was not applied.
type verdict struct{ reason, message string }

// rejected is the reason for a resource that the store rejects.
const rejected = "Refused"

// disabled is the reason for a resource that is applied, but whose identity an administrator has disabled.
const disabled = "Disabled"

// The reasons for the identity of a deleted resource that the store does not delete, because it is in use.
const (
	gone   = "Gone"   // the other resources are applied without it
	needed = "Needed" // an identity outside the namespace's resources uses it
)

// verdicts holds the verdicts of a namespace, by KIND/NAME.
type verdicts map[string]verdict

// Apply reconciles the account with the resources of the namespace, and updates the status of each resource. It returns the
// resource versions to watch from, and the deadline for the next call. The identities of a deleted namespace are deleted, even
// if a new namespace has the same name.
func (n *Namespace) Apply(ctx context.Context, now time.Time) (versions map[string]string, next time.Time, err error) {
	namespace, err := n.living(ctx)
	if err != nil {
		return nil, now, err
	}
	store, has, err := n.open(ctx, namespace)
	if err == nil && !has {
		next, err = n.keep(ctx, store, nil, verdicts{}, now)
	}
	if namespace == nil {
		return nil, now.Add(lastRetry), err // it may be recreated
	}
	all, versions, failed := n.list(ctx)
	if failed != nil {
		return nil, now, errors.Join(err, failed)
	}
	refused := verdicts{}
	switch {
	case err != nil:
	case has:
		next, err = n.keep(ctx, store, all, refused, now)
	default:
		err = fmt.Errorf("the namespace %s was deleted and recreated after its account was assigned: to assign the account to the new namespace, remove the annotation %s from the Secret %s", n.Name, n.note(), n.Account.Name)
	}
	if told := n.tell(ctx, all, refused, err, now); told != nil {
		return nil, now, told
	}
	return versions, next, err
}

// keep applies all resources that are not rejected. Rejected resources are retried soon, because the obstacle may disappear
// without a change to a resource. Revocations do not wait until grants can be applied.
func (n *Namespace) keep(ctx context.Context, store *client.Client, all resources, refused verdicts, now time.Time) (next time.Time, err error) {
	keys, err := n.endKeys(ctx, store, all["accesskeys"], refused, now)
	applied := n.apply(ctx, store, all, refused)
	n.reduce(ctx, store, all, refused, applied != nil)
	n.retireKeys(ctx, store, all["accesskeys"], keys, refused, now)
	if applied != nil || keys == nil {
		return now, errors.Join(err, applied)
	}
	n.keepKeys(ctx, store, all["accesskeys"], keys, refused, now)
	next = now.Add(resync)
	for name, v := range refused {
		next = now.Add(lastRetry)
		if v.reason == needed {
			n.Log.Warn("identity of a deleted resource still exists, trying again", "namespace", n.Name, "identity", name, "reason", v.message)
		}
	}
	return next, err
}

// apply imports every resource that the store accepts. The identities of rejected resources stay unchanged, and do not block
// the others.
func (n *Namespace) apply(ctx context.Context, store *client.Client, all resources, refused verdicts) error {
	in := portable.Import{Exact: true, Prune: true, DryRun: true}
	for {
		in.Document = all.document(refused)
		in.Source = n.source()
		// The store rejects the deletion of everything that a set has created. This group keeps the set non-empty.
		in.Groups = append(in.Groups, portable.Group{Name: n.group()})
		in.Kept = nil
		for name, v := range refused {
			if v.reason != gone {
				in.Kept = append(in.Kept, kept(name))
			}
		}
		plan, _, err := client.Do(ctx, store, v1.Import, in)
		if err != nil {
			return err
		}
		more := false
		for _, item := range plan.Items {
			name := resourceOf(item)
			v, known := refused[name]
			switch {
			case item.Action != portable.Refuse && !item.Unmanaged || known && v.reason != gone:
				continue
			case item.Action != portable.Refuse:
				v = verdict{"Exists", fmt.Sprintf("The %s %s exists in the account and was not created by this namespace. Choose another name.", item.Kind, item.Name)}
			case known:
				v = verdict{needed, item.Reason}
			case all.has(name):
				v = verdict{rejected, item.Reason}
			default:
				v = verdict{gone, item.Reason}
			}
			refused[name], more = v, true
		}
		switch {
		case more:
			continue
		case !in.DryRun, len(plan.Items) == plan.Count(portable.Same):
			refused.addDisabled(plan)
			return nil
		case plan.Count(portable.Refuse) > 0:
			return fmt.Errorf("the store rejects a change of the namespace: %s", firstRefusal(plan))
		}
		in.DryRun = false
	}
}

// addDisabled adds a verdict for each identity that an applied plan has left disabled.
func (v verdicts) addDisabled(plan portable.Plan) {
	for _, item := range plan.Items {
		if item.StaysDisabled != "" {
			v[resourceOf(item)] = verdict{disabled, fmt.Sprintf("%s %s: %s", item.Kind, item.Name, item.StaysDisabled)}
		}
	}
}

func firstRefusal(plan portable.Plan) string {
	for _, item := range plan.Items {
		if item.Action == portable.Refuse {
			return item.Kind + " " + item.Name + ": " + item.Reason
		}
	}
	return ""
}

// resourceOf returns the resource that an item of a plan comes from, as KIND/NAME.
func resourceOf(item portable.Item) string {
	if key, own := strings.CutPrefix(item.Name, "key_"); own && item.Kind == "user" {
		return "accesskey/" + key
	}
	return item.Kind + "/" + item.Name
}

// kept is the reverse of resourceOf.
func kept(name string) string {
	if key, own := strings.CutPrefix(name, "accesskey/"); own {
		return "user/" + ownUser(key)
	}
	return name
}

// singular maps resource names to the kinds in plans.
var singular = map[string]string{"policies": "policy", "groups": "group", "roles": "role", "users": "user", "accesskeys": "accesskey"}

// tell updates the status of each resource whose status has changed. Helm and Flux read the observedGeneration of the status, and
// kubectl that of the condition.
func (n *Namespace) tell(ctx context.Context, all resources, refused verdicts, failed error, now time.Time) error {
	for plural, objects := range all {
		for _, o := range objects {
			ready := map[string]any{"type": "Ready", "status": "True", "reason": "Applied", "message": "", "observedGeneration": o.GetGeneration()}
			if v, out := refused[singular[plural]+"/"+o.GetName()]; out {
				ready["status"], ready["reason"], ready["message"] = "False", v.reason, v.message
			} else if failed != nil {
				ready["status"], ready["reason"], ready["message"] = "False", "Failed", failed.Error()
			}
			had := readyOf(o.Object)
			observed, _, _ := unstructured.NestedInt64(o.Object, "status", "observedGeneration")
			if observed == o.GetGeneration() && same(had, ready) {
				continue
			}
			ready["lastTransitionTime"] = transition(had, ready, now)
			o.Object["status"] = map[string]any{"conditions": []any{ready}, "observedGeneration": o.GetGeneration()}
			_, err := n.API.Resource(resource(plural)).Namespace(n.Name).UpdateStatus(ctx, o, meta.UpdateOptions{})
			if apierrors.IsConflict(err) || apierrors.IsNotFound(err) {
				continue // changed concurrently; the watch reports that
			}
			if err != nil {
				return fmt.Errorf("status of %s %s: %w", singular[plural], o.GetName(), err)
			}
		}
	}
	return nil
}

// readyOf returns the condition of an object, or nil if it does not have exactly one.
func readyOf(object map[string]any) map[string]any {
	status, _ := object["status"].(map[string]any)
	conditions, _ := status["conditions"].([]any)
	if len(conditions) != 1 {
		return nil
	}
	ready, _ := conditions[0].(map[string]any)
	return ready
}

// transition returns when the status of a condition last changed. A new message or generation does not count as a change.
func transition(had, ready map[string]any, now time.Time) any {
	if at := had["lastTransitionTime"]; at != nil && had["status"] == ready["status"] {
		return at
	}
	return now.UTC().Format(time.RFC3339)
}

// same reports whether two conditions are equal, except for their times.
func same(had, ready map[string]any) bool {
	for field, value := range ready {
		if fmt.Sprint(had[field]) != fmt.Sprint(value) {
			return false
		}
	}
	return true
}
