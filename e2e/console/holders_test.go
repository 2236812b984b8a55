package console

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// TestAccessIsCompleteBehindALargeGroup: a user with a grant of her own sorts behind more members than a page of the list has.
func TestAccessIsCompleteBehindALargeGroup(t *testing.T) {
	tier.Long(t, tier.Console)
	s := start(t)
	list := "name,groups,secret_key\nzoe,staff," + password + "\n"
	for i := range 2100 {
		list += fmt.Sprintf("user-%04d,staff,\n", i)
	}
	s.doorward(t, "import", "csv", s.file(t, list), "--yes")
	s.doorward(t, "group", "grant", "staff", "--bucket", "photos", "--access", "read")
	s.doorward(t, "user", "grant", "zoe", "--bucket", "photos", "--access", "write,delete")
	zoe := s
	zoe.AccessKeyID, zoe.SecretAccessKey = "zoe", password
	zoe.doorward(t, "service-account", "create")
	b := open(t, s.Endpoint+"/console/#/roles")
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.run(`await quiet()`)
	const tab = "#/buckets/photos/access"
	shown := func(want ...string) {
		t.Helper()
		text := b.run(`await patiently("text", () => top().innerText.includes(%s)); return top().innerText`, want[0]).(string)
		for _, one := range want {
			if part, not := strings.CutPrefix(one, "not: "); strings.Contains(text, part) == not {
				t.Fatalf("want %q on: %s", one, text)
			}
		}
	}

	b.visit(tab)
	shown("Export", "user-0003 and 2,097 more", "zoe", "Service account of zoe", "Also show users", "not: incomplete")
	if size := b.run(`return performance.getEntriesByType("resource").filter(({ name }) => name.includes("/v1/access?")).reduce((sum, r) => sum + r.decodedBodySize, 0)`); size.(float64) > 20_000 {
		t.Errorf("the tab reads %v bytes to show one group", size)
	}
	if lines := strings.Count(b.exported(), "\r\n"); lines != 2105 { // with titles, group, service account and root user
		t.Errorf("the file has %d lines", lines)
	}
	b.check("Also show users with access only through a group")
	shown("The list is incomplete", "user-0100", "staff", "zoe", "Service account of zoe", "not: user-0300")
	b.press("Show more")
	shown("user-0300", "The list is incomplete")
}

func TestAccessShowsSessionsOutsidersAndExcludedBuckets(t *testing.T) {
	tier.Long(t, tier.Console)
	s := start(t)
	s.doorward(t, "policy", "create", "most", s.file(t, `{"Version":"2012-10-17","Statement":
		{"Effect":"Allow","Action":"s3:*","NotResource":["arn:aws:s3:::payroll","arn:aws:s3:::payroll/*"]}}`))
	s.doorward(t, "user", "create", "zoe", "--policy", "most")
	const read = `"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::photos/*"`
	s.doorward(t, "bucket", "policy", "put", "photos", s.file(t, `{"Version":"2012-10-17","Statement":[
		{`+read+`,"Principal":{"AWS":"arn:aws:sts::000000000000:federated-user/lee"}},
		{`+read+`,"Principal":"*","Condition":{"StringEquals":{"aws:PrincipalTag/team":"red"}}}]}`))
	b := open(t, s.Endpoint+"/console/#/roles")
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	for page, texts := range map[string][]string{
		"#/buckets/photos/access": {"Any account", "federated-user/lee"},
		"#/users/zoe":             {"All other buckets", "payroll"},
	} {
		b.visit(page)
		for _, text := range texts {
			b.run(`await patiently("text", () => top().innerText.includes(%s))`, text)
		}
	}
}

func TestTheAccessTabListsAPastPeriod(t *testing.T) {
	tier.Long(t, tier.Console)
	s := start(t)
	s.doorward(t, "user", "create", "zoe", "--policy", "readonly")
	b := open(t, s.Endpoint+"/console/#/roles")
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.run(`await quiet()`)
	b.visit("#/buckets/photos/access")
	b.run(`await patiently("text", () => top().innerText.includes("Export"))`)
	s.doorward(t, "user", "delete", "zoe", "--cascade")
	enter := func(day, clock, want string) string {
		t.Helper()
		return b.run(`const first = document.querySelector("[aria-label='First day (UTC)']");
			first.value = %s;
			document.querySelector("[aria-label='Time of the first day (UTC)']").value = %s;
			first.dispatchEvent(new Event("change"));
			await patiently("text", () => top().innerText.includes(%s));
			return top().innerText`, day, clock, want).(string)
	}
	earliest := regexp.MustCompile(`answered is (\S+)T(\S+)Z`).FindStringSubmatch(enter("2020-03-01", "", "The earliest time"))
	if text := enter(earliest[1], earliest[2], "No list has members"); !strings.Contains(text, "zoe") || !strings.Contains(text, "readonly 1") {
		t.Errorf("the deleted user is missing: %s", text)
	}
	if file := b.exported(); !strings.Contains(file, `"user","zoe"`) || !strings.Contains(file, `"note",`) {
		t.Errorf("the export: %s", file)
	}
}
