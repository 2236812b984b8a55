package revocationtest

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/api/quarantine"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// joinTokens is the part of a cluster that creates join tokens.
type joinTokens struct {
	nodeapi.Cluster
	site *site
}

func (j joinTokens) TokenClock() iam.Time { return iam.At(j.site.now()) }

func (j joinTokens) Describe(context.Context) v1.ClusterStatus {
	status := v1.ClusterStatus{Node: j.site.node.ID()}
	for _, id := range append([]string{status.Node}, j.site.otherNodes...) {
		status.Members = append(status.Members, v1.ClusterMember{ID: id})
	}
	return status
}

func (joinTokens) NewJoinToken() (id, text string, hash []byte, err error) {
	id = rand.Text()
	return id, id, hashOf(id), nil
}

func hashOf(text string) []byte {
	sum := sha256.Sum256([]byte(text))
	return sum[:]
}

// join uses a join token, or shows that the member who has used it is still one.
func (s *site) join(token string) bool {
	result, err := s.node.Propose(s.t.Context(), iam.Envelope{
		Command: iam.TakeEnrolment{ID: token, Hash: hashOf(token), Name: "member", Key: hashOf("key")}, Time: iam.At(s.now()),
	})
	s.check(err)
	return result.Err == nil
}

func (s *site) acceptsSCIM(token string) bool {
	r := httptest.NewRequest("GET", "/scim/v2/Users", nil)
	r.Header.Set("Authorization", "Bearer "+token)
	return s.serve(r).status == http.StatusOK
}

// kindRow says how a kind of credential is issued, and what a quarantine of its issuer does without a confirmation.
type kindRow struct {
	letters string // of the matrix's columns; empty: it belongs to no user, so only a quarantine ends it with its issuer
	outcome string
	issue   func(n *tenant, by credential) (works func() bool)
}

func readsWith(issue func(*tenant, credential) credential) func(*tenant, credential) func() bool {
	return func(n *tenant, by credential) func() bool {
		c := issue(n, by)
		return func() bool { return n.reads(c, n.id) }
	}
}

func joinsAs(kind string, isUsed bool) func(*tenant, credential) func() bool {
	return func(n *tenant, by credential) func() bool {
		token := n.v1(by, "POST /v1/cluster/tokens", fmt.Sprintf(`{"kind":%q}`, kind)).text("token")
		if isUsed && !n.join(token) {
			n.t.Fatal("the token does not work")
		}
		return func() bool { return n.join(token) }
	}
}

var kindRows = map[string]kindRow{
	v1.KindAccessKey:      {"K", v1.OutcomeEnded, readsWith(func(n *tenant, by credential) credential { return n.keyFor(by.id, by) })},
	v1.KindServiceAccount: {"AO", v1.OutcomeEnded, readsWith((*tenant).serviceAccount)},
	v1.KindLink:           {"L", v1.OutcomeEnded, readsWith((*tenant).link)},
	v1.KindSession:        {"STFRX", v1.OutcomeEnded, readsWith(func(n *tenant, by credential) credential { return n.query(by, "GetSessionToken").credential() })},
	v1.KindJoinToken:      {"", v1.OutcomeEnded, joinsAs("node", false)},
	v1.KindNode:           {"", v1.OutcomeLeft, joinsAs("node", true)},
	v1.KindSidecar:        {"", v1.OutcomeLeft, joinsAs("sidecar", true)},
	v1.KindSCIMToken: {"", v1.OutcomeUnconfirmed, func(n *tenant, by credential) func() bool {
		token := n.v1(by, "POST /v1/scim/token", "").text("token")
		return func() bool { return n.acceptsSCIM(token) }
	}},
}

// firstAccount returns the operator's account, with a bucket.
func (s *site) firstAccount() *tenant {
	n := &tenant{site: s, id: s.node.View().Store().Account, admin: s.root}
	s.v1(s.root, "PUT /v1/buckets/bucket-"+string(n.id), fmt.Sprintf(`{"account":%q}`, n.id))
	return n
}

func TestQuarantineCoversEveryKind(t *testing.T) {
	t.Parallel()
	n := newSite(t).firstAccount()
	for i, kind := range quarantine.Kinds {
		t.Run(kind.Name, func(t *testing.T) {
			defer func(outer testing.TB) { n.t = outer }(n.t)
			n.t = t
			row, ok := kindRows[kind.Name]
			if !ok {
				t.Fatal("add the kind to kindRows")
			}
			leaked, other := n.createUser(fmt.Sprint("leaked", i), administrator), n.createUser(fmt.Sprint("other", i), administrator)
			works := row.issue(n, leaked)
			n.wantCounts(n.quarantine(n.admin, other.id, `{"other_users":true}`), "1 ended, 0 unconfirmed, 0 left")
			dry, real := n.quarantine(n.admin, leaked.id, `{"dry_run":true}`), n.quarantine(n.admin, leaked.id, `{}`)
			if !reflect.DeepEqual(dry, real) {
				t.Errorf("the dry run has %+v, and the quarantine %+v", dry, real)
			}
			at := slices.IndexFunc(real.Credentials, func(x v1.DerivedCredential) bool { return x.Kind == kind.Name && string(x.ID) != leaked.id })
			if at < 0 || real.Credentials[at].Outcome != row.outcome {
				t.Fatalf("want the outcome %s: %+v", row.outcome, real.Credentials)
			}
			if hasRemedy := strings.HasPrefix(real.Credentials[at].Remedy, "doorward cluster "); hasRemedy != (row.outcome == v1.OutcomeLeft) {
				t.Errorf("the remedy is %q", real.Credentials[at].Remedy)
			}
			if works() == (row.outcome == v1.OutcomeEnded) {
				t.Errorf("the outcome is %s, but the credential works: %v", row.outcome, works())
			}
			n.quarantine(n.admin, leaked.id, `{"other_users":true}`)
			if works() != (row.outcome == v1.OutcomeLeft) {
				t.Errorf("after the confirmation, the credential works: %v", works())
			}
		})
	}
}

func TestTheMatrixHasEveryKindOfAUser(t *testing.T) {
	var letters []byte
	for _, kind := range quarantine.Kinds {
		letters = append(letters, kindRows[kind.Name].letters...)
	}
	slices.Sort(letters)
	if columns := slices.Sorted(maps.Keys(issuers)); !slices.Equal(letters, columns) {
		t.Errorf("the kinds have the letters %s, and the matrix has %s", letters, columns)
	}
}

// Every record that holds a secret or its hash is a credential, unless this test says why it is none.
func TestEverySecretHasAKind(t *testing.T) {
	noCredential := map[string]string{
		"Authority": "only the cluster creates and uses its key",
		"Provider":  "the console presents the client secret to the provider; nobody authenticates with it here",
		"Group":     "only a user holds a SCIM token",
		"Store":     "only nodes use the gossip keys",
	}
	for slot := range reflect.TypeFor[iam.Change]().Fields() {
		var change iam.Change
		reflect.ValueOf(&change).Elem().FieldByIndex(slot.Index).Set(reflect.New(slot.Type.Elem()))
		isListed := slices.ContainsFunc(quarantine.Kinds, func(k quarantine.Kind) bool { return k.Table == change.Table() })
		if holdsBytes(slot.Type) != isListed && noCredential[slot.Name] == "" {
			t.Errorf("%s: quarantine.Kinds must list exactly the records that hold a secret", slot.Name)
		}
	}
}

func holdsBytes(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Slice:
		return t.Elem().Kind() == reflect.Uint8 || holdsBytes(t.Elem())
	case reflect.Pointer:
		return holdsBytes(t.Elem())
	case reflect.Struct:
		return slices.ContainsFunc(slices.Collect(t.Fields()), func(f reflect.StructField) bool { return holdsBytes(f.Type) })
	}
	return false
}

// Tokens from before the upgrade do not record their issuer.
func TestQuarantineSuspectsOlderTokens(t *testing.T) {
	t.Parallel()
	n := newSite(t).firstAccount()
	admin, intern := n.createUser("admin", administrator), n.createUser("intern", reader)
	scim := "doorward-scim-" + string(n.id) + "-old"
	n.v1(n.root, "POST /v1/scim/token", "")
	for _, cmd := range []iam.Command{
		iam.Provision{On: iam.Ref{Account: n.id, Kind: iam.KindUser, Name: entity.SCIMUser}, SCIM: &iam.SCIM{Token: hashOf(scim)}},
		iam.CreateEnrolment{Enrolment: iam.Enrolment{
			ID: "old", Kind: iam.MemberNode, Hash: hashOf("old"), By: iam.ARN(n.arn("user/" + admin.id)), Expires: iam.At(n.now().Add(time.Hour)),
		}},
	} {
		_, err := n.node.Propose(t.Context(), iam.Envelope{Command: cmd, Time: iam.At(n.now())})
		n.check(err)
	}
	result := n.quarantine(n.root, intern.id, `{"other_users":true}`)
	n.wantCounts(result, "1 ended, 0 unconfirmed, 0 left")
	if !n.acceptsSCIM(scim) || len(result.Notes) != 1 {
		t.Errorf("the SCIM token must work, with a note: %v", result.Notes)
	}
	n.wantCounts(n.quarantine(n.root, admin.id, `{}`), "2 ended, 1 unconfirmed, 0 left")
	n.quarantine(n.root, admin.id, `{"other_users":true}`)
	if n.acceptsSCIM(scim) || n.join("old") {
		t.Error("a token still works")
	}
}
