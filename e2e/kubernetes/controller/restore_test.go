package controller

import (
	"path/filepath"
	"testing"

	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
	secrets "github.com/doorward/doorward/kubernetes"
)

// TestRestoreInANewCluster gives a second API server the Secrets and the store of the first, and takes over as
// docs/kubernetes-backups.md says.
func TestRestoreInANewCluster(t *testing.T) {
	tier.Long(t, tier.Deploy)
	const values = `{identities: {namespaces: {photos: doorward-root}}}`
	const resources = `
		User ann {policies: [readonly]}
		User bob {policies: [readonly]}
		AccessKey ann {user: ann}
		AccessKey app {bucket: photos, access: [read]}`
	data := filepath.Join(t.TempDir(), "store")
	var saved string
	var formerKey, keyOfBob map[string]string
	if !t.Run("the former cluster", func(t *testing.T) {
		r := installWith(t, values, data, "")
		r.add("photos", resources)
		r.ready("photos", "AccessKey", "ann", "True ")
		r.ready("photos", "AccessKey", "app", "True ")
		formerKey = r.secret("photos", "app")
		if _, err := client.Change(t.Context(), r.root, v1.UpdateUser, v1.UserChange{Status: iam.Inactive.String()}, v1.UserName.Is("ann")); err != nil {
			t.Fatal(err)
		}
		key, _, err := client.Do(t.Context(), r.root, v1.CreateAccessKey, v1.NewAccessKey{}, v1.UserName.Is("bob"))
		if err != nil {
			t.Fatal(err)
		}
		keyOfBob = map[string]string{"AWS_ACCESS_KEY_ID": string(key.ID), "AWS_SECRET_ACCESS_KEY": key.Secret}
		saved = r.saveSecrets("doorward-encryption-key", "doorward-authority", "doorward-root")
	}) {
		return
	}

	r := installWith(t, values, data, saved)
	r.add("photos", resources)
	r.ready("photos", "AccessKey", "app", "False Failed: another Kubernetes cluster has a namespace photos")
	r.works(formerKey)
	for _, group := range []string{"namespace_photos", "namespace_photos_cluster"} {
		if _, err := r.root.DeleteGroup(t.Context(), group, false); err != nil {
			t.Fatal(err)
		}
	}
	r.ready("photos", "User", "ann", "False Disabled: ")
	r.ready("photos", "AccessKey", "ann", "False Failed: spec.user is ann")
	r.ready("photos", "AccessKey", "app", "True ")
	r.works(keyOfBob)
	r.works(r.secret("photos", "app"))
	if _, err := r.as(formerKey).CallerIdentity(t.Context()); err == nil {
		t.Error("the access key of the former cluster still works")
	}
}

// saveSecrets returns Secrets of the release as the guide saves them, with their annotations.
func (r *release) saveSecrets(names ...string) (text string) {
	r.Helper()
	for _, name := range names {
		secret, err := secrets.Secrets(r.api, "doorward").Get(r.Context(), name, meta.GetOptions{})
		if err != nil {
			r.Fatal(err)
		}
		for _, field := range []string{"namespace", "resourceVersion", "uid", "managedFields"} {
			unstructured.RemoveNestedField(secret.Object, "metadata", field)
		}
		document, err := yaml.Marshal(secret.Object)
		if err != nil {
			r.Fatal(err)
		}
		text += "---\n" + string(document)
	}
	return text
}
