package identities

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/yaml"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/cmd/doorward/dev"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/wait"
	"github.com/doorward/doorward/kubernetes"
	"github.com/doorward/doorward/kubernetes/apitest"
)

// world is a store and an API of Kubernetes.
type world struct {
	*testing.T
	api    dynamic.Interface
	server *apitest.Server // behind it
	store  client.Config
	root   *client.Client
	key    client.Credentials // of the root user
}

// cluster gives the world another Kubernetes cluster, with a namespace photos that has the root user's key.
func (w *world) cluster() {
	w.Helper()
	w.server = new(apitest.Server)
	w.api = w.connect(w.server)
	w.create("", "v1", "namespaces", "{apiVersion: v1, kind: Namespace, metadata: {name: kube-system}}")
	w.account("photos", w.key.AccessKeyID, w.key.SecretAccessKey)
}

func (w *world) connect(api http.Handler) dynamic.Interface {
	w.Helper()
	server := httptest.NewServer(api)
	w.Cleanup(server.Close)
	client, err := kubernetes.NewClient(rest.Config{Host: server.URL})
	if err != nil {
		w.Fatal(err)
	}
	return client
}

func newWorld(t *testing.T) *world {
	t.Helper()
	w := &world{T: t}
	dir, err := os.MkdirTemp("", "identities") // sockets have short paths
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	ctx, stop := context.WithCancel(context.Background())
	ended, file := make(chan error, 1), filepath.Join(dir, "ready")
	go func() {
		ended <- dev.Run(ctx, dev.Config{Dir: dir, Listen: "127.0.0.1:0", ReadyFile: file, Out: io.Discard, Err: io.Discard, Log: slog.New(slog.DiscardHandler)})
	}()
	t.Cleanup(func() { stop(); <-ended })
	var ready dev.Ready
	wait.For(t, func() error {
		if len(ended) > 0 {
			err := <-ended
			ended <- err // for the cleanup
			t.Fatal(err)
		}
		text, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		return json.Unmarshal(text, &ready)
	})
	w.store = client.Config{Endpoint: ready.Endpoint, Timeout: time.Minute}
	w.root = w.as(ready.AccessKeyID, ready.SecretAccessKey)
	w.key = client.Credentials{AccessKeyID: ready.AccessKeyID, SecretAccessKey: ready.SecretAccessKey}
	w.cluster()
	return w
}

func (w *world) as(id, secret string) *client.Client {
	config := w.store
	config.Credentials = client.Credentials{AccessKeyID: id, SecretAccessKey: secret}
	c, err := client.New(config)
	if err != nil {
		w.Fatal(err)
	}
	return c
}

// account makes a namespace and the Secret with the access key of its account.
func (w *world) account(namespace, id, secret string) {
	w.Helper()
	w.create("", "v1", "namespaces", "{apiVersion: v1, kind: Namespace, metadata: {name: "+namespace+"}}")
	_, err := kubernetes.Secrets(w.api, "doorward").Create(w.Context(), kubernetes.NewSecret(namespace, "Opaque",
		map[string][]byte{"AWS_ACCESS_KEY_ID": []byte(id), "AWS_SECRET_ACCESS_KEY": []byte(secret)}), meta.CreateOptions{})
	if err != nil {
		w.Fatal(err)
	}
}

func (w *world) create(group, version, plural, text string) *unstructured.Unstructured {
	w.Helper()
	o := &unstructured.Unstructured{}
	if err := yaml.Unmarshal([]byte(text), &o.Object); err != nil {
		w.Fatal(err)
	}
	made, err := w.api.Resource(schema.GroupVersionResource{Group: group, Version: version, Resource: plural}).Namespace(o.GetNamespace()).Create(w.Context(), o, meta.CreateOptions{})
	if err != nil {
		w.Fatal(err)
	}
	return made
}

// add makes resources: KIND NAME SPEC, one a line.
func (w *world) add(namespace, lines string) {
	w.Helper()
	for line := range strings.Lines(lines) {
		if parts := strings.SplitN(strings.TrimSpace(line), " ", 3); len(parts) == 3 {
			w.create(Group, Version, parts[0], "{apiVersion: doorward.io/v1alpha1, kind: X, metadata: {name: "+parts[1]+", namespace: "+namespace+"}, spec: "+parts[2]+"}")
		}
	}
}

// change gives a resource of the namespace photos another specification.
func (w *world) change(kind, name, spec string) {
	w.Helper()
	o, err := w.api.Resource(resource(kind)).Namespace("photos").Get(w.Context(), name, meta.GetOptions{})
	if err != nil {
		w.Fatal(err)
	}
	if err := yaml.Unmarshal([]byte("{spec: "+spec+"}"), &o.Object); err != nil {
		w.Fatal(err)
	}
	if _, err := w.api.Resource(resource(kind)).Namespace("photos").Update(w.Context(), o, meta.UpdateOptions{}); err != nil {
		w.Fatal(err)
	}
}

func (w *world) remove(namespace, kind, name string) {
	w.Helper()
	if err := w.api.Resource(resource(kind)).Namespace(namespace).Delete(w.Context(), name, meta.DeleteOptions{}); err != nil {
		w.Fatal(err)
	}
}

func (w *world) namespace(name string) *Namespace {
	return &Namespace{
		Name: name, API: w.api, Store: w.store, Account: Account{kubernetes.Secrets(w.api, "doorward"), name},
		Region: "us-east-1", S3: "http://s3.example.org", Log: slog.New(slog.DiscardHandler),
	}
}

func (w *world) apply(namespace string, now time.Time) (next time.Time) {
	w.Helper()
	_, next, err := w.namespace(namespace).Apply(w.Context(), now)
	if err != nil {
		w.Fatal(err)
	}
	return next
}

// ready returns the condition of a resource as "STATUS REASON: message".
func (w *world) ready(namespace, kind, name string) string {
	w.Helper()
	o, err := w.api.Resource(resource(kind)).Namespace(namespace).Get(w.Context(), name, meta.GetOptions{})
	if err != nil {
		w.Fatal(err)
	}
	all, _, _ := unstructured.NestedSlice(o.Object, "status", "conditions")
	if len(all) != 1 {
		return "none"
	}
	c := all[0].(map[string]any)
	return c["status"].(string) + " " + c["reason"].(string) + ": " + c["message"].(string)
}

// names are the identities of an account as KIND/NAME, without built-in policies and the group that marks a set.
func (w *world) names(c *client.Client) (names []string) {
	w.Helper()
	d, err := client.Get(w.Context(), c, v1.Export)
	if err != nil {
		w.Fatal(err)
	}
	for _, u := range d.Users {
		names = append(names, "user/"+u.Name)
	}
	for _, g := range d.Groups {
		if !strings.HasPrefix(g.Name, "namespace_") {
			names = append(names, "group/"+g.Name)
		}
	}
	for _, r := range d.Roles {
		names = append(names, "role/"+r.Name)
	}
	slices.Sort(names)
	return names
}

func (w *world) wantNames(c *client.Client, want string) {
	w.Helper()
	if got := strings.Join(w.names(c), " "); got != want {
		w.Errorf("the account has %s\nwant %s", got, want)
	}
}

func (w *world) wantReady(namespace, kind, name, want string) {
	w.Helper()
	if got := w.ready(namespace, kind, name); !strings.Contains(got, want) {
		w.Errorf("%s %s is %q, want %q", kind, name, got, want)
	}
}

// secret returns the entries of a Secret in the namespace photos.
func (w *world) secret(name string) map[string]string {
	w.Helper()
	o, err := kubernetes.Secrets(w.api, "photos").Get(w.Context(), name, meta.GetOptions{})
	if err != nil {
		w.Fatal(err)
	}
	all := map[string]string{}
	data, _, _ := unstructured.NestedMap(o.Object, "data")
	for entry := range data {
		all[entry] = string(kubernetes.Entry(o, entry))
	}
	return all
}

const trust = `{Version: "2012-10-17", Statement: [{Effect: Allow, Principal: {AWS: "arn:aws:iam::000000000000:user/ann"}, Action: "sts:AssumeRole"}]}`

func TestResourcesBecomeIdentitiesAndGoWithThem(t *testing.T) {
	w, now := newWorld(t), time.Now()
	w.add("photos", `
		policies photos {document: {Version: "2012-10-17", Statement: [{Effect: Allow, Action: "s3:*", Resource: "arn:aws:s3:::photos/*"}]}}
		groups staff {policies: [photos]}
		users ann {groups: [staff]}
		roles uploader {policies: [photos], trustPolicy: `+trust+`}
		accesskeys backup {bucket: photos, prefix: "2026", access: [read, write], secretName: s3}
		accesskeys ann {user: ann}`)
	w.apply("photos", now)
	w.wantNames(w.root, "group/staff role/uploader user/ann user/key_backup")
	for _, one := range []string{"policies photos", "groups staff", "users ann", "roles uploader", "accesskeys backup", "accesskeys ann"} {
		kind, name, _ := strings.Cut(one, " ")
		w.wantReady("photos", kind, name, "True Applied: ")
	}
	got := w.secret("s3")
	if got["AWS_REGION"] != "us-east-1" || got["AWS_DEFAULT_REGION"] != "us-east-1" || got["AWS_ENDPOINT_URL_S3"] != "http://s3.example.org" || got["BUCKET_NAME"] != "photos" {
		t.Errorf("the Secret has %v", got)
	}
	if keys, err := client.List(t.Context(), w.as(got["AWS_ACCESS_KEY_ID"], got["AWS_SECRET_ACCESS_KEY"]), v1.ListServiceAccounts); err != nil {
		t.Errorf("the access key does not sign: %v, %v", keys, err)
	}
	// Nothing changes when nothing has changed.
	w.apply("photos", now.Add(time.Minute))
	if again := w.secret("s3"); again["AWS_ACCESS_KEY_ID"] != got["AWS_ACCESS_KEY_ID"] {
		t.Error("the access key was replaced")
	}
	w.remove("photos", "accesskeys", "ann")
	w.remove("photos", "users", "ann")
	w.apply("photos", now)
	w.wantNames(w.root, "group/staff role/uploader user/key_backup")
	for _, one := range []string{"policies photos", "groups staff", "roles uploader", "accesskeys backup"} {
		kind, name, _ := strings.Cut(one, " ")
		w.remove("photos", kind, name)
	}
	w.apply("photos", now)
	w.wantNames(w.root, "")
}

func TestKeysAreRotatedWithAnOverlap(t *testing.T) {
	w, now := newWorld(t), time.Now()
	w.add("photos", `accesskeys app {bucket: photos, access: [read], rotateEvery: 720h}`)
	if next := w.apply("photos", now); next.After(now.Add(time.Hour)) {
		t.Errorf("comes back at %s", next)
	}
	works := func(key map[string]string) bool {
		_, err := client.List(t.Context(), w.as(key["AWS_ACCESS_KEY_ID"], key["AWS_SECRET_ACCESS_KEY"]), v1.ListServiceAccounts)
		return err == nil
	}
	first := w.secret("app")
	w.apply("photos", now.Add(721*time.Hour))
	second := w.secret("app")
	if first["AWS_ACCESS_KEY_ID"] == second["AWS_ACCESS_KEY_ID"] || !works(first) || !works(second) {
		t.Fatalf("after the rotation: other key %v, the old one works %v, the new one %v", first["AWS_ACCESS_KEY_ID"] != second["AWS_ACCESS_KEY_ID"], works(first), works(second))
	}
	w.apply("photos", now.Add(Overlap+time.Hour))
	if works(first) || !works(second) {
		t.Errorf("after the overlap: the old one works %v, the new one %v", works(first), works(second))
	}
}

func TestKeysEndWhenTheResourceSays(t *testing.T) {
	w, now := newWorld(t), time.Now()
	w.add("photos", `accesskeys app {bucket: photos, access: [read]}`)
	w.apply("photos", now)
	key := w.secret("app")
	for _, row := range []struct {
		at    time.Time
		works bool
	}{{now.Add(24 * time.Hour), true}, {now.Add(-time.Hour), false}} {
		o, err := w.api.Resource(resource("accesskeys")).Namespace("photos").Get(t.Context(), "app", meta.GetOptions{})
		if err != nil {
			t.Fatal(err)
		}
		at := row.at.UTC().Format(time.RFC3339)
		o.Object["spec"].(map[string]any)["expires"] = at
		if _, err := w.api.Resource(resource("accesskeys")).Namespace("photos").Update(t.Context(), o, meta.UpdateOptions{}); err != nil {
			t.Fatal(err)
		}
		w.apply("photos", now)
		keys, err := w.root.ListAccessKeys(t.Context(), "key_app")
		if err != nil {
			t.Fatal(err)
		}
		if ends := len(keys) == 1 && string(keys[0].ID) == key["AWS_ACCESS_KEY_ID"] && keys[0].Expires == at; ends != row.works {
			t.Errorf("expires %s: the keys are %v", at, keys)
		}
	}
	w.wantReady("photos", "accesskeys", "app", "False Failed: spec.expires has passed")
}

// TestAKeyWithoutAnEndHasNone: one that was given an end is replaced, and ends all the same.
func TestAKeyWithoutAnEndHasNone(t *testing.T) {
	w, now := newWorld(t), time.Now()
	w.add("photos", `accesskeys app {bucket: photos, access: [read]}`)
	w.apply("photos", now)
	first := w.secret("app")["AWS_ACCESS_KEY_ID"]
	end := now.Add(time.Hour).UTC().Format(time.RFC3339)
	if _, err := client.Change(t.Context(), w.root, v1.UpdateAccessKey, v1.AccessKeyChange{Expires: v1.Until(end)}, v1.UserName.Is("key_app"), v1.AccessKeyID.Is(first)); err != nil {
		t.Fatal(err)
	}
	w.apply("photos", now)
	keys, err := w.root.ListAccessKeys(t.Context(), "key_app")
	if err != nil || len(keys) != 2 {
		t.Fatalf("the keys are %v, %v", keys, err)
	}
	for _, key := range keys {
		if want := map[bool]string{true: end}[string(key.ID) == first]; key.Expires != want {
			t.Errorf("key %s ends %q, want %q", key.ID, key.Expires, want)
		}
	}
}

// TestADisabledKeyIsNotReplaced: who has it would be let in again.
func TestADisabledKeyIsNotReplaced(t *testing.T) {
	w, now := newWorld(t), time.Now()
	w.add("photos", `accesskeys app {bucket: photos, access: [read], rotateEvery: 720h}`)
	w.apply("photos", now)
	key := w.secret("app")["AWS_ACCESS_KEY_ID"]
	if _, err := w.root.UpdateAccessKey(t.Context(), "key_app", iam.AccessKeyID(key), iam.Inactive); err != nil {
		t.Fatal(err)
	}
	w.apply("photos", now.Add(721*time.Hour))
	if got := w.secret("app")["AWS_ACCESS_KEY_ID"]; got != key {
		t.Errorf("the Secret has another key, %s", got)
	}
	w.wantReady("photos", "accesskeys", "app", "False Failed: the access key "+key+" was disabled")
}

func TestAQuarantinedKeyStaysDisabled(t *testing.T) {
	w, now := newWorld(t), time.Now()
	w.add("photos", `accesskeys app {bucket: photos, access: [read]}`)
	w.apply("photos", now)
	key := w.secret("app")["AWS_ACCESS_KEY_ID"]
	if _, err := client.Change(t.Context(), w.root, v1.QuarantineKey, v1.KeyToQuarantine{}, v1.AccessKeyID.Is(key)); err != nil {
		t.Fatal(err)
	}
	w.apply("photos", now)
	w.wantReady("photos", "accesskeys", "app", "False Failed: the access key "+key+" is quarantined")
	if keys, err := w.root.ListAccessKeys(t.Context(), "key_app"); err != nil || len(keys) != 1 || keys[0].Status != iam.Inactive.String() {
		t.Errorf("the keys are %+v: %v", keys, err)
	}
}

// TestADeletedPolicyGivesNothing, even if a resource still names it or somebody else has it.
func TestADeletedPolicyGivesNothing(t *testing.T) {
	w, now := newWorld(t), time.Now()
	for _, name := range []string{"alone", "shared"} {
		w.add("photos", `policies `+name+` {document: {Version: "2012-10-17", Statement: [{Effect: Allow, Action: "s3:*", Resource: "*"}]}}`)
	}
	w.add("photos", `
		users ann {policies: [alone, shared, readonly]}
		groups staff {policies: ["arn:aws:iam::000000000000:policy/alone"]}`)
	w.apply("photos", now)
	if _, _, err := client.Do(t.Context(), w.root, v1.CreateUser, v1.NewUserWith{NewUser: v1.NewUser{Name: "admin"}}); err != nil {
		t.Fatal(err)
	}
	if _, err := w.root.AttachPolicy(t.Context(), client.Holder{Kind: "User", Name: "admin"}, "arn:aws:iam::000000000000:policy/shared"); err != nil {
		t.Fatal(err)
	}
	w.remove("photos", "policies", "alone")
	w.remove("photos", "policies", "shared")
	for range 2 {
		if next := w.apply("photos", now); next.After(now.Add(time.Minute)) {
			t.Errorf("comes back at %s", next)
		}
		d, err := client.Get(t.Context(), w.root, v1.Export)
		if err != nil {
			t.Fatal(err)
		}
		has := ""
		for _, p := range d.Policies {
			has += "policy " + p.Name + ", "
		}
		for _, g := range d.Groups {
			has += fmt.Sprint(g.Name, g.Policies, ", ")
		}
		for _, u := range d.Users {
			has += fmt.Sprint(u.Name, u.Policies, ", ")
		}
		if want := "policy shared, namespace_photos[], namespace_photos_cluster[], staff[], admin[shared], ann[readonly], "; has != want {
			t.Errorf("the account has %s\nwant %s", has, want)
		}
	}
	w.wantReady("photos", "users", "ann", "False Refused: NoSuchEntity: Policy alone does not exist")
}

// TestRevocationAppliesDespiteInvalidReferences changes each resource so that it takes something away, and names what does
// not exist too.
func TestRevocationAppliesDespiteInvalidReferences(t *testing.T) {
	w, now := newWorld(t), time.Now()
	w.add("photos", `
		policies guard {document: {Version: "2012-10-17", Statement: [{Effect: Deny, Action: "s3:*", Resource: "arn:aws:s3:::secret/*"}]}}
		policies old {document: {Version: "2012-10-17", Statement: [{Effect: Allow, Action: "s3:*", Resource: "*"}]}}
		groups staff {policies: [readonly, readwrite]}
		groups left {}
		roles uploader {policies: [readonly, readwrite], trustPolicy: `+strings.Replace(trust, `"arn:aws:iam::000000000000:user/ann"`, `["arn:aws:iam::000000000000:user/ann", "arn:aws:iam::000000000000:user/bob"]`, 1)+`}
		users ann {groups: [staff, left], policies: [readonly, readwrite, writeonly, guard, old]}
		users bob {}`)
	w.apply("photos", now)
	w.change("groups", "staff", `{policies: [readonly, missing]}`)
	w.change("roles", "uploader", `{policies: [readonly, missing], trustPolicy: `+trust+`}`)
	w.change("users", "ann", `{groups: [staff, missing], policies: [readonly, writeonly until 2099-01-01T00:00:00Z, self-service, old]}`)
	w.remove("photos", "policies", "old")
	w.change("users", "bob", `{groups: [missing], disabled: true}`)
	for range 2 {
		w.apply("photos", now)
		d, err := client.Get(t.Context(), w.root, v1.Export)
		if err != nil {
			t.Fatal(err)
		}
		has := ""
		for _, g := range d.Groups {
			has += fmt.Sprint(g.Name, g.Policies, ", ")
		}
		for _, r := range d.Roles {
			has += fmt.Sprint(r.Name, r.Policies, strings.Contains(string(r.Trust), "user/bob"), ", ")
		}
		for _, u := range d.Users {
			has += fmt.Sprint(u.Name, u.Groups, u.Policies, u.Disabled, ", ")
		}
		want := "left[], namespace_photos[], namespace_photos_cluster[], staff[readonly], uploader[readonly] false, ann[staff] [readonly guard writeonly until 2099-01-01T00:00:00Z] false, bob[] [] true, "
		if has != want {
			t.Errorf("the account has %s\nwant %s", has, want)
		}
	}
	for _, one := range []string{"groups staff", "roles uploader", "users ann", "users bob"} {
		kind, name, _ := strings.Cut(one, " ")
		w.wantReady("photos", kind, name, "False Refused: NoSuchEntity: ")
	}
}

// TestKeysEndWhateverElseTheirResourceSays has rows of what is wrong with a resource that ends its key too.
func TestKeysEndWhateverElseTheirResourceSays(t *testing.T) {
	w, now := newWorld(t), time.Now()
	past := now.Add(-time.Hour).UTC().Format(time.RFC3339)
	rows := map[string]string{
		"turns":  `{user: ann, rotateEvery: 1h, expires: "` + past + `"}`,
		"both":   `{user: ann, bucket: photos, access: [read], expires: "` + past + `"}`,
		"other":  `{user: nobody}`,
		"bucket": `{bucket: "", access: [read]}`,
	}
	w.add("photos", `users ann {}`)
	for name := range rows {
		w.add("photos", `accesskeys `+name+` {user: ann}`)
	}
	w.apply("photos", now)
	for name, spec := range rows {
		w.change("accesskeys", name, spec)
	}
	w.apply("photos", now)
	if keys, err := w.root.ListAccessKeys(t.Context(), "ann"); err != nil || len(keys) > 0 {
		t.Errorf("there are still %v, %v", keys, err)
	}
	for name := range rows {
		w.wantReady("photos", "accesskeys", name, "False ")
	}
}

// TestResourceGrantsNoMoreThanItsNamespaceHas has a line for each way in which somebody could gain something by a
// resource.
func TestResourceGrantsNoMoreThanItsNamespaceHas(t *testing.T) {
	w, now := newWorld(t), time.Now()
	other, _, err := client.Do(t.Context(), w.root, v1.CreateAccount, v1.AccountChange{Name: new("videos")})
	if err != nil {
		t.Fatal(err)
	}
	w.account("videos", string(other.Key), other.Secret)
	videos := w.as(string(other.Key), other.Secret)
	w.add("photos", `
		users ann {}
		accesskeys ann {user: ann}`)
	w.apply("photos", now)

	t.Run("a policy with * is about the account of the namespace alone", func(t *testing.T) {
		w.add("videos", `
			policies all {document: {Version: "2012-10-17", Statement: [{Effect: Allow, Action: "*", Resource: "*"}]}}
			users eve {policies: [all]}
			accesskeys eve {user: eve}`)
		w.apply("videos", now)
		w.wantNames(videos, "user/eve")
		w.wantNames(w.root, "user/ann")
	})
	t.Run("a user of another namespace gets no key", func(t *testing.T) {
		w.add("videos", `accesskeys theft {user: ann}`)
		w.apply("videos", now)
		w.wantReady("videos", "accesskeys", "theft", "False Failed: spec.user is ann, and there is no User ann in this namespace")
	})
	t.Run("an administrator of the account gets no key either", func(t *testing.T) {
		if _, _, err := client.Do(t.Context(), w.root, v1.CreateUser, v1.NewUserWith{NewUser: v1.NewUser{Name: "admin"}}); err != nil {
			t.Fatal(err)
		}
		w.add("photos", `
			accesskeys admin {user: admin}
			accesskeys both {user: ann, bucket: photos, access: [read]}
			accesskeys nobody {user: ""}`)
		w.apply("photos", now)
		w.wantReady("photos", "accesskeys", "admin", "False Failed: spec.user is admin")
		w.wantReady("photos", "accesskeys", "both", "False Invalid: spec.user and spec.bucket are both set")
		w.wantReady("photos", "accesskeys", "nobody", "False Invalid: spec.user and spec.bucket are both empty")
	})
	t.Run("an identity that somebody else made is neither changed nor lent", func(t *testing.T) {
		w.add("photos", `
			users admin {disabled: true}
			users zoe {}`)
		w.apply("photos", now)
		w.wantReady("photos", "users", "admin", "False ")
		w.wantReady("photos", "accesskeys", "admin", "False Failed: spec.user is admin")
		w.wantReady("photos", "users", "zoe", "True ")
		w.remove("photos", "users", "admin")
		w.apply("photos", now)
		if !slices.Contains(w.names(w.root), "user/admin") {
			t.Error("the user admin was deleted with a resource that had not made it")
		}
	})
	t.Run("a Secret of something else is not overwritten", func(t *testing.T) {
		secrets := kubernetes.Secrets(w.api, "photos")
		if _, err := secrets.Create(t.Context(), kubernetes.NewSecret("database", "Opaque", map[string][]byte{"password": []byte("x")}), meta.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
		w.add("photos", `
			accesskeys grab {bucket: photos, access: [read], secretName: database}
			accesskeys twin {bucket: photos, access: [read], secretName: ann}`)
		w.apply("photos", now)
		w.wantReady("photos", "accesskeys", "grab", "the Secret database exists and does not belong to this AccessKey")
		w.wantReady("photos", "accesskeys", "twin", "the Secret ann exists and does not belong to this AccessKey")
		if got := w.secret("database"); len(got) != 1 || got["password"] != "x" {
			t.Errorf("it has %d entries", len(got))
		}
	})
	t.Run("one bad resource stops no other", func(t *testing.T) {
		w.add("photos", `
			policies broken {document: {Version: "2012-10-17", Statement: [{Effect: Perhaps, Action: "*", Resource: "*"}]}}
			users needs-it {policies: [broken]}
			users fine {}`)
		w.apply("photos", now)
		w.wantReady("photos", "policies", "broken", "False Refused: ")
		w.wantReady("photos", "users", "needs-it", "False Refused: ")
		w.wantReady("photos", "users", "fine", "True ")
	})
	t.Run("a namespace that was made again has no account", func(t *testing.T) {
		namespaces := w.api.Resource(schema.GroupVersionResource{Version: "v1", Resource: "namespaces"})
		if err := namespaces.Delete(t.Context(), "videos", meta.DeleteOptions{}); err != nil {
			t.Fatal(err)
		}
		w.create("", "v1", "namespaces", "{apiVersion: v1, kind: Namespace, metadata: {name: videos}}")
		w.add("videos", `users mallory {}`)
		if _, _, err := w.namespace("videos").Apply(t.Context(), now); err == nil {
			t.Error("no error")
		}
		w.wantReady("videos", "users", "mallory", "False Failed: the namespace videos was deleted and recreated")
		w.wantNames(videos, "") // eve was the former namespace's
	})
}

// TestANamespaceThatEndsLeavesNoIdentity: with a namespace, its roles go, often before its resources. Nobody may read
// those then.
func TestANamespaceThatEndsLeavesNoIdentity(t *testing.T) {
	namespaces := schema.GroupVersionResource{Version: "v1", Resource: "namespaces"}
	for name, end := range map[string]func(w *world) error{
		"gone": func(w *world) error {
			return w.api.Resource(namespaces).Delete(t.Context(), "photos", meta.DeleteOptions{})
		},
		"ending": func(w *world) error {
			o, err := w.api.Resource(namespaces).Get(t.Context(), "photos", meta.GetOptions{})
			if err != nil {
				return err
			}
			o.SetFinalizers([]string{"kubernetes"})
			if _, err = w.api.Resource(namespaces).Update(t.Context(), o, meta.UpdateOptions{}); err != nil {
				return err
			}
			return w.api.Resource(namespaces).Delete(t.Context(), "photos", meta.DeleteOptions{})
		},
	} {
		t.Run(name, func(t *testing.T) {
			w, now := newWorld(t), time.Now()
			w.add("photos", `accesskeys app {bucket: photos, access: [read]}`)
			w.apply("photos", now)
			w.wantNames(w.root, "user/key_app")
			if err := end(w); err != nil {
				t.Fatal(err)
			}
			w.apply("photos", now)
			w.wantNames(w.root, "")
		})
	}
}

// TestOnlyKubernetesSaysThatANamespaceIsGone: a proxy before the API server answers 404 too, while it is being set up.
func TestOnlyKubernetesSaysThatANamespaceIsGone(t *testing.T) {
	w, now := newWorld(t), time.Now()
	w.add("photos", `users ann {}`)
	w.apply("photos", now)
	n := w.namespace("photos")
	n.API = w.connect(http.HandlerFunc(func(answer http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/api/v1/namespaces/photos" {
			http.NotFound(answer, r)
			return
		}
		w.server.ServeHTTP(answer, r)
	}))
	if _, _, err := n.Apply(t.Context(), now); err == nil {
		t.Error("no error")
	}
	w.wantNames(w.root, "user/ann")
}

// TestClustersKeepTheirOwn has two clusters with a namespace photos, and one account.
func TestClustersKeepTheirOwn(t *testing.T) {
	w, now := newWorld(t), time.Now()
	w.add("photos", `
		users ann {}
		accesskeys app {bucket: photos, access: [read]}`)
	w.apply("photos", now)
	key := w.secret("app")
	second := *w
	second.cluster()
	second.add("photos", `
		users ann {disabled: true}
		users bob {}`)
	refused := func() {
		t.Helper()
		if _, _, err := second.namespace("photos").Apply(t.Context(), now); err == nil {
			t.Error("no error")
		}
		for _, name := range []string{"ann", "bob"} {
			second.wantReady("photos", "users", name, "False Failed: another Kubernetes cluster has a namespace photos in this account")
		}
		w.wantNames(w.root, "user/ann user/key_app")
		if _, err := w.as(key["AWS_ACCESS_KEY_ID"], key["AWS_SECRET_ACCESS_KEY"]).CallerIdentity(t.Context()); err != nil {
			t.Error(err)
		}
	}
	refused()
	leave := func(group string) {
		t.Helper()
		if _, err := w.root.DeleteGroup(t.Context(), group, false); err != nil {
			t.Fatal(err)
		}
	}
	leave("namespace_photos_cluster") // controllers of earlier releases made none
	refused()
	w.apply("photos", now)
	refused()
	leave("namespace_photos_cluster")
	leave("namespace_photos")
	second.apply("photos", now)
	w.wantNames(w.root, "user/ann user/bob")
	if _, _, err := w.namespace("photos").Apply(t.Context(), now); err == nil {
		t.Error("the first cluster goes on too")
	}
	w.wantNames(w.root, "user/ann user/bob")
}

// TestAChangeMeanwhileIsNoFailure: the next look at the namespace sees it.
func TestAChangeMeanwhileIsNoFailure(t *testing.T) {
	w, now := newWorld(t), time.Now()
	w.add("photos", `users ann {}
		users eve {}
		users zoe {}`)
	n := w.namespace("photos")
	all, _, err := n.list(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	w.remove("photos", "users", "ann")
	changed := all["users"][1].DeepCopy()
	changed.SetLabels(map[string]string{"team": "photos"})
	if _, err := w.api.Resource(resource("users")).Namespace("photos").Update(t.Context(), changed, meta.UpdateOptions{}); err != nil {
		t.Fatal(err)
	}
	if err := n.tell(t.Context(), all, verdicts{}, nil, now); err != nil {
		t.Error(err)
	}
	w.wantReady("photos", "users", "eve", "none")
	w.wantReady("photos", "users", "zoe", "True ")
}

// TestTheExamplesOfThePageAreReady applies the resources of docs/kubernetes-access.md.
func TestTheExamplesOfThePageAreReady(t *testing.T) {
	w := newWorld(t)
	if _, _, err := w.root.CreateProvider(t.Context(), "https://kubernetes.default.svc.cluster.local", []string{"doorward"}, []string{strings.Repeat("0", 40)}); err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile("../../docs/kubernetes-access.md")
	if err != nil {
		t.Fatal(err)
	}
	found := 0
	for _, block := range strings.Split(string(page), "```yaml\n")[1:] {
		text, _, _ := strings.Cut(block, "```")
		for _, document := range strings.Split(text, "---\n") {
			if !strings.HasPrefix(document, "apiVersion: "+Group) {
				continue
			}
			found++
			plural := map[bool]string{true: "roles", false: "accesskeys"}[strings.Contains(document, "kind: Role\n")]
			o := w.create(Group, Version, plural, document)
			w.apply("photos", time.Now())
			w.wantReady("photos", plural, o.GetName(), "True ")
		}
	}
	if found < 2 {
		t.Errorf("the page has %d resources", found)
	}
}

// TestAChangeIsSeen runs a namespace as the controller does.
func TestAChangeIsSeen(t *testing.T) {
	w := newWorld(t)
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- w.namespace("photos").Run(ctx) }()
	for _, name := range []string{"ann", "bob"} {
		w.add("photos", "users "+name+" {}")
		wait.Until(t, name+" is ready", func() bool {
			if len(ended) > 0 {
				t.Fatal(<-ended)
			}
			return strings.HasPrefix(w.ready("photos", "users", name), "True")
		})
	}
	stop()
	if err := <-ended; !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}
