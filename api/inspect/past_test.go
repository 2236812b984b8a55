package inspect

import (
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/form"
)

func FuzzParsePeriod(f *testing.F) {
	f.Add("2026-03-01", "2026-03-31")
	f.Add("2026-03-14T10:00:00.5+02:00", "9999-12-31")
	f.Add("0000-01-01", "")
	f.Fuzz(func(t *testing.T, since, until string) {
		c := &call.Call{}
		c.Now, c.Form = 1_800_000_000_000, form.Values{"since": since, "until": until}
		if p, err := parsePeriod(c); err == nil && (p.since > p.last || p.last > p.until || p.until > c.Now) {
			t.Errorf("%+v", p)
		}
	})
}
