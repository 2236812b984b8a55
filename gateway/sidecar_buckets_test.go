package gateway

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/sidecar"
)

// A list of buckets has the same ones from a sidecar that answers it as one question and from an
// older one, also with ten times as many as a usual storage has.
func TestLongListsHaveTheSameBucketsFromEverySidecar(t *testing.T) {
	t.Parallel()
	who := user(t, "collector", `"Effect":"Allow","Action":"s3:ListAllMyBuckets","Resource":"*"},{"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::long-*7/*"`)
	settle(t)
	r := request(t, who, "GET", "http://s3.example", "/", sigv4.HexBody(nil), nil)
	seen := sigv4.FromHTTP(r, nil)
	claim, err := streaming.Parse(&seen, now())
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	var want []bool
	for n := range 2000 {
		names, want = append(names, fmt.Sprint("long-", n)), append(want, n%10 == 7)
	}
	q := sidecar.Attested{Claim: claim.Attest(0), Contexts: visibilityChecks}
	socket := overSocket(t).(Socket)
	for name, sees := range map[string]func() []bool{
		"inside": func() []bool { return worldOf(t).authorizer.SeesBuckets(t.Context(), &q, names, new(sidecar.Decision)) },
		"socket": func() []bool { return socket.SeesBuckets(t.Context(), &q, names, new(sidecar.Decision)) },
	} {
		if got := sees(); !slices.Equal(got, want) {
			t.Errorf("%s: %v", name, got)
		}
	}
}

// S3 lets a list name 1,000 keys of 1,024 bytes.
func TestTheLongestListOfDeletionsPassesASidecarElsewhere(t *testing.T) {
	t.Parallel()
	deleter := user(t, "deleter", `"Effect":"Allow","Action":"s3:DeleteObject","Resource":"*"`)
	settle(t)
	s := &server{answer: func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "<DeleteResult></DeleteResult>") }}
	at := front(t, s, func(c *Config) { c.Sidecar = overSocket(t) })
	body := "<Delete>" + strings.Repeat("<Object><Key>"+strings.Repeat("k", 1024)+"</Key></Object>", 1000) + "</Delete>"
	if status, text := send(t, request(t, deleter, "POST", at, "/bucket?delete", sigv4.HexBody([]byte(body)), strings.NewReader(body))); status != 200 || len(s.got) != 1 {
		t.Errorf("got %d %.300s", status, text)
	}
}
