package config

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// keyFixture is a backend_key_file with a clock that the test owns.
type keyFixture struct {
	*BackendKey
	t     *testing.T
	dir   string
	clock time.Time
}

func newKeyFixture(t *testing.T, backend string) *keyFixture {
	f := &keyFixture{t: t, dir: t.TempDir(), clock: time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)}
	u, _ := url.Parse(backend)
	f.BackendKey = NewBackendKey(filepath.Join(f.dir, "key"), u, "eu-west-1")
	f.now = func() time.Time { return f.clock }
	return f
}

func (f *keyFixture) write(name, text string) string {
	f.t.Helper()
	path := filepath.Join(f.dir, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		f.t.Fatal(err)
	}
	return path
}

// expect advances the clock, and requires the access key ID or a part of the error.
func (f *keyFixture) expect(after time.Duration, rejected bool, want string) {
	f.t.Helper()
	f.clock = f.clock.Add(after)
	key, _, err := f.Get(f.t.Context(), rejected)
	if err == nil && string(key.AccessKeyID) != want || err != nil && !strings.Contains(err.Error(), want) {
		f.t.Errorf("got %q, %v; want %q", key.AccessKeyID, err, want)
	}
}

func TestTheKeyFileIsRereadWhenItChanges(t *testing.T) {
	f := newKeyFixture(t, "http://127.0.0.1:9000")
	f.write("key", "FIRST:secret\n")
	f.expect(0, false, "FIRST")
	f.write("key", "")
	f.expect(0, false, "contains no access key")
	f.write("key", "# rotated daily\n[default]\naws_access_key_id = SECOND\naws_secret_access_key = secret\naws_session_token = token\n")
	f.expect(0, false, "SECOND")
	if f.key.Token != "token" {
		t.Errorf("the session token is %q", f.key.Token)
	}
}

func TestACredentialProcessRunsAgainBeforeItsSessionExpires(t *testing.T) {
	f := newKeyFixture(t, "http://127.0.0.1:9000")
	output := func(id, expiration string) string {
		return f.write("output", fmt.Sprintf(`{"Version":1,"AccessKeyId":%q,"SecretAccessKey":"s","SessionToken":"t","Expiration":%q}`, id, expiration))
	}
	f.write("key", "[default]\ncredential_process = cat '"+output("FIRST", "2030-01-01T01:00:00Z")+"'\n")
	f.expect(0, false, "FIRST")
	output("SECOND", "2030-01-01T09:00:00+01:00")
	f.expect(29*time.Minute, false, "FIRST")
	f.expect(time.Minute, false, "SECOND")
	output("THIRD", "tomorrow")
	f.expect(time.Second, true, "SECOND") // a rejection does not start a process for each request
	f.expect(fetchInterval, true, "RFC 3339")
	output("THIRD", "2030-01-01T00:10:00Z")
	f.expect(fetchInterval, false, "expired at 2030-01-01T00:10:00Z")
	output("THIRD", "")
	f.expect(fetchInterval, false, "THIRD")
}

func TestAWebIdentityTokenIsExchangedAndReread(t *testing.T) {
	sts := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		token := r.PostFormValue("WebIdentityToken")
		if token == "expired.jwt" || r.PostFormValue("Action") != "AssumeRoleWithWebIdentity" || r.PostFormValue("RoleArn") != "arn:aws:iam::1:role/r" {
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprintf(w, "<ErrorResponse><Error><Code>ExpiredTokenException</Code><Message>%s is too old</Message></Error></ErrorResponse>", token)
			return
		}
		fmt.Fprintf(w, `<R><Result><Credentials><AccessKeyId>%s</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>
<Expiration>2030-01-01T01:00:00.000Z</Expiration></Credentials></Result></R>`, strings.ToUpper(token))
	}))
	defer sts.Close()
	for backend, endpoint := range map[string]string{sts.URL: "", "http://127.0.0.1:1": "endpoint_url = " + sts.URL} {
		f := newKeyFixture(t, backend)
		f.write("key", "[default]\nrole_arn = arn:aws:iam::1:role/r\nweb_identity_token_file = "+f.write("token", "first\n")+"\n"+endpoint)
		f.expect(0, false, "FIRST")
		f.write("token", "expired.jwt")
		f.expect(30*time.Minute, false, "ExpiredTokenException: TOKEN is too old")
		f.write("token", "second")
		f.expect(fetchInterval, false, "SECOND")
	}
	for backend, want := range map[string]string{
		"https://s3.eu-west-1.amazonaws.com":       "https://sts.eu-west-1.amazonaws.com",
		"https://s3.eu-west-1.amazonaws.eu":        "https://sts.eu-west-1.amazonaws.eu",
		"https://s3-x.eu-west-1.elb.amazonaws.com": "https://s3-x.eu-west-1.elb.amazonaws.com",
	} {
		if got := newKeyFixture(t, backend).sts; got != want {
			t.Errorf("STS for %s is at %s", backend, got)
		}
	}
}

func TestOnlyTheConfiguredSourceIsUsed(t *testing.T) {
	f := newKeyFixture(t, "http://127.0.0.1:1")
	t.Setenv("AWS_ACCESS_KEY_ID", "ENVIRONMENT")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	t.Setenv("AWS_PROFILE", "other")
	const other = "[other]\naws_access_key_id = OTHER\naws_secret_access_key = secret\n"
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", f.write("credentials", strings.Replace(other, "other", "default", 1)))
	for profile, want := range map[string]string{
		"":                           "exactly one of",
		"credential_process = false": "exit status 1",
		"web_identity_token_file = " + filepath.Join(f.dir, "missing"):                 "read the web identity token",
		"credential_process = false\naws_access_key_id = A\naws_secret_access_key = s": "exactly one of",
	} {
		f.write("key", other+"[default]\n"+profile+"\n")
		f.expect(0, false, want)
	}
}

func TestStoreTakesOneURLOrSeveral(t *testing.T) {
	f := newKeyFixture(t, "http://127.0.0.1:1")
	for setting, want := range map[string]string{
		`""`: "[]", "": "[]", "https://a:8470": "[https://a:8470]", "https://a:8470, https://b:8470": "[https://a:8470 https://b:8470]",
		"https://a:8470,http://b:8470": "mixes http and https", "a:8470": "want the URL",
	} {
		loaded, err := LoadGateway(f.write("gateway.yaml", "store: "+setting+"\n"), func(string) string { return "" }, nil)
		var urls []*url.URL
		if err == nil {
			urls, err = loaded.StoreURLs()
		}
		if err == nil && fmt.Sprint(urls) != want || err != nil && (want[0] == '[' || !strings.Contains(err.Error(), want)) {
			t.Errorf("store: %s: got %v, %v; want %s", setting, urls, err, want)
		}
	}
}

func TestTheServerDecidesWhereALineWithSeveralColonsIsSplit(t *testing.T) {
	for _, known := range []string{"account", "account:user"} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if !strings.Contains(r.Header.Get("Authorization"), "Credential="+known+"/") {
				w.WriteHeader(http.StatusForbidden)
			}
		}))
		defer server.Close()
		f := newKeyFixture(t, server.URL)
		f.write("key", "account:user:secret\n")
		f.expect(0, false, known)
	}
}

func TestTheKeyFileCanHoldOnlyTheSecret(t *testing.T) {
	f := newKeyFixture(t, "http://127.0.0.1:1")
	f.AccessKey = "account:user"
	f.write("key", "a:secret\n")
	if key, _, err := f.Get(t.Context(), false); err != nil || key.AccessKeyID != "account:user" || key.Secret != "a:secret" {
		t.Errorf("%q, %v", key.AccessKeyID, err)
	}
	f.write("key", "account:user:secret\n")
	f.expect(0, false, "must hold only the secret key")
}
