package api

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
)

// countedAudit counts the records that are read.
type countedAudit struct {
	nodeapi.Auditor
	read int
}

func (c *countedAudit) Read(after uint64, limit int) ([]audit.Entry, error) {
	entries, err := c.Auditor.Read(after, limit)
	c.read += len(entries)
	return entries, err
}

// givers returns by whom each user has each policy, as a review of so many pages says.
func (w *world) givers(pages int) map[string]string {
	w.t.Helper()
	found, more := map[string]string{}, ""
	for page := 1; ; page++ {
		var answer struct {
			Access []struct{ Name, What, Since, By string }
			Marker string
		}
		if err := json.Unmarshal([]byte(w.json(w.root, "GET", "/v1/access-review?MaxItems=2"+more, "").body), &answer); err != nil {
			w.t.Fatal(err)
		}
		for _, a := range answer.Access {
			if (a.Since == "") != (a.By == "") {
				w.t.Errorf("%s has %s since %q by %q", a.Name, a.What, a.Since, a.By)
			}
			found[a.Name+" "+a.What] = a.By[strings.LastIndexByte(a.By, ':')+1:]
		}
		if answer.Marker == "" {
			if page < pages {
				w.t.Fatalf("%d pages", page)
			}
			return found
		}
		more = "&Marker=" + url.QueryEscape(answer.Marker)
	}
}

// TestAReviewReadsTheAuditLogOnce has many pages, and rows of which the log says nothing.
func TestAReviewReadsTheAuditLogOnce(t *testing.T) {
	t.Parallel()
	w, dir := audited(t)
	boss := w.user("boss", allow("*", "*"))
	w.must(w.root, "CreatePolicy", "PolicyName", "read", "PolicyDocument", allow("s3:GetObject", "*"))
	for n := range 20 {
		name := fmt.Sprint("user", n)
		w.must(w.root, "CreateUser", "UserName", name)
		w.must(boss, "AttachUserPolicy", "UserName", name, "PolicyArn", home+"policy/read")
	}
	records := len(w.recorded(dir))
	counted := &countedAudit{Auditor: w.server.node.Audit}
	w.server.node.Audit = counted

	if got := w.givers(10)["user7 read"]; got != "user/boss" {
		t.Errorf("user7 has the policy by %q", got)
	}
	if most := records + 2*20; counted.read > most { // and what the review itself adds
		t.Errorf("%d records of %d were read", counted.read, records)
	}
	w.must(boss, "DetachUserPolicy", "UserName", "user7", "PolicyArn", home+"policy/read")
	w.must(w.root, "AttachUserPolicy", "UserName", "USER7", "PolicyArn", home+"policy/read")
	if got := w.givers(10)["user7 read"]; got != "root" {
		t.Errorf("user7 has the policy again by %q", got)
	}
}

// TestAReviewTellsWhoGaveSomethingByMinIOsTools looks for it in the audit log.
func TestAReviewTellsWhoGaveSomethingByMinIOsTools(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	w, _ := audited(t)
	boss := w.user("boss", allow("*", "*"))
	w.user("alice")
	w.must(w.root, "AttachUserPolicy", "UserName", "alice", "PolicyArn", "arn:aws:iam::"+string(account)+":policy/readonly")
	w.must(w.root, "DetachUserPolicy", "UserName", "alice", "PolicyArn", "arn:aws:iam::"+string(account)+":policy/readonly")
	w.admins(boss, "POST", "idp/builtin/policy/attach", object{"policies": []string{"readonly"}, "user": "alice"})
	w.admins(boss, "PUT", "update-group-members", object{"group": "devs", "members": []string{"alice"}})
	w.admins(boss, "POST", "idp/builtin/policy/attach", object{"policies": []string{"readwrite"}, "group": "devs"})
	given := w.givers(1)
	for _, row := range []string{"alice readonly", "alice devs", "devs readwrite"} {
		if given[row] != "user/boss" {
			t.Errorf("%s is given by %q in %v", row, given[row], given)
		}
	}
}

// TestGrantorsLastAsLongAsTheirGrants reads no audit record, so the length of the audit log cannot matter.
func TestGrantorsLastAsLongAsTheirGrants(t *testing.T) {
	t.Parallel()
	w, _ := audited(t)
	counted := &countedAudit{Auditor: w.server.node.Audit}
	w.server.node.Audit = counted
	expect := func(step string, want map[string]string) {
		t.Helper()
		if got := w.givers(1); !maps.Equal(got, want) {
			t.Errorf("%s: granted by %v, want %v", step, got, want)
		}
		if n := w.store.View().Len(iam.TableGrantors); n != len(want) || counted.read > 0 {
			t.Errorf("%s: %d records for %d grants, and %d audit records were read", step, n, len(want), counted.read)
		}
	}
	w.must(w.root, "CreateUser", "UserName", "ann")
	w.must(w.root, "CreateGroup", "GroupName", "devs")
	w.must(w.root, "CreateRole", "RoleName", "job", "AssumeRolePolicyDocument", trustRoot)
	w.must(w.root, "CreatePolicy", "PolicyName", "read", "PolicyDocument", allow("s3:GetObject", "*"))
	boss := w.user("boss", allow("*", "*"))
	want := w.givers(1)
	w.must(boss, "AttachUserPolicy", "UserName", "ann", "PolicyArn", home+"policy/read")
	w.must(boss, "AddUserToGroup", "UserName", "ann", "GroupName", "devs")
	w.must(boss, "PutGroupPolicy", "GroupName", "devs", "PolicyName", "own", "PolicyDocument", allow("s3:GetObject", "*"))
	w.must(boss, "AttachRolePolicy", "RoleName", "job", "PolicyArn", home+"policy/read")
	for _, row := range []string{"ann read", "ann devs", "devs own", "job read"} {
		want[row] = "user/boss"
	}
	expect("new grants", want)

	w.must(w.root, "AttachUserPolicy", "UserName", "ann", "PolicyArn", home+"policy/read")
	w.must(w.root, "UpdateUser", "UserName", "ann", "NewUserName", "anna")
	w.must(w.root, "UpdateGroup", "GroupName", "devs", "NewGroupName", "ops")
	maps.DeleteFunc(want, func(row, by string) bool { return by == "user/boss" && row != "job read" })
	want["anna read"], want["anna ops"], want["ops own"] = "user/boss", "user/boss", "user/boss"
	expect("renames and a repeated grant", want)

	w.must(w.root, "DetachRolePolicy", "RoleName", "job", "PolicyArn", home+"policy/read")
	w.must(w.root, "RemoveUserFromGroup", "UserName", "anna", "GroupName", "ops")
	w.must(w.root, "AddUserToGroup", "UserName", "anna", "GroupName", "ops")
	delete(want, "job read")
	want["anna ops"] = "root"
	expect("a revoked grant and a new one", want)
}
