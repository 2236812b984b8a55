package notify

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"
)

// scriptedChat answers with the responses of a script, such as "429 Retry-After 30", and then accepts notices.
type scriptedChat struct {
	mu       sync.Mutex
	script   []string
	accepted []Notice
}

func (c *scriptedChat) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.script) > 0 {
		var status int
		var field, value string
		if n, _ := fmt.Sscan(c.script[0], &status, &field, &value); n == 3 {
			w.Header().Set(field, value)
		}
		c.script = c.script[1:]
		w.WriteHeader(status)
		return
	}
	var n Notice
	if json.NewDecoder(r.Body).Decode(&n) == nil && r.Referer() == "" {
		c.accepted = append(c.accepted, n)
	}
}

// sendTo sends one notice, and returns what the chat accepted, the delays and the log.
func sendTo(t *testing.T, console string, script ...string) (accepted []Notice, delays []time.Duration, logged string) {
	t.Helper()
	chat := &scriptedChat{script: script}
	server := httptest.NewServer(chat)
	file := filepath.Join(t.TempDir(), "webhook")
	if err := os.WriteFile(file, []byte(server.URL+"/SECRET"), 0o600); err != nil {
		t.Fatal(err)
	}
	var log strings.Builder
	w := New(file, slog.New(slog.NewTextHandler(&log, nil)))
	w.Console = console
	w.after = func(d time.Duration) <-chan time.Time {
		delays = append(delays, d)
		return time.After(0)
	}
	w.send(t.Context(), Notice{Text: "zoe asks", Request: "r1"})
	server.Close()
	return chat.accepted, delays, log.String()
}

func TestANoticeIsDeliveredOrLoggedWithTheReason(t *testing.T) {
	repeat := func(response string, n int) []string { return strings.Split(strings.Repeat(response+";", n), ";")[:n] }
	for name, c := range map[string]struct {
		script         []string
		delays, reason string
	}{
		"301":                        {[]string{"301 Location /SECRET2"}, "[]", ""},
		"307 and 308":                {[]string{"307 Location /a", "308 Location /b"}, "[]", ""},
		"302 to a login page":        {[]string{"302 Location /login?next=SECRET"}, "[]", "returned 302: the redirect is not followed"},
		"301 without a target":       {[]string{"301"}, "[]", "returned 301"},
		"301 with an invalid target": {[]string{"301 Location http://[/SECRET"}, "[]", "invalid Location"},
		"a redirect loop":            {repeat("308 Location /SECRET", 20), "[]", "returned 308"},
		"Retry-After":                {[]string{"429 Retry-After 30", "503 Retry-After 1.5"}, "[30s 1.5s]", ""},
		"Retry-After many times":     {repeat("429 Retry-After 0", 5), "[1s 1s 1s 1s 1s]", ""},
		"Retry-After for too long":   {repeat("429 Retry-After 600", 2), "[10m0s]", "Retry-After of 10m0s, and a notification waits at most 15m0s"},
		"429 without Retry-After":    {[]string{"429", "429 Retry-After soon"}, "[1s 4s]", ""},
		"a lasting failure":          {repeat("404", 4), "[1s 4s 16s]", "returned 404"},
	} {
		accepted, delays, logged := sendTo(t, "", c.script...)
		if delivered := c.reason == ""; (len(accepted) == 1) != delivered || (logged == "") != delivered || !strings.Contains(logged, c.reason) {
			t.Errorf("%s: %d notices accepted, and logged %q", name, len(accepted), logged)
		}
		if fmt.Sprint(delays) != c.delays || strings.Contains(logged, "SECRET") {
			t.Errorf("%s: waited %v, and logged %q", name, delays, logged)
		}
	}
}

func TestRedirectsNeverDowngradeOrLeadToAnotherSitesHomePage(t *testing.T) {
	for redirect, want := range map[string]bool{
		"301 http://chat/a https://CHAT/a": true, "308 https://chat/a https://new/a": true,
		"301 https://chat/a https://www/": false, "307 https://chat/a http://chat/a": false, "308 http://chat/a ftp://chat/a": false,
	} {
		var status int
		var from, to string
		if _, err := fmt.Sscan(redirect, &status, &from, &to); err != nil {
			t.Fatal(err)
		}
		a, _ := url.Parse(from)
		b, _ := url.Parse(to)
		if isSafeRedirect(status, a, b) != want {
			t.Errorf("%s is followed: %t", redirect, !want)
		}
	}
}

func TestANoticeLinksToTheAccessRequest(t *testing.T) {
	const link = "https://iam.example.org/console/#/requests?id=r1"
	if got, _, _ := sendTo(t, "https://iam.example.org/console/"); len(got) != 1 || got[0].URL != link || got[0].Text != "zoe asks\n"+link {
		t.Errorf("%+v", got)
	}
}

func TestNoticesLeftAtShutdownAreLogged(t *testing.T) {
	var log strings.Builder
	w := New("none", slog.New(slog.NewTextHandler(&log, nil)))
	w.Notify(Notice{Request: "r1"})
	w.Notify(Notice{Request: "r2"})
	ctx, stop := context.WithCancel(t.Context())
	stop()
	if err := w.Run(ctx); err != nil || strings.Count(log.String(), "the node is stopping") != 2 {
		t.Errorf("%v, logged %q", err, &log)
	}
}

func TestRetryAfterMayBeADate(t *testing.T) {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	if delay, ok := parseRetryAfter("Thu, 01 Jan 2026 00:02:00 GMT", now); !ok || delay != 2*time.Minute {
		t.Errorf("%v, %t", delay, ok)
	}
}

func FuzzParseRetryAfter(f *testing.F) {
	for _, seed := range []string{"30", "-1", "NaN", "Inf", "1e300", "Thu, 01 Jan 1970 00:00:00 GMT"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, value string) {
		if delay, ok := parseRetryAfter(value, time.Unix(1e9, 0)); ok && (delay < time.Second || delay > 24*time.Hour) {
			t.Errorf("%q: %v", value, delay)
		}
	})
}
