package identities

import (
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/doorward/doorward/authz/policy"
)

func TestAPolicyNamesFoldersInAnyAlphabet(t *testing.T) {
	const folder = "arn:aws:s3:::papers/Отчёты ’ 📷/*"
	statement := map[string]any{"Effect": "Deny", "Action": "s3:*", "Resource": folder}
	o := &unstructured.Unstructured{Object: map[string]any{"spec": map[string]any{"document": map[string]any{"Statement": statement}}}}
	d := resources{"policies": {o}}.document(verdicts{})
	if len(d.Policies) != 1 {
		t.Fatalf("the policies are %+v", d.Policies)
	}
	parsed, err := policy.Parse([]byte(d.Policies[0].Document), policy.Identity)
	if err != nil || parsed.Statements[0].Resources.List[0].Value != folder {
		t.Errorf("the document is %s: %v", d.Policies[0].Document, err)
	}
}
