package api

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/audit"
)

// tokenWorld is an audited store whose role etl trusts the group secret-team, except for the subject eve.
type tokenWorld struct {
	*world
	idp      *identityProvider
	auditDir string
	log      strings.Builder
}

func newTokenWorld(t *testing.T) *tokenWorld {
	w := &tokenWorld{idp: newIdentityProvider(t)}
	w.world, w.auditDir = audited(t)
	w.server.node.Identity = w.idp.verifier()
	w.server.node.Log = slog.New(slog.NewTextHandler(&w.log, nil))
	arn := w.must(w.root, "CreateOpenIDConnectProvider", "Url", example, "ClientIDList.member.1", "app").text("OpenIDConnectProviderArn")
	common := `"Principal":{"Federated":"` + arn + `"},"Action":"sts:AssumeRoleWithWebIdentity"`
	w.must(w.root, "CreateRole", "RoleName", "etl", "AssumeRolePolicyDocument", `{"Version":"2012-10-17","Statement":[
		{"Effect":"Allow",`+common+`,"Condition":{"ForAnyValue:StringEquals":{"idp.example.com:groups":"secret-team"}}},
		{"Effect":"Deny",`+common+`,"Condition":{"StringEquals":{"idp.example.com:sub":"eve"}}}]}`)
	return w
}

// sign returns a token that is valid, except for the changed claims.
func (w *tokenWorld) sign(changed object) string {
	claims := object{"iss": example, "sub": "job", "aud": "app", "groups": "secret-team", "iat": w.now().Unix(), "exp": w.now().Unix() + 3600}
	maps.Copy(claims, changed)
	text, err := json.Marshal(claims)
	if err != nil {
		w.t.Fatal(err)
	}
	return w.idp.token(string(text))
}

func (w *tokenWorld) assume(role, token string) answer {
	return w.call(credentials{}, "AssumeRoleWithWebIdentity", "RoleArn", "arn:aws:iam::000000000000:role/"+role, "RoleSessionName", "job", "WebIdentityToken", token)
}

func (w *tokenWorld) listRejections() []audit.Record {
	return slices.DeleteFunc(w.recorded(w.auditDir), func(r audit.Record) bool { return r.Outcome == "ok" })
}

func (w *tokenWorld) wantRejections(audited, logged int) {
	w.t.Helper()
	records, messages := len(w.listRejections()), strings.Count(w.log.String(), "a token was rejected")
	if records != audited || messages != logged {
		w.t.Errorf("%d audit records and %d log messages, want %d and %d", records, messages, audited, logged)
	}
}

func TestARejectedTokenIsAuditedAndItsReasonLogged(t *testing.T) {
	t.Parallel()
	w := newTokenWorld(t)
	w.want(w.assume("etl", w.sign(nil)), 200, "")
	for i, c := range []struct {
		role   string
		claims object
		reason string
	}{
		{"etl", object{"azp": "nightly"}, `client=nightly subject=job reason="The token's client`},
		{"etl", object{"aud": nil, "azp": "app"}, "lacks the claim aud"},
		{"etl", object{"aud": []string{"app", "account"}}, "more than one audience"},
		{"etl", object{"groups": "guests"}, "secret-team"},
		{"etl", object{"groups": nil}, "The token has no such value"},
		{"etl", object{"sub": "eve"}, "Statement 2 of the trust policy explicitly denies"},
		{"etl", object{"sub": nil}, "required claim: sub"},
		{"etl", object{"exp": nil}, "required claim: exp"},
		{"etl", object{"iat": nil}, "required claim: iat"},
		{"etl", object{"exp": 1}, "has expired"},
		{"etl", object{"nbf": w.now().Unix() + 3000}, "not valid before"},
		{"etl", object{"https://aws.amazon.com/source_identity": "job"}, "sts:SetSourceIdentity"},
		{"typo", nil, "The role does not exist"},
	} {
		w.log.Reset()
		token := w.sign(c.claims)
		response := w.assume(c.role, token)
		records := w.listRejections()
		if len(records) != i+1 || !strings.HasPrefix(records[i].Parameters["SourceIdentity"], "idp.example.com:") {
			t.Fatalf("%v: the audit log has %+v", c.claims, records)
		}
		log := w.log.String()
		if !strings.Contains(log, c.reason) || !strings.Contains(log, records[i].Request) {
			t.Errorf("%v: the log lacks %q or the request ID: %s", c.claims, c.reason, log)
		}
		public := fmt.Sprint(response.body, records[i])
		if strings.Contains(public, "secret-team") || strings.Contains(public, "Statement") || strings.Contains(public+log, token) {
			t.Errorf("%v: the trust policy or the token is revealed: %s %s", c.claims, public, log)
		}
	}
}

func TestAForgedTokenIsNeitherAuditedNorLogged(t *testing.T) {
	t.Parallel()
	w := newTokenWorld(t)
	w.idp = newIdentityProviderWith(t, generateKey)
	for _, claims := range []object{nil, {"azp": "nightly"}, {"aud": nil}, {"iss": "https://other.example.com"}} {
		w.want(w.assume("etl", w.sign(claims)), 400, "InvalidIdentityToken")
	}
	w.wantRejections(0, 0)
}

func TestRejectedTokensCannotFillALog(t *testing.T) {
	t.Parallel()
	w := newTokenWorld(t)
	token := w.sign(object{"sub": "eve"})
	for range 550 {
		w.assume("etl", token)
	}
	w.wantRejections(550, 1)
	for i := range 60 {
		w.assume(fmt.Sprint("role", i), token)
	}
	w.wantRejections(600, 20)
	if got := strings.Count(w.log.String(), "too many rejected tokens"); got != 1 {
		t.Errorf("the gap in the audit log is reported %d times", got)
	}
	w.want(w.assume("etl", w.sign(nil)), 200, "")
	w.pass(time.Minute)
	w.assume("etl", token)
	w.wantRejections(601, 21)
}
