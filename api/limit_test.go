package api

import (
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/internal/lockout"
)

func TestAKeyIsLockedForWhoGuessesItsSecret(t *testing.T) {
	t.Parallel()
	w := newWorldAs(t, call.Config{Limits: call.Limits{Lockout: lockout.Config{Attempts: 3, Lock: time.Minute}}})
	alice := w.user("alice")
	guess := credentials{alice.id, "guess", ""}
	for range 2 {
		w.want(w.call(guess, "GetCallerIdentity"), 403, "SignatureDoesNotMatch")
	}
	w.must(alice, "GetCallerIdentity") // who knows it starts anew
	for range 3 {
		w.want(w.call(guess, "GetCallerIdentity"), 403, "SignatureDoesNotMatch")
	}
	w.want(w.call(guess, "GetCallerIdentity"), 403, "AccessDenied")
	w.want(w.call(alice, "GetCallerIdentity"), 403, "AccessDenied")
	w.want(w.json(alice, "GET", "/v1/service-accounts", ""), 403, "AccessDenied")
	w.must(w.root, "GetCallerIdentity") // another key from the same address
	w.pass(time.Minute)
	w.must(alice, "GetCallerIdentity")
	// Other mistakes are no guesses.
	for range 10 {
		w.want(w.call(alice, "DeleteUser", "UserName", "alice"), 403, "AccessDenied")
	}
	w.must(alice, "GetCallerIdentity")
}

func TestASourceThatAsksTooOftenIsToldToWait(t *testing.T) {
	t.Parallel()
	w := newWorldAs(t, call.Config{Limits: call.Limits{Requests: 1, Burst: 5}})
	for range 5 {
		w.must(w.root, "ListUsers")
	}
	w.want(w.call(w.root, "ListUsers"), 429, "Throttling")
	w.want(w.json(w.root, "GET", "/v1/settings", ""), 429, "Throttling")
	w.want(w.call(credentials{"AKIANOBODY", "x", ""}, "ListUsers"), 429, "Throttling")
	w.pass(time.Second)
	w.must(w.root, "ListUsers")
	w.want(w.call(w.root, "ListUsers"), 429, "Throttling")
}

func TestALimitNamesTheAddressOrTheNetwork(t *testing.T) {
	t.Parallel()
	for source, want := range map[string]string{"192.0.2.7": "from your address.", "2001:db8::1": "from your network."} {
		w := newWorldAs(t, call.Config{
			Limits:         call.Limits{Requests: 1, Burst: 4, Lockout: lockout.Config{Attempts: 1}},
			Directories:    inFirst(people{}),
			TrustedProxies: []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")},
		})
		w.sent = http.Header{"X-Forwarded-For": {source}}
		guess := credentials{w.root.id, "guess", ""}
		signIn := func() answer {
			return w.call(credentials{}, "AssumeRoleWithLDAPIdentity", "LDAPUsername", "ann", "LDAPPassword", "guess")
		}
		w.call(guess, "GetCallerIdentity")
		signIn()
		for cause, a := range map[string]answer{"wrong signature": w.call(guess, "GetCallerIdentity"), "wrong passwords": signIn()} {
			if !strings.Contains(a.message, cause) || !strings.Contains(a.message, want) {
				t.Errorf("%s gets %q, want %q and %q", source, a.message, cause, want)
			}
		}
		if a := signIn(); a.status != http.StatusTooManyRequests || !strings.Contains(a.message, want) {
			t.Errorf("%s gets %d %q, want 429 and %q", source, a.status, a.message, want)
		}
	}
}
