package backends

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/aws-sdk-go-v2/service/sts/types"

	"github.com/doorward/doorward/api/ldap/slapdtest"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// TestDenialsDescribeFederatedCredentials has the kinds of credentials that the command line cannot issue.
func TestDenialsDescribeFederatedCredentials(t *testing.T) {
	t.Parallel()
	s := startSharedWithLDAP(t)
	trial := startShared(t, newSharedDir(t, "")) // only a trial accepts a provider on loopback
	trial.shell(0, "install -d -m 1777 scratch")
	deny := filepath.Join(t.TempDir(), "deny.json")
	must(t, os.WriteFile(deny, []byte(`{"Version":"2012-10-17","Statement":{"Effect":"Deny","Action":"s3:PutObject","Resource":"*"}}`), 0o600))
	s.doorward(t, s.gateway, "policy", "create", "no-upload", deny)
	s.doorward(t, s.gateway, "ldap", "attach", slapdtest.StaffDN, "readonly")
	ldap, sso := s.signInWithLDAP(), trial.signIn(`"uidNumber":1001,"gidNumber":100`)
	trial.doorward(t, trial.gateway, "role", "detach", "staff", "readwrite")
	ben := s.newKey(s.gateway, "user", "create", "ben", "--generate", "--policy", "AdministratorAccess")
	for _, row := range []struct {
		name, kind, owner string
		isRestricted      bool
		signer            endpoint
	}{
		{"an LDAP user's service account", "service account", "user/alice", true, s.newKey(ldap, "service-account", "create", "--policy", deny)},
		{"an LDAP session", "session", "user/alice", false, ldap},
		{"an SSO session", "session", "role/staff", false, sso},
		{"a user's federation token", "session", "user/ben", true, s.federate(ben)},
		{"the root user's federation token", "session", "root", true, s.federate(s.gateway)},
	} {
		s := s
		if row.signer == sso {
			s = trial
		}
		want := v1.Credential{ID: row.signer.key.AccessKeyID, Kind: row.kind, Owner: row.owner, State: v1.CredentialActive, Restricted: row.isRestricted}
		upload := object("PUT", "scratch/a", "x")
		if got := row.signer.try(t, upload); !strings.Contains(got.body, "AccessDenied") {
			t.Fatalf("%s: %d %s", row.name, got.status, got.body)
		}
		s.wantDenial(row.name, want)
		if row.kind == "session" {
			s.doorward(t, s.gateway, "session", "revoke", string(want.ID))
		} else {
			s.doorward(t, ldap, "service-account", "delete", string(want.ID))
		}
		if got := row.signer.try(t, upload); got.status == http.StatusOK || strings.Contains(got.body, "AccessDenied") {
			t.Errorf("%s is not revoked: %d %s", row.name, got.status, got.body)
		}
		want.State = v1.CredentialDeleted
		s.wantDenial(row.name, want)
	}
}

func TestAnLDAPUserFindsHerOwnDenials(t *testing.T) {
	t.Parallel()
	s := startSharedWithLDAP(t)
	s.doorward(t, s.gateway, "ldap", "attach", slapdtest.StaffDN, "readonly")
	session := s.signInWithLDAP()
	app := s.newKey(session, "service-account", "create", "--bucket", "scratch", "--access", "read")
	for _, signer := range []endpoint{session, app} {
		signer.want(t, object("PUT", "scratch/a", "x"), http.StatusForbidden, "AccessDenied")
	}
	var own v1.OwnRefused
	must(t, json.Unmarshal([]byte(s.doorward(t, app, "denied", "--output", "json")), &own))
	listed := s.doorward(t, session, "denied", "--user", "alice")
	for want, got := range map[string]string{
		"no policy of the LDAP user allows": listed,
		string(app.key.AccessKeyID):         listed,
		"ALLOW":                             s.doorward(t, session, "explain", "--action", "s3:GetObject", "--resource", "scratch/a"),
		"DENY":                              s.doorward(t, app, "denied", "--explain", own.Requests[0].ID),
	} {
		if !strings.Contains(got, want) {
			t.Errorf("the output lacks %q: %s", want, got)
		}
	}
}

// federate returns a federation token that has the managed session policy no-upload.
func (s *sharedSite) federate(as endpoint) endpoint {
	client := sts.New(sts.Options{BaseEndpoint: &s.dev.Endpoint, Region: "us-east-1",
		Credentials: credentials.NewStaticCredentialsProvider(string(as.key.AccessKeyID), as.key.Secret, "")})
	out, err := client.GetFederationToken(s.t.Context(), &sts.GetFederationTokenInput{Name: aws.String("guest"),
		PolicyArns: []types.PolicyDescriptorType{{Arn: aws.String("arn:aws:iam::000000000000:policy/no-upload")}}})
	must(s.t, err)
	issued := out.Credentials
	return endpoint{s.gateway.url, sigv4.Credentials{AccessKeyID: iam.AccessKeyID(*issued.AccessKeyId), Secret: *issued.SecretAccessKey, Token: *issued.SessionToken}}
}

// wantDenial checks what the administrator reads of a credential's denied upload.
func (s *sharedSite) wantDenial(name string, want v1.Credential) {
	var all v1.Refused
	must(s.t, json.Unmarshal([]byte(s.doorward(s.t, s.gateway, "denied", "--output", "json")), &all))
	for _, r := range all.Requests {
		if r.AccessKey != want.ID || r.Action == "" {
			continue
		}
		if r.Credential == nil || *r.Credential != want || r.DeniedByOwnPolicy != want.Restricted || r.AllowedNow {
			s.t.Errorf("%s: %+v, want %+v, in %+v", name, r.Credential, want, r)
		}
		return
	}
	s.t.Errorf("%s: the denied upload is not listed", name)
}
