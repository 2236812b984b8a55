package console

import (
	"fmt"
	"strings"
	"testing"
)

// TestAccessIsCompleteBehindALargeGroup: a user with a grant of her own sorts behind more members than a page of the list has.
func TestAccessIsCompleteBehindALargeGroup(t *testing.T) {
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
	shown("Export", "user-0003 and 2,097 more", "zoe", "Service account of zoe", "Also show 2,100 users", "not: incomplete")
	if lines := strings.Count(b.exported(), "\r\n"); lines != 2105 { // with titles, group, service account and root user
		t.Errorf("the file has %d lines", lines)
	}
	b.check("Also show 2,100 users with access only through a group")
	shown("1,000 of 2,104 are shown", "zoe", "Service account of zoe", "not: user-1500")
	b.press("Show more")
	shown("user-1500")

	// Until all is read, the page says so, and offers neither totals nor a file.
	partial := []string{"The list is incomplete", "staff", "user-0003, …", "not: Also show", "not: Export"}
	b.visit("#/roles")
	b.intercept("/v1/access")
	b.run(`location.hash = %s`, tab)
	shown(partial...)
	b.run(`window.release(true)`)
	shown(append([]string{"The server is not responding"}, partial...)...)

	// Nothing more is read for a page that was left.
	b.visit("#/roles")
	b.intercept("/v1/access")
	b.run(`location.hash = %s; await patiently("request", () => window.held); await visit("#/roles")`, tab)
	if pages := b.run(`performance.clearResourceTimings(); window.release();
		await patiently("answer", () => performance.getEntriesByType("resource").some(({ name }) => name.includes("/v1/access?")));
		await new Promise((resolve) => setTimeout(resolve, 200)); return window.held`); pages != 1.0 {
		t.Errorf("%v further pages are read", pages)
	}
}
