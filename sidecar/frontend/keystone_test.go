package frontend

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// claimed is the question that a server asks Keystone about a request signed at that time.
func claimed(t *testing.T, id, secret string, alphabet *base64.Encoding, at time.Time) string {
	t.Helper()
	const form = "20060102T150405Z"
	scope := sigv4.Scope{Date: at.UTC().Format(form[:8]), Region: "us-east-1", Service: sigv4.S3}
	text := fmt.Sprintf("AWS4-HMAC-SHA256\n%s\n%s\n%s", at.UTC().Format(form), scope, strings.Repeat("0f", 32))
	key := sigv4.DeriveDayKey(secret, scope)
	mac := hmac.New(sha256.New, key[:])
	mac.Write([]byte(text))
	question, err := json.Marshal(map[string]any{"credentials": map[string]string{
		"access": id, "token": alphabet.EncodeToString([]byte(text)), "signature": hex.EncodeToString(mac.Sum(nil)),
	}})
	if err != nil {
		t.Fatal(err)
	}
	return string(question)
}

func TestKeystoneTellsWhoSigned(t *testing.T) {
	a, store := newAuthorizer(t)
	h := New(Config{Proxy: &Nginx}, a)
	alice, _ := store.View().User(iam.FirstAccount, "alice")
	store.Secret("ASIASESSION", "secret-session")
	store.Secret("AKIADISABLED", "secret")
	now := time.Now()
	index := store.Write(
		iam.Change{AccessKey: &iam.AccessKey{ID: "AKIADISABLED", Owner: alice.Ref(), Status: iam.Inactive}},
		iam.Change{Session: &iam.Session{Key: "ASIASESSION", Kind: iam.SessionSelf, Parent: alice.Ref(), ParentID: alice.ID, Issued: iam.At(now), Expires: iam.At(now.Add(time.Hour))}},
	)
	if err := a.Wait(t.Context(), index); err != nil {
		t.Fatal(err)
	}
	ask := func(path, body string) *httptest.ResponseRecorder {
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest(http.MethodPost, path, strings.NewReader(body)))
		return w
	}
	for _, row := range []struct {
		name, body string
		want       int
	}{
		{"radosgw", claimed(t, "alice", "secret-alice", base64.StdEncoding, now), 200},
		{"Swift", claimed(t, "alice", "secret-alice", base64.URLEncoding, now), 200},
		{"a presigned URL of yesterday", claimed(t, "alice", "secret-alice", base64.StdEncoding, now.Add(-24*time.Hour)), 200},
		{"a session, whose token servers do not send", claimed(t, "ASIASESSION", "secret-session", base64.StdEncoding, now), 200},
		{"a wrong signature", claimed(t, "alice", "wrong", base64.StdEncoding, now), 401},
		{"a disabled key", claimed(t, "AKIADISABLED", "secret", base64.StdEncoding, now), 401},
		{"a key that another system has", claimed(t, "OLDUSER", "secret", base64.StdEncoding, now), 404},
		{"no base64", `{"credentials":{"access":"alice","token":"%"}}`, 400},
		{"no JSON", `credentials`, 400},
		{"nothing signed", `{"credentials":{"access":"alice"}}`, 401},
	} {
		w := ask("/v3/s3tokens", row.body)
		if w.Code != row.want || strings.Contains(w.Body.String(), "secret") || (w.Code == 200) != strings.Contains(w.Body.String(), `"user":{"id":"alice","name":"alice","domain":{"id":"default","name":"Default"}}`) {
			t.Errorf("%s: %d %s, want %d", row.name, w.Code, w.Body, row.want)
		}
	}
	if w := ask("/v3/auth/tokens", `{"auth":{}}`); w.Code != 201 || w.Header().Get("X-Subject-Token") == "" {
		t.Errorf("a token for the server: %d %s", w.Code, w.Body)
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/v3/users/alice/credentials/OS-EC2/alice", nil))
	if w.Code != 404 {
		t.Errorf("the secret: %d %s", w.Code, w.Body)
	}
	store.Stop()
	if w := ask("/v3/s3tokens", claimed(t, "NEWUSER", "secret", base64.StdEncoding, now)); w.Code != 503 {
		t.Errorf("a key that may be new, with the store away: %d %s", w.Code, w.Body)
	}
}

// TestKeystoneGivesServersTokensThatNobodyGuesses: radosgw lets in whoever sends it one as X-Auth-Token, as the user of
// the token, if the request is for its Swift API.
func TestKeystoneGivesServersTokensThatNobodyGuesses(t *testing.T) {
	a, _ := newAuthorizer(t)
	h, given := New(Config{Proxy: &Nginx}, a), map[string]bool{}
	for range 3 {
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest(http.MethodPost, "/v3/auth/tokens", strings.NewReader(`{"auth":{}}`)))
		token := w.Header().Get("X-Subject-Token")
		if len(token) < 26 || given[token] {
			t.Errorf("the token %q, after %v", token, given)
		}
		given[token] = true
	}
}

// TestKeystoneLocksWhoGuesses, also if the host asks at a unix socket, which has no address.
func TestKeystoneLocksWhoGuesses(t *testing.T) {
	a, _ := newAuthorizer(t)
	h := New(Config{Proxy: &Nginx}, a)
	for _, from := range []string{"127.0.0.1:4321", "@"} {
		ask := func(id, secret string) int {
			w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/v3/s3tokens", strings.NewReader(claimed(t, id, secret, base64.StdEncoding, time.Now())))
			r.RemoteAddr = from
			h.ServeHTTP(w, r)
			return w.Code
		}
		if got := ask("alice", "secret-alice"); got != 200 {
			t.Fatalf("%s: before a guess: %d", from, got)
		}
		for range 12 {
			if got := ask("alice", "guess"); got != 401 {
				t.Errorf("%s: a guess: %d", from, got)
			}
		}
		if got := ask("alice", "secret-alice"); got != 401 {
			t.Errorf("%s: the secret after twelve guesses: %d, want the key locked", from, got)
		}
	}
}

func TestKeystoneReadsBothAlphabets(t *testing.T) {
	for _, token := range []string{"+/+/", "-_-_"} {
		claim, err := readClaim(strings.NewReader(`{"credentials":{"token":"` + token + `"}}`))
		if err != nil || claim.StringToSign != "\xfb\xff\xbf" {
			t.Errorf("%s: %+v, %v", token, claim, err)
		}
	}
}

func FuzzKeystoneQuestion(f *testing.F) {
	f.Add(`{"credentials":{"access":"alice","token":"QVdTNA==","signature":"00"}}`)
	f.Fuzz(func(t *testing.T, body string) {
		claim, err := readClaim(strings.NewReader(body))
		if (claim == nil) == (err == nil) {
			t.Errorf("%q: %v, %v", body, claim, err)
		}
	})
}
