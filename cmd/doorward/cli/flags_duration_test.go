package cli

import (
	"testing"
	"time"
)

func TestDurationsAsPeopleWriteThem(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]time.Duration{
		"3600": time.Hour, "15m": 15 * time.Minute, "1d": 24 * time.Hour, "1d12h": 36 * time.Hour, "0": 0, "1h30m": 90 * time.Minute,
		"": -1, "d": -1, "1 d": -1, "-1d": -1, "1.5d": -1, "1w": -1, "99999999999": -1, "tomorrow": -1,
	} {
		got, err := parseLifetime(text)
		if (err != nil) != (want < 0) || err == nil && got != want {
			t.Errorf("%q: %v, %v; want %v", text, got, err, want)
		}
	}
}

func TestTimesToCome(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)
	for text, want := range map[string]string{
		"2027-12-18": "2027-12-18T00:00:00Z", "30d": "2026-12-31T12:00:00Z", "720h": "2026-12-31T12:00:00Z",
		"2027-01-31T12:00:00+02:00": "2027-01-31T10:00:00Z", "18.12.2027": "", "2027-13-01": "",
	} {
		if got, err := instant(text, now); got != want || (err != nil) != (want == "") {
			t.Errorf("%q: %q, %v; want %q", text, got, err, want)
		}
	}
}
