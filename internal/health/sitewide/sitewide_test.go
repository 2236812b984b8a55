package sitewide

import (
	"strings"
	"testing"
)

func TestADifferenceIsAWarningOnlyIfRecordsAreLost(t *testing.T) {
	for name, row := range map[string]struct{ a, b, want string }{
		"equal values":            {"audit.reads=true", "audit.reads=true", ""},
		"a node does not forward": {"audit.forward.url=x", "audit.forward.url=", `warning: audit.forward.url is unset at b, and "x" at a`},
		"two S3 addresses":        {"s3_url=x", "s3_url=y", `note: s3_url is "x" at a, and "y" at b`},
		"an inherited retention":  {"access_log.keep_days=0", "access_log.keep_days=", `note: access_log.keep_days is unset at b, and "0" at a`},
		"two retentions":          {"access_log.keep_days=0", "access_log.keep_days=7", `warning: access_log.keep_days is "0" at a, and "7" at b`},
		"separate logs":           {"access_log.reads=x&backend_name=main", "access_log.reads=&backend_name=cold", ""},
		"an earlier release":      {"audit.reads=true", "", "b"},
	} {
		findings, lines := Compare([]Report{{"a", row.a}, {"b", row.b}})
		for _, f := range findings {
			lines = append(lines, string(f.Severity)+": "+f.Cause)
		}
		if got := strings.Join(lines, "\n"); got != row.want {
			t.Errorf("%s: got %q, want %q", name, got, row.want)
		}
	}
}

func FuzzCompare(f *testing.F) {
	f.Add("s3_url=%1b%0a", "s3_url=&%zz")
	f.Fuzz(func(t *testing.T, a, b string) {
		findings, _ := Compare([]Report{{"a", a}, {"b", b}})
		for _, f := range findings {
			if a == b || strings.ContainsAny(f.Cause, "\x1b\n") {
				t.Errorf("%q", f.Cause)
			}
		}
	})
}
