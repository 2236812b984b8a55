package identities

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/doorward/doorward/api/portable"
)

// The API of the resources.
const (
	Group   = "doorward.io"
	Version = "v1alpha1"
)

// kinds lists the resource kinds, by their names in API paths.
var kinds = []string{"policies", "groups", "roles", "users", "accesskeys"}

func resource(plural string) schema.GroupVersionResource {
	return schema.GroupVersionResource{Group: Group, Version: Version, Resource: plural}
}

// The specs of the resources. An identity has the name of its resource.
type (
	userSpec struct {
		Groups, Policies []string
		Disabled         bool
	}
	groupSpec  struct{ Policies []string }
	policySpec struct {
		Description string
		Document    portable.Text
	}
	roleSpec struct {
		Description string
		TrustPolicy portable.Text
		Policies    []string
	}
	accessKeySpec struct {
		User        string
		Bucket      string
		Prefix      string
		Access      []string
		Expires     string
		RotateEvery meta.Duration
		SecretName  string
	}
)

// resources holds the resources of a namespace, by kind.
type resources map[string][]*unstructured.Unstructured

// list reads all resources of a namespace, and returns the resource version of each kind for a watch.
func (n *Namespace) list(ctx context.Context) (resources, map[string]string, error) {
	all, versions := resources{}, map[string]string{}
	for _, kind := range kinds {
		list, err := n.API.Resource(resource(kind)).Namespace(n.Name).List(ctx, meta.ListOptions{})
		if err != nil {
			return nil, nil, fmt.Errorf("list %s of namespace %s: %w", kind, n.Name, err)
		}
		for i := range list.Items {
			if list.Items[i].GetDeletionTimestamp() == nil {
				all[kind] = append(all[kind], &list.Items[i])
			}
		}
		versions[kind] = list.GetResourceVersion()
	}
	return all, versions, nil
}

func specOf[T any](o *unstructured.Unstructured) (spec T, err error) {
	text, err := json.Marshal(o.Object["spec"])
	if err == nil {
		err = json.Unmarshal(text, &spec)
	}
	return spec, err
}

// document converts the resources, except for rejected ones, to an import document.
func (r resources) document(refused verdicts) portable.Document {
	d := portable.Document{Format: portable.Format}
	for _, o := range r["policies"] {
		if spec, ok := read[policySpec](o, "policy", refused); ok {
			d.Policies = append(d.Policies, portable.Policy{Name: o.GetName(), Description: spec.Description, Document: spec.Document})
		}
	}
	for _, o := range r["groups"] {
		if spec, ok := read[groupSpec](o, "group", refused); ok {
			d.Groups = append(d.Groups, portable.Group{Name: o.GetName(), Policies: refused.left(spec.Policies)})
		}
	}
	for _, o := range r["roles"] {
		if spec, ok := read[roleSpec](o, "role", refused); ok {
			d.Roles = append(d.Roles, portable.Role{Name: o.GetName(), Description: spec.Description, Trust: spec.TrustPolicy, Policies: refused.left(spec.Policies)})
		}
	}
	for _, o := range r["users"] {
		if spec, ok := read[userSpec](o, "user", refused); ok {
			d.Users = append(d.Users, portable.User{Name: o.GetName(), Groups: spec.Groups, Policies: refused.left(spec.Policies), Disabled: spec.Disabled})
		}
	}
	for _, o := range r["accesskeys"] {
		spec, ok := read[accessKeySpec](o, "accesskey", refused)
		if !ok || spec.User != "" && spec.Bucket == "" {
			continue
		}
		if spec.User != "" {
			refused["accesskey/"+o.GetName()] = verdict{"Invalid", "spec.user and spec.bucket are both set: a user's key always has that user's permissions"}
			continue
		}
		grant, err := spec.grant()
		if err != nil {
			refused["accesskey/"+o.GetName()] = verdict{"Invalid", err.Error()}
			continue
		}
		user := portable.User{Name: ownUser(o.GetName())}
		for _, inline := range grant.Inline() {
			user.Inline = append(user.Inline, portable.Inline{Name: inline.Name, Document: portable.Text(inline.Document)})
		}
		d.Users = append(d.Users, user)
	}
	return d
}

// left returns the policies without those whose resource was deleted.
func (v verdicts) left(policies []string) []string {
	return slices.DeleteFunc(slices.Clone(policies), func(text string) bool {
		reason := v["policy/"+lastName(text)].reason
		return reason == gone || reason == needed
	})
}

// has reports whether there is a resource, by KIND/NAME.
func (r resources) has(name string) bool {
	for plural, objects := range r {
		if slices.ContainsFunc(objects, func(o *unstructured.Unstructured) bool { return singular[plural]+"/"+o.GetName() == name }) {
			return true
		}
	}
	return false
}

// find returns the spec of an identity's resource, if the resource exists and can be parsed.
func find[T any](objects []*unstructured.Unstructured, name string) (spec T, ok bool) {
	at := slices.IndexFunc(objects, func(o *unstructured.Unstructured) bool { return o.GetName() == name })
	if at < 0 {
		return spec, false
	}
	spec, err := specOf[T](objects[at])
	return spec, err == nil
}

func read[T any](o *unstructured.Unstructured, kind string, refused verdicts) (spec T, ok bool) {
	name := kind + "/" + o.GetName()
	if _, out := refused[name]; out {
		return spec, false
	}
	spec, err := specOf[T](o)
	if err != nil {
		refused[name] = verdict{"Invalid", err.Error()}
	}
	return spec, err == nil
}

// ownUser returns the name of the user that is created for an AccessKey without spec.user. No resource can have this name,
// because Kubernetes names have no underscores.
func ownUser(accessKey string) string { return "key_" + accessKey }
