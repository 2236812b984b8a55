package api

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
)

// These are the laws of laws_test.go that are about two accounts: the operator's, and that of a tenant.

const tenantID iam.AccountID = ownAccount

// limiting are calls that leave somebody with less, in ways that an export has to keep.
var limiting = []func(e *escalation) []string{
	func(e *escalation) []string {
		kind := e.pick("kind", "User", "Role")
		return []string{"Put" + kind + "Policy", kind + "Name", e.user(), "PolicyName", "but", "PolicyDocument", deny("iam:*", home+"user/chief")}
	},
	func(e *escalation) []string {
		return []string{"PutUserPermissionsBoundary", "UserName", e.user(), "PermissionsBoundary", home + "policy/" + e.pick("policy", "readonly", "team/own")}
	},
}

// TestAnImportGivesNobodyMore exports what random calls have made of an account, and imports it into another one. There, nobody may
// do what their original may not, also after the first ends; and the originals gain nothing there that strangers have not.
func TestAnImportGivesNobodyMore(t *testing.T) {
	tier.CI(t)
	lawful(t, 20, func(rt *rapid.T) {
		e := newLaws(t, rt)
		defer e.http.Close()
		e.acts("root", e.root)
		e.more = slices.Concat(deeds, slices.Repeat(gifts, 4), slices.Repeat(limiting, 6), approvalPlays, historyPlays)
		e.calls(e.step)
		document, _, _ := strings.Cut(e.json(e.root, "GET", "/v1/export", "").body, `,"index":`)
		made := e.mustJSON(e.root, "POST", "/v1/accounts", fmt.Sprintf(`{"id":%q,"name":"other"}`, tenantID))
		owner := credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}
		if a := e.json(owner, "POST", "/v1/import", document+"}"); a.status != 200 {
			rt.Fatalf("the export cannot be imported: %s\nafter %s", a.message, strings.Join(e.asked, "\n"))
		}
		for range 2 {
			had := e.mayIn(account, tenantID)
			has := e.mayIn(tenantID, account)
			if len(has) == 0 && len(had) > 0 {
				rt.Fatal("nobody may do anything where the export was imported")
			}
			for _, right := range slices.Sorted(maps.Keys(has)) {
				if !had[right] {
					rt.Fatalf("only by the import: %s\nafter %s", right, strings.Join(e.asked, "\n"))
				}
			}
			e.pass(3 * time.Hour)
		}
	})
}

// mayIn tells what the users and roles of an account may do there, and which of its roles those of another account may assume, in
// words without the numbers of accounts.
func (e *escalation) mayIn(id, other iam.AccountID) map[string]bool {
	j, rights := e.judge(), map[string]bool{}
	for whose, of := range map[string]iam.AccountID{"its": id, "the other account's": other} {
		j.in = of
		for _, ref := range e.principals(of) {
			who, _ := authz.ResolveRef(j.view, ref)
			if who.Refused(iam.At(e.now())) != authz.NoFault {
				continue
			}
			note := func(action, on string, may bool) {
				if may {
					rights[fmt.Sprintf("%s %v %s may %s on %s", whose, ref.Kind, ref.Name, action, on)] = true
				}
			}
			for r := range j.view.Roles(id, "") {
				note("sts:AssumeRole", r.Name, j.may(who, "sts:AssumeRole", entity.TargetOf(entity.OfRole(r)), &authz.Policy{Document: r.Trust}))
			}
			for _, p := range probes {
				on := strings.Replace(p[1], home, "arn:aws:iam::"+string(id)+":", 1)
				if of == id && !strings.HasPrefix(p[1], tenants) && p[1] != enterable {
					note(p[0], p[1], j.may(who, p[0], call.Target{ARN: iam.ARN(on)}, nil))
				}
			}
		}
	}
	return rights
}

func (w *world) principals(id iam.AccountID) (all []iam.Ref) {
	for u := range w.store.View().Users(id, "") {
		all = append(all, u.Ref())
	}
	for r := range w.store.View().Roles(id, "") {
		all = append(all, r.Ref())
	}
	return all
}

// aboutTheTenant are calls by which people of the operator's account do something in the tenant's without entering it.
var aboutTheTenant = []func(e *escalation) []string{
	func(e *escalation) []string {
		return []string{"AssumeRole", "RoleArn", tenants + "role/guest", "RoleSessionName", "s1"}
	},
	func(e *escalation) []string {
		return []string{"PATCH", "/v1/accounts/other", fmt.Sprintf(`{"email":"it%d@example.org"}`, len(e.asked))}
	},
}

// TestAnAccountsLogHasWhatConcernedIt has the operator's administrator work in both accounts: what changes the tenant's is in its log,
// and what is about the operator's alone is not.
func TestAnAccountsLogHasWhatConcernedIt(t *testing.T) {
	tier.CI(t) // with -short, rapid draws too few cases
	concerned, apart := 0, 0
	lawful(t, 10, func(rt *rapid.T) {
		w, _ := audited(t)
		defer w.http.Close()
		w.repeatable()
		tia := w.tenant("tia", allow("*", "*"))
		w.must(tia, "CreateRole", "RoleName", "guest", "AssumeRolePolicyDocument", trustIn(home+"root"))
		w.must(tia, "PutRolePolicy", "RoleName", "guest", "PolicyName", "p", "PolicyDocument", allow("iam:Create* iam:Put* iam:Tag*", "*"))
		e := &escalation{world: w, T: rt, more: slices.Concat(deeds, slices.Repeat(aboutTheTenant, 10), approvalPlays, historyPlays), stays: true}
		e.acts("chief", w.user("chief", allow("*", "*")))
		e.calls(func() {
			had, logged := e.tenantsOwn(), e.countTenantsCalls()
			enters := rapid.Bool().Draw(rt, "enters")
			e.stays = !enters
			e.step()
			last := e.asked[len(e.asked)-1]
			e.sent = nil
			switch changed, more := e.tenantsOwn() != had, e.countTenantsCalls() > logged; {
			case changed && !more:
				rt.Fatalf("the tenant's log has nothing of the last call\nafter %s", strings.Join(e.asked, "\n"))
			case changed:
				concerned++
			case enters || !strings.HasPrefix(last, "chief: ") || strings.Contains(last, "other"): // it may have asked about the tenant
			case more:
				rt.Fatalf("the tenant's log has the last call\nafter %s", strings.Join(e.asked, "\n"))
			default:
				apart++
			}
		})
	})
	if concerned < 5 || apart < 5 {
		t.Errorf("%d calls were about the tenant, and %d were not", concerned, apart)
	}
}

// tenantsOwn is what the tenant's account is and has, with its sessions, as text.
func (w *world) tenantsOwn() string {
	v := w.store.View()
	record, _ := v.Account(tenantID)
	all := []any{record, w.account(tenantID)}
	for s := range v.Sessions("") {
		if s.Parent.Account == tenantID {
			all = append(all, s.Key)
		}
	}
	text, _ := json.Marshal(all)
	return string(text)
}

// countTenantsCalls counts the calls in the tenant's log, except those that read it. The operator reads the log in that account,
// because a call may have revoked the tenant's own keys.
func (w *world) countTenantsCalls() (calls int) {
	w.t.Helper()
	w.sent = http.Header{call.AccountHeader: {ownAccount}}
	a := w.json(w.root, "GET", "/v1/account/audit?MaxItems=1000", "")
	w.sent = nil
	var log v1.AccountAudit
	if err := json.Unmarshal([]byte(a.body), &log); err != nil || a.status != http.StatusOK || log.Marker != "" {
		w.t.Fatalf("the log is unreadable, or has a second page: %d %v", a.status, err)
	}
	for _, r := range log.Records {
		if r.Action != "GET /v1/account/audit" {
			calls++
		}
	}
	return calls
}
