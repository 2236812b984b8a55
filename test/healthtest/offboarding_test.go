//go:build linux

package healthtest

import (
	"strings"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/health"
)

var offboardingRows = []row{{
	name: "the service account of a leaver exceeds a limit that was lowered",
	cause: func(s *site) func() {
		leaver := s.provision("cy", "cy")
		policy := `{"Statement":{"Effect":"Allow","Action":"s3:*","Resource":"arn:aws:s3:::` + strings.Repeat("x", 1000) + `"}}`
		secret, err := s.Node(0).SealSecret("PROGRAM", []byte("secret"))
		s.must(err)
		s.commit(iam.CreateServiceAccount{
			ServiceAccount: iam.ServiceAccount{Account: leaver.Account, Parent: leaver.Name, Policy: policy}, Key: iam.AccessKey{ID: "PROGRAM", Secret: secret},
		})
		s.administer("PATCH /v1/settings", map[string]int{"policy_size": 1000}, nil)
		s.commit(iam.UpdateUser{User: leaver, Status: iam.Inactive})
		s.commit(iam.Provision{On: leaver, SCIM: &iam.SCIM{Name: leaver.Name, Disabled: true}})
		return func() { s.administer("PATCH /v1/settings", map[string]int{"policy_size": 2048}, nil) }
	},
	want: conditions{health.FollowUpFailing},
}, {
	name: "the identity provider sends a nickname as externalId",
	cause: func(s *site) func() {
		s.administer("POST /v1/scim/token", nil, nil)
		cy := s.provision("cy", "nickname")
		role := iam.Role{Account: cy.Account, Name: "staff", Path: "/", ID: "AROASTAFF", Trust: `{"Statement":[]}`}
		s.commit(iam.CreateRole{Role: role})
		s.commit(iam.KeepPerson{User: iam.User{
			Account: cy.Account, Name: "cy-1", Path: "/oidc/", ID: role.ID + ":cy", Role: role.ARN(), Person: iam.Person{Provider: "login.example", Subject: "subject"},
		}})
		return func() { s.commit(iam.Provision{On: cy, SCIM: &iam.SCIM{Name: cy.Name, ExternalID: "subject"}}) }
	},
	want: conditions{health.SCIMUnmatched},
}}

// commit makes a change of an identity provider, which cannot run in virtual time.
func (s *site) commit(cmd iam.Command) {
	result, err := s.Node(0).Propose(s.t.Context(), iam.Envelope{Command: cmd, Time: iam.At(time.Now())})
	s.must(err)
	if result.Err != nil {
		s.t.Fatal(result.Err)
	}
}

func (s *site) provision(name, externalID string) iam.Ref {
	u := iam.User{Account: s.Node(0).View().Store().Account, Name: name, Path: "/scim/", ID: iam.UniqueID("AIDA" + name), SCIM: &iam.SCIM{Name: name, ExternalID: externalID}}
	s.commit(iam.CreateUser{User: u})
	return u.Ref()
}
