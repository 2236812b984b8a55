package console

import (
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

func TestAnAccessAuditorAsksEachQuestionAndReadsNoObject(t *testing.T) {
	tier.CI(t)
	s := startBuiltIn(t)
	s.doorward(t, "activity", "enable")
	physics := s.tenant(t, "physics")
	physics.object(t, "PUT", "data", "", "")
	physics.send(t, "PUT", "data", "?policy", `{"Statement":[{"Sid":"Kept","Effect":"Deny","Principal":"*","Action":"s3:DeleteObject","Resource":"arn:aws:s3:::data/*"}]}`)
	for name, policy := range map[string]string{"audrey": "access-auditor", "walter": "readwrite"} {
		physics.doorward(t, "user", "create", name, "--secret-key-file", s.file(t, password), "--policy", policy)
	}
	audrey := physics.asUser("audrey")
	waitForLog(t, physics, physics.asUser("walter"))

	for command, want := range map[string]string{
		"access s3://data":                     "walter",
		"activity s3://data/ransom.txt":        "walter",
		"bucket policy get data":               "Kept",
		"policy unused":                        "readwrite",
		"policy suggest --user walter":         "s3:PutObject",
		"review":                               "walter",
		"audit tail --since 1d --show changes": "walter",
	} {
		audrey.has(t, want, strings.Fields(command)...)
	}
	for _, row := range []struct {
		method, key, query string
		want               int
	}{
		{"GET", "data", "?policy", http.StatusOK},
		{"GET", "data/ransom.txt", "", http.StatusForbidden},
		{"HEAD", "data/ransom.txt", "", http.StatusForbidden},
		{"GET", "data/ransom.txt", "?tagging", http.StatusForbidden},
		{"GET", "data", "?list-type=2", http.StatusForbidden},
		{"GET", "data", "?versions", http.StatusForbidden},
		{"PUT", "data/new.txt", "", http.StatusForbidden},
		{"DELETE", "data", "?policy", http.StatusForbidden},
	} {
		if response, body := audrey.send(t, row.method, row.key, row.query, ""); response.StatusCode != row.want {
			t.Errorf("%s %s%s: %d %s, want %d", row.method, row.key, row.query, response.StatusCode, body, row.want)
		}
	}
	if out, err := audrey.try("user", "attach", "audrey", "readonly"); err == nil || !strings.Contains(out, "AccessDenied") {
		t.Errorf("the auditor attaches a policy: %s", out)
	}

	b := open(t, s.Endpoint)
	b.signIn(audrey.AccessKeyID, audrey.SecretAccessKey)
	b.press("Buckets")
	b.press("data")
	b.see("not allowed")
	if text := b.run(`await quiet(); return document.querySelector("main").innerText`).(string); strings.Contains(text, "ransom.txt") {
		t.Errorf("the auditor lists files: %s", text)
	}
	b.visit("#/buckets/data/access")
	b.see("walter")
	b.visit("#/buckets/data/requests")
	b.see("walter")
	b.see("ransom.txt")
	b.visit("#/unused")
	b.see("readwrite (built in)")
}
