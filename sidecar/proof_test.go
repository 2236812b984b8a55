package sidecar

import (
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// TestADenyByIdentityProviderHolds for the sessions of a role that the provider has begun, and for the service accounts
// of whoever signed in with it.
func TestADenyByIdentityProviderHolds(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const idp = "arn:aws:iam::000000000000:oidc-provider/idp.example.com"
	staff := &iam.Role{Account: iam.FirstAccount, Name: "staff", Path: "/", ID: "AROASTAFF", Inline: []iam.InlinePolicy{{Name: "p", Document: document(readAll,
		`{"Effect":"Deny","Action":"s3:*","Resource":"arn:aws:s3:::bucket/secret/*","Condition":{"StringEquals":{"aws:FederatedProvider":"`+idp+`"}}}`)}}}
	w.store.Write(iam.Change{Role: staff})
	proof := []iam.Tag{{Key: iam.ProviderTag, Value: idp}}
	ofStaff := func(tags []iam.Tag) func(*iam.Session) {
		return func(s *iam.Session) {
			s.Kind, s.Parent, s.ParentID, s.Tags = iam.SessionRole, staff.Ref(), staff.ID, tags
		}
	}
	ann := &iam.User{Account: iam.FirstAccount, Name: "ann", Path: "/oidc/", ID: "AROASTAFF:ann", Status: iam.Active, Boundary: staff.ARN(), Tags: proof}
	w.store.Write(iam.Change{User: ann})
	program := &iam.ServiceAccount{Account: iam.FirstAccount, Parent: ann.Name, Key: "AKIAPROGRAM", Status: iam.Active}
	w.store.Write(iam.Change{ServiceAccount: program})
	w.key(program.Ref(), "AKIAPROGRAM")
	signedIn, other := w.session(ann, "ASIAANN", ofStaff(proof)), w.session(ann, "ASIAOTHER", ofStaff(nil))
	w.caughtUp(w.auth)
	w.want(w.ask(w.auth, other, "GET", "/bucket/secret/x"), "")
	for _, c := range []sigv4.Credentials{signedIn, cred("AKIAPROGRAM")} {
		w.want(w.ask(w.auth, c, "GET", "/bucket/x"), "")
		w.want(w.ask(w.auth, c, "GET", "/bucket/secret/x"), "AccessDenied")
	}
}
