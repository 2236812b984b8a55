package controller

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
	secrets "github.com/doorward/doorward/kubernetes"
	"github.com/doorward/doorward/kubernetes/identities"
)

const document = `{Version: "2012-10-17", Statement: [{Effect: Allow, Action: "s3:*", Resource: "arn:aws:s3:::photos/*"}]}`

// TestController follows two namespaces, each with an account of its own, through a life of their resources.
func TestController(t *testing.T) {
	tier.Long(t, tier.Deploy)
	r := install(t, `{identities: {namespaces: {photos: doorward-root, videos: videos}, s3Url: "http://s3.example.org"}}`)
	videos := r.tenant("videos")
	trust := `{Version: "2012-10-17", Statement: [{Effect: Allow, Principal: {AWS: "arn:aws:iam::000000000000:user/ann"}, Action: "sts:AssumeRole"}]}`
	all := `
		Policy photos {document: ` + document + `}
		Group staff {policies: [photos]}
		User ann {groups: [staff]}
		Role uploader {policies: [photos], trustPolicy: ` + trust + `}
		AccessKey backup {bucket: photos, prefix: "2026", access: [read, write], secretName: s3}
		AccessKey ann {user: ann, rotateEvery: 720h}`
	r.add("photos", all)
	for line := range strings.Lines(strings.TrimSpace(all)) {
		parts := strings.Fields(line)
		r.ready("photos", parts[0], parts[1], "True Applied: ")
	}
	for _, name := range []string{"s3", "ann"} {
		r.works(r.secret("photos", name))
	}

	t.Run("a changed resource changes its identity", func(t *testing.T) {
		r.add("photos", `User ann {disabled: true}`)
		r.ready("photos", "User", "ann", "True ")
		if groups, err := r.root.GroupsOf(t.Context(), "ann"); err != nil || len(groups) != 0 {
			t.Errorf("ann is in %v, %v", groups, err)
		}
		r.add("photos", `User ann {groups: [staff]}`)
		r.ready("photos", "User", "ann", "True ")
	})
	t.Run("a user whom an administrator has disabled stays disabled", func(t *testing.T) {
		if _, err := client.Change(t.Context(), r.root, v1.UpdateUser, v1.UserChange{Status: iam.Inactive.String()}, v1.UserName.Is("ann")); err != nil {
			t.Fatal(err)
		}
		r.add("photos", `User ann {groups: [staff], policies: [readonly]}`)
		r.ready("photos", "User", "ann", "False Disabled: ")
		if _, err := r.as(r.secret("photos", "ann")).CallerIdentity(t.Context()); err == nil {
			t.Error("the access key works")
		}
		for _, spec := range []string{`{disabled: true}`, `{groups: [staff]}`} {
			r.add("photos", "User ann "+spec)
			r.ready("photos", "User", "ann", "True ")
		}
		r.works(r.secret("photos", "ann"))
	})
	t.Run("another namespace has another account", func(t *testing.T) {
		r.add("videos", `
			User ann {}
			AccessKey ann {user: ann}
			AccessKey theft {user: uploader}`)
		r.ready("videos", "AccessKey", "ann", "True ")
		r.ready("videos", "AccessKey", "theft", "False Failed: spec.user is uploader, and there is no User uploader in this namespace")
		if users, err := videos.ListUsers(t.Context(), ""); err != nil || len(users) != 1 {
			t.Errorf("the account of videos has the users %v, %v", users, err)
		}
		r.remove("videos", "User", "ann")
		r.gone(videos, "ann")
		if _, err := client.Get(t.Context(), r.root, v1.GetUser, v1.UserName.Is("ann")); err != nil {
			t.Errorf("the user of photos: %v", err)
		}
	})
	t.Run("what the API server refuses", func(t *testing.T) {
		for spec, want := range map[string]string{
			`AccessKey x {bucket: photos, access: [dance]}`:                      "spec.access[0]",
			`AccessKey x {bucket: photos, access: [read], rotateEvery: 2 weeks}`: "spec.rotateEvery",
			`AccessKey x {bucket: photos, access: [read], expires: tomorrow}`:    "spec.expires",
			`Policy x {description: nothing}`:                                    "spec.document",
			`Role x {policies: []}`:                                              "spec.trustPolicy",
			`User x {group: staff}`:                                              ".spec.group: field not declared",
			`User x_y {}`:                                                        "metadata.name",
		} {
			parts := strings.SplitN(spec, " ", 3)
			if err := r.apply("photos", resource(parts[0], parts[1], parts[2])); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %v, want %s", spec, err, want)
			}
		}
	})
	t.Run("what the store refuses stands at the resource, and stops no other", func(t *testing.T) {
		r.add("photos", `
			Policy broken {document: {Version: "2012-10-17", Statement: [{Effect: Perhaps, Action: "*", Resource: "*"}]}}
			User zoe {policies: [broken]}
			User fine {}`)
		r.ready("photos", "Policy", "broken", "False Refused: ")
		r.ready("photos", "User", "zoe", "False Refused: ")
		r.ready("photos", "User", "fine", "True ")
		r.add("photos", `Policy broken {document: `+document+`}`)
		r.ready("photos", "User", "zoe", "True ")
	})
	t.Run("changes of somebody else meanwhile", func(t *testing.T) {
		for i := range 30 {
			r.mustApply("photos", fmt.Sprintf(`{apiVersion: doorward.io/v1alpha1, kind: User, metadata: {name: fine, labels: {change: "%d"}}, spec: {disabled: %v}}`, i, i%2 == 0))
		}
		r.ready("photos", "User", "fine", "True ")
	})
	t.Run("the API server restarts", func(t *testing.T) {
		r.stop()
		r.serve()
		r.add("photos", `User late {}`)
		r.ready("photos", "User", "late", "True ")
	})
	t.Run("a deleted resource takes its identity and keys along", func(t *testing.T) {
		key := r.secret("photos", "ann")
		r.remove("photos", "AccessKey", "ann")
		r.remove("photos", "User", "ann")
		r.gone(r.root, "ann")
		if _, err := r.as(key).CallerIdentity(t.Context()); err == nil {
			t.Error("the access key still works")
		}
	})
	t.Run("a new resource has no observed generation", func(t *testing.T) {
		r.add("doorward", `User unwatched {}`)
		o, err := r.api.Resource(users).Namespace("doorward").Get(t.Context(), "unwatched", meta.GetOptions{})
		if err != nil {
			t.Fatal(err)
		}
		if observed, _, _ := unstructured.NestedInt64(o.Object, "status", "observedGeneration"); observed != -1 {
			t.Errorf("the status is %v", o.Object["status"])
		}
	})
	t.Run("rights", r.rights)
	t.Run("a deleted namespace", func(t *testing.T) { r.ends(t, videos) })
	t.Run("rotation", r.rotation)
}

// works fails the test unless the store accepts the access key of a Secret.
func (r *release) works(key map[string]string) {
	r.Helper()
	if _, err := r.as(key).CallerIdentity(r.Context()); err != nil {
		r.Errorf("%s: %v", key["AWS_ACCESS_KEY_ID"], err)
	}
}

func (r *release) gone(c *client.Client, user string) {
	r.Helper()
	eventually(r.T, func() error {
		if _, err := client.Get(r.Context(), c, v1.GetUser, v1.UserName.Is(user)); !errors.Is(err, &client.Error{Code: iam.NoSuchEntity}) {
			return fmt.Errorf("the user %s: %v", user, err)
		}
		return nil
	})
}

// rights has what the controller may not do. What it has to do, it does above.
func (r *release) rights(t *testing.T) {
	api, err := secrets.NewClient(*r.config(r.token("doorward", "doorward-controller", "")))
	if err != nil {
		t.Fatal(err)
	}
	r.mustApply("", "{apiVersion: v1, kind: Namespace, metadata: {name: other}}")
	r.mustApply("other", "{apiVersion: v1, kind: Secret, metadata: {name: password}}")
	r.mustApply("doorward", "{apiVersion: v1, kind: Secret, metadata: {name: password}}")
	get := func(resource, namespace, name string) error {
		_, err := api.Resource(schema.GroupVersionResource{Version: "v1", Resource: resource}).Namespace(namespace).Get(t.Context(), name, meta.GetOptions{})
		return err
	}
	list := func(group, version, resource, namespace string) error {
		_, err := api.Resource(schema.GroupVersionResource{Group: group, Version: version, Resource: resource}).Namespace(namespace).List(t.Context(), meta.ListOptions{})
		return err
	}
	for name, err := range map[string]error{
		"a Secret of another namespace":                        get("secrets", "other", "password"),
		"another Secret of its own namespace":                  get("secrets", "doorward", "password"),
		"all Secrets of its own namespace":                     list("", "v1", "secrets", "doorward"),
		"all Secrets of the cluster":                           list("", "v1", "secrets", ""),
		"another namespace":                                    get("namespaces", "", "other"),
		"pods":                                                 list("", "v1", "pods", "photos"),
		"resources of a namespace that has no account":         list("doorward.io", "v1alpha1", "users", "other"),
		"a resource that it should only read: delete":          api.Resource(users).Namespace("photos").Delete(t.Context(), "fine", meta.DeleteOptions{}),
		"a Secret of a namespace with an account: delete":      secrets.Secrets(api, "photos").Delete(t.Context(), "s3", meta.DeleteOptions{}),
		"all Secrets of a namespace with an account":           list("", "v1", "secrets", "photos"),
		"the store's Secrets: delete":                          secrets.Secrets(api, "doorward").Delete(t.Context(), "doorward-root", meta.DeleteOptions{}),
		"roles of Kubernetes, with which it could give itself": list("rbac.authorization.k8s.io", "v1", "roles", "doorward"),
	} {
		if !apierrors.IsForbidden(err) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// ends deletes a namespace as Kubernetes does, with the controller's own role first.
func (r *release) ends(t *testing.T, videos *client.Client) {
	r.add("videos", `AccessKey last {bucket: videos, access: [read]}`)
	r.ready("videos", "AccessKey", "last", "True ")
	key := r.secret("videos", "last")
	if err := r.api.Resource(namespaces).Delete(t.Context(), "videos", meta.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	bindings := r.api.Resource(schema.GroupVersionResource{Group: "rbac.authorization.k8s.io", Version: "v1", Resource: "rolebindings"}).Namespace("videos")
	if err := bindings.Delete(t.Context(), "doorward-controller-identities", meta.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	r.remove("videos", "AccessKey", "last")
	r.gone(videos, "key_last")
	if _, err := r.as(key).CallerIdentity(t.Context()); err == nil {
		t.Error("the access key still works")
	}
}

var namespaces = schema.GroupVersionResource{Version: "v1", Resource: "namespaces"}

var users = schema.GroupVersionResource{Group: identities.Group, Version: identities.Version, Resource: "users"}

// rotation has the controller's package look at the namespace at later times, with the controller's rights.
func (r *release) rotation(t *testing.T) {
	r.add("photos", `AccessKey app {bucket: photos, access: [read], rotateEvery: 720h}`)
	r.ready("photos", "AccessKey", "app", "True ")
	first := r.secret("photos", "app")
	r.stopController()
	api, err := secrets.NewClient(*r.config(r.token("doorward", "doorward-controller", "")))
	if err != nil {
		t.Fatal(err)
	}
	n := &identities.Namespace{
		Name: "photos", API: api, Store: r.store, Account: identities.Account{Secrets: secrets.Secrets(api, "doorward"), Name: "doorward-root"},
		Region: "us-east-1", Log: slog.New(slog.DiscardHandler),
	}
	apply := func(after time.Duration) map[string]string {
		if _, _, err := n.Apply(t.Context(), time.Now().Add(after)); err != nil {
			t.Fatal(err)
		}
		return r.secret("photos", "app")
	}
	if same := apply(719 * time.Hour); same["AWS_ACCESS_KEY_ID"] != first["AWS_ACCESS_KEY_ID"] {
		t.Error("the key was replaced too soon")
	}
	second := apply(721 * time.Hour)
	if second["AWS_ACCESS_KEY_ID"] == first["AWS_ACCESS_KEY_ID"] {
		t.Error("the key was not replaced")
	}
	r.works(first)
	r.works(second)
	apply(identities.Overlap + time.Hour) // the second was made just now
	r.works(second)
	if _, err := r.as(first).CallerIdentity(t.Context()); err == nil {
		t.Error("the first key works after the overlap")
	}
	o, err := secrets.Secrets(r.api, "photos").Get(t.Context(), "app", meta.GetOptions{})
	if err != nil || !owned(o) {
		t.Errorf("nobody would delete the Secret with its AccessKey: %v, %v", o.GetOwnerReferences(), err)
	}
}

func owned(o *unstructured.Unstructured) bool {
	owner := meta.GetControllerOf(o)
	return owner != nil && owner.Kind == "AccessKey" && owner.APIVersion == "doorward.io/v1alpha1"
}
