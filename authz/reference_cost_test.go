package authz

import (
	"fmt"
	"strings"
	"testing"
)

// An access report evaluates one sample for each resource of a policy, so the other resources must cost almost nothing.
func TestResourcesWithAnotherPrefixAreNotParsed(t *testing.T) {
	var folders []string
	for n := range 380 {
		folders = append(folders, fmt.Sprintf(`"arn:aws:s3:::shared/project%d/${aws:username, 'ann'}/*"`, n))
	}
	own := NewReader().Read(Policies{Identity: PolicySet{{Name: "homes",
		Document: `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"s3:GetObject","Resource":[` + strings.Join(folders, ",") + `]}}`}}})
	r := &Request{Principal: Principal{Type: User}, Action: "s3:GetObject", Resource: "arn:aws:s3:::shared/project379/ann/x", Context: &Context{}}
	var b Balance
	if n := testing.AllocsPerRun(1, func() { b = own.Weigh(r) }); n > 100 || !b.Allowed() {
		t.Errorf("%s after %.0f allocations", b.Effect, n)
	}
}
