package console

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/internal/tier"
)

func TestAnAccessAuditorAsksWhoCould(t *testing.T) {
	tier.CI(t)
	s := startBuiltIn(t)
	physics := s.tenant(t, "physics")
	physics.object(t, "PUT", "data", "", "")
	physics.doorward(t, "user", "create", "audrey", "--secret-key-file", s.file(t, password), "--policy", "access-auditor")
	physics.doorward(t, "user", "create", "zoe", "--policy", "readonly")
	then := time.Now().UTC().Format(time.RFC3339Nano)
	physics.doorward(t, "user", "create", "later")
	physics.doorward(t, "user", "delete", "zoe", "--cascade")
	audrey := physics.asUser("audrey")

	if out := audrey.doorward(t, "access", "s3://data"); strings.Contains(out, "zoe") {
		t.Errorf("the deleted user still has access: %s", out)
	}
	today := time.Now().UTC().Format(time.DateOnly)
	for _, flags := range []string{"--at " + then, "--since " + then + " --until " + today + " --output csv"} {
		if out := audrey.doorward(t, strings.Fields("access s3://data/patients/ "+flags)...); !regexp.MustCompile(`user[ ,]+zoe\b.*readonly`).MatchString(out) {
			t.Errorf("%s: the deleted user is missing: %s", flags, out)
		}
	}

	b := open(t, s.Endpoint)
	b.signIn(audrey.AccessKeyID, audrey.SecretAccessKey)
	b.press("Buckets")
	b.visit("#/buckets/data/access")
	b.run(`const day = await patiently("the first day", () => document.querySelector("[aria-label='First day (UTC)']"));
		[day.value, document.querySelector("[aria-label='Time of the first day (UTC)']").value] = %s.slice(0, -1).slice(0, 23).split("T");
		day.dispatchEvent(new Event("change"))`, then)
	b.see("zoe")
}
