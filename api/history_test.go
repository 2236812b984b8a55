package api

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
)

// tells holds that the history, as somebody asks for it, has a text.
func (w *world) tells(by credentials, query, want string) {
	w.t.Helper()
	if a := w.json(by, "GET", "/v1/history?"+query, ""); !strings.Contains(a.body, want) {
		w.t.Errorf("the history for %q lacks %s: %d %s", query, want, a.status, a.body)
	}
}

func (w *world) withAccount(name string) (root credentials) {
	made := w.mustJSON(w.root, "POST", "/v1/accounts", `{"name":"`+name+`"}`)
	return credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}
}

func TestTheHistoryHasAStatementInALine(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.user("alice", allow("s3:GetObject", "*"))
	w.tells(w.root, "about=user/alice", `"added":["{\"Effect\":\"Allow\",\"Action\":\"s3:GetObject\",\"Resource\":\"*\"}"]`)
	w.want(w.json(w.root, "GET", "/v1/history?about=alice", ""), 400, "ValidationError")
}

// unwrittenHistory lacks the newest change.
type unwrittenHistory struct{ *memory }

func (h unwrittenHistory) Reach() (behind, to iam.Index) { return 0, h.index - 1 }

func TestAListWarnsIfTheHistoryLacksChanges(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.must(w.root, "CreateGroup", "GroupName", "staff")
	if warnings := w.json(w.root, "GET", "/v1/history", "").header.Get("X-Doorward-Warnings"); warnings != "" {
		t.Errorf("a complete history has the warnings %s", warnings)
	}
	w.server.node.History = unwrittenHistory{w.store}
	a := w.json(w.root, "GET", "/v1/history", "")
	if warnings := a.header.Get("X-Doorward-Warnings"); a.status != 200 || !strings.Contains(warnings, "lacks the newest changes") {
		t.Errorf("status %d, warnings %q", a.status, warnings)
	}
}

func TestHistoryNeedsAuditLogPermission(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	observer := w.user("observer", allow("doorward:ReadAudit", "*"))
	w.must(w.root, "CreateGroup", "GroupName", "staff")
	w.tells(observer, "", "group/staff")
	w.want(w.undo(observer, w.newest()), 403, "AccessDenied")
}

func TestLimitsAreInTheHistoryOfWhoHasThem(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	physics, chemistry := w.withAccount("physics"), w.withAccount("chemistry")
	w.mustJSON(w.root, "PUT", "/v1/buckets/photos/limits", `{"storage_bytes":1000}`)
	w.tells(w.root, "about=bucket/photos", `"of":"bucket/photos","change":"changed","what":"limits"`)
	w.mustJSON(w.root, "PATCH", "/v1/accounts/physics", `{"limits":{"storage_bytes":7000}}`)
	ofAccount := w.newest()
	w.tells(w.root, "about=account/physics", "storage 7000")
	w.tells(physics, "", "storage 7000")

	w.must(physics, "CreateUser", "UserName", "Bob")
	w.mustJSON(physics, "PUT", "/v1/users/Bob/limits", `{"requests_per_second":5}`)
	ofUser := w.newest()
	w.tells(physics, "about=user/bob", `"of":"user/Bob","change":"changed","what":"limits"`)
	if text := w.json(chemistry, "GET", "/v1/history", "").body; strings.Contains(text, `"limits"`) {
		t.Errorf("another account sees %s", text)
	}
	w.want(w.undo(chemistry, ofUser), 404, "NoSuchEntity")
	w.want(w.undo(w.root, ofUser), 404, "NoSuchEntity") // who has to enter the account
	w.want(w.undo(physics, ofAccount), 404, "NoSuchEntity")
	w.mustUndo(physics, ofUser)
	if limits := w.mustJSON(physics, "GET", "/v1/users/Bob", "")["limits"]; limits != nil {
		t.Errorf("Bob has the limits %v", limits)
	}
	w.mustUndo(w.root, ofAccount)
}

func TestUndoCannotLiftALimit(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.withAccount("physics")
	clerk := w.user("clerk", allow("doorward:ReadAudit doorward:ReadAccountAudit doorward:SetLimits", "*"))
	w.must(w.root, "PutUserPolicy", "UserName", "clerk", "PolicyName", "own", "PolicyDocument", deny("doorward:SetLimits", "arn:aws:iam::000000000000:user/clerk"))
	w.must(w.root, "PutUserPolicy", "UserName", "clerk", "PolicyName", "bucket", "PolicyDocument", deny("doorward:SetLimits", "arn:aws:s3:::salaries"))
	for _, row := range []struct {
		method, path, body string
		status             int
	}{
		{"PUT", "/v1/users/clerk/limits", `{"requests_per_second":5}`, 403},
		{"PUT", "/v1/buckets/salaries/limits", `{"storage_bytes":1000}`, 403},
		{"PATCH", "/v1/accounts/physics", `{"limits":{"storage_bytes":7000}}`, 403},
		{"PUT", "/v1/buckets/photos/limits", `{"storage_bytes":1000}`, 200},
	} {
		w.mustJSON(w.root, row.method, row.path, row.body)
		set := w.newest()
		if undone, byHand := w.undo(clerk, set), w.json(clerk, row.method, row.path, row.body); undone.status != row.status || byHand.status != row.status {
			t.Errorf("%s: taken back with status %d, set by hand with %d, want %d: %s", row.path, undone.status, byHand.status, row.status, undone.body)
		}
	}
}

func TestALimitIsTakenBackBesideALaterOne(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.user("bob")
	set := func(limits string) { w.mustJSON(w.root, "PUT", "/v1/users/bob/limits", limits) }
	set(`{"requests_per_second":5}`)
	set(`{"requests_per_second":7}`)
	raised := w.newest()
	set(`{"requests_per_second":7,"upload_bytes_per_second":100000}`)
	w.mustUndo(w.root, raised)
	bob, _ := w.store.View().User(account, "bob")
	if got, _ := w.store.View().Limits(bob.LimitsName()); got != (iam.Limits{Requests: 5, Upload: 100000}) {
		t.Errorf("bob has the limits %v", got)
	}
}

func TestATenantTakesBackWhatRemovedTheLastLimits(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	physics := w.withAccount("physics")
	w.must(physics, "CreateUser", "UserName", "alice")
	w.mustJSON(physics, "PUT", "/v1/users/alice/limits", `{"requests_per_second":5}`)
	w.mustJSON(physics, "DELETE", "/v1/users/alice?cascade=true", "")
	w.mustUndo(physics, w.newest())
	if w.mustJSON(physics, "GET", "/v1/users/alice", "")["limits"] == nil || !w.store.View().Has(iam.FlagLimits) {
		t.Error("alice is back without her limits")
	}
}

func TestReleasedSidecarsKeepLookingForLimits(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.mustJSON(w.root, "PUT", "/v1/buckets/bbb/limits", `{"requests_per_second":5}`)
	w.mustJSON(w.root, "PUT", "/v1/buckets/bbb/limits", `{}`)
	removed := w.newest()
	w.mustJSON(w.root, "PUT", "/v1/buckets/aaa/limits", `{"requests_per_second":5}`)
	w.mustUndo(w.root, removed, w.newest())
	v := w.store.View()
	if _, limited := v.Limits(iam.LimitsOfBucket("bbb")); !limited || v.Len(iam.TableLimits) != 1 || !v.Has(iam.FlagLimits) {
		t.Errorf("bbb is limited: %v; there are %d limits; the flag is there: %v", limited, v.Len(iam.TableLimits), v.Has(iam.FlagLimits))
	}
}

func TestAConflictNamesWhoseLimitItIs(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.user("bob")
	w.mustJSON(w.root, "PUT", "/v1/users/bob/limits", `{"requests_per_second":5}`)
	set := w.newest()
	w.mustJSON(w.root, "PUT", "/v1/users/bob/limits", `{"requests_per_second":7}`)
	if a := w.undo(w.root, set); !strings.Contains(a.body, "A limit of user/bob was changed later") {
		t.Errorf("%d %s", a.status, a.body)
	}
}

func TestOnlyTheOperatorTakesBackWhatLimitsAnAccount(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	physics := w.withAccount("physics")
	clerk := w.user("clerk", allow("doorward:ReadAudit doorward:ReadAccountAudit", "*"))
	w.mustJSON(w.root, "PATCH", "/v1/accounts/physics", `{"quotas":{"users":1}}`)
	w.want(w.undo(physics, w.newest()), 404, "NoSuchEntity")
	w.mustJSON(w.root, "PATCH", "/v1/accounts/physics", `{"status":"Inactive"}`)
	disabled := w.newest()
	w.want(w.undo(clerk, disabled), 403, "AccessDenied")
	w.mustUndo(w.root, disabled)
	w.must(physics, "ListUsers")
}
