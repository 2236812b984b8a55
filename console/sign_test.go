package console

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// signed is a request that sign.js is to sign, as api.js gives it, and the header fields
// that it has made.
type signed struct {
	Service string            `json:"service"`
	Method  string            `json:"method"`
	Host    string            `json:"host"`
	Path    string            `json:"path"`
	Query   string            `json:"query"`
	Body    string            `json:"body"`
	Token   string            `json:"token"`
	Account string            `json:"account"`
	Header  map[string]string `json:"header"`
}

const secret = "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY"

var noon = time.Date(2026, 11, 24, 12, 0, 0, 0, time.UTC)

// inBrowser signs requests with sign.js, which Node runs as a browser does.
func inBrowser(t *testing.T, requests []signed) []signed {
	t.Helper()
	given, err := json.Marshal(requests)
	if err != nil {
		t.Fatal(err)
	}
	out := inNode(t, "sign.js", `
		const requests = `+string(given)+`;
		for (const r of requests) {
			if (r.query) r.query = encode(JSON.parse(r.query));
			r.header = await sign(await credentials("alice", "`+secret+`", r.token).then((by) => ({ ...by, account: r.account })), r, new Date("`+noon.Format(time.RFC3339)+`"));
		}
		console.log(JSON.stringify(requests));`)
	var made []signed
	if err := json.Unmarshal(out, &made); err != nil || len(made) != len(requests) {
		t.Fatalf("%v: %s", err, out)
	}
	return made
}

// verify asks the verifier of the API.
func verify(s signed) error {
	r := httptest.NewRequest(s.Method, "http://"+s.Host+s.Path+"?"+s.Query, nil)
	for name, value := range s.Header {
		r.Header.Set(name, value)
	}
	request := sigv4.FromHTTP(r, nil)
	request.Body = sigv4.HashBody([]byte(s.Body))
	rules := sigv4.Rules{Services: []sigv4.Service{sigv4.Service(s.Service)}, Regions: []string{"us-east-1"}, SymmetricOnly: true}
	credential, err := rules.Parse(&request, iam.At(noon.Add(time.Minute)))
	if err != nil {
		return err
	}
	key := sigv4.DeriveSigningKey(secret, credential.Scope())
	_, err = credential.Verify(&key)
	return err
}

func TestTheAPIAcceptsWhatTheBrowserSigns(t *testing.T) {
	for _, s := range inBrowser(t, []signed{
		{Service: "iam", Method: http.MethodPost, Host: "localhost:8470", Path: "/", Body: "Action=ListUsers&Version=2010-05-08"},
		{Service: "sts", Method: http.MethodPost, Host: "store.example.com", Path: "/", Body: "Action=GetCallerIdentity", Token: "IQ//token+="},
		{Service: "iam", Method: http.MethodGet, Host: "[::1]:8470", Path: "/v1/sessions", Query: `{"user":"a+b=c,d@e!'()* ~é","MaxItems":10,"Marker":"","a-b":"2","a":"1"}`},
		{Service: "iam", Method: http.MethodPatch, Host: "localhost", Path: "/v1/users/a%2Bb%40c", Body: `{"status":"Äctive"}`},
		{Service: "iam", Method: http.MethodGet, Host: "localhost", Path: "/v1/users", Token: "IQ//token+=", Account: "111111111111"},
	}) {
		if err := verify(s); err != nil {
			t.Errorf("%s %s?%s: %v", s.Method, s.Path, s.Query, err)
		}
		s.Body += " "
		if verify(s) == nil {
			t.Errorf("%s %s: another body passes too", s.Method, s.Path)
		}
	}
}

func TestRequestsToS3AreSignedForItsRegion(t *testing.T) {
	out := inNode(t, "sign.js timeout.js s3.js", `
		const now = () => new Date(), who = { s3_url: "https://s3.example.org", session: await credentials("alice", "secret") };
		console.log(await address("photos", "a.jpg"));
		who.s3_region = "eu-central-1";
		console.log(await address("photos", "a.jpg"));
		globalThis.fetch = (url, { headers }) => { console.log(headers.authorization); process.exit(); };
		await s3("HEAD", "photos", "a.jpg");`)
	if got := regexp.MustCompile(`(us|eu)-\w+-1`).FindAllString(string(out), -1); strings.Join(got, " ") != "us-east-1 eu-central-1 eu-central-1" {
		t.Errorf("signed for %q: %s", got, out)
	}
}
