package gateway

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
)

const fromLoopback = `,"Condition":{"IpAddress":{"aws:SourceIp":"127.0.0.0/8"}}`

func TestARequestMustAlsoBeAllowedForTheClientOfAnUntrustedProxy(t *testing.T) {
	t.Parallel()
	as := user(t, "half-outside", `"Effect":"Allow","Action":"s3:ListAllMyBuckets","Resource":"*"},`+
		`{"Effect":"Allow","Action":"s3:*","Resource":["arn:aws:s3:::open","arn:aws:s3:::office/open"]},{`+
		`"Effect":"Allow","Action":"s3:*","Resource":"arn:aws:s3:::office/remote","Condition":{"NotIpAddress":{"aws:SourceIp":"127.0.0.0/8"}}},{`+
		`"Effect":"Allow","Action":"s3:*","Resource":["arn:aws:s3:::office","arn:aws:s3:::office/pay"]`+fromLoopback)
	const deletion = `<Delete><Object><Key>pay</Key></Object><Object><Key>remote</Key></Object><Object><Key>open</Key></Object></Delete>`
	for kind, decider := range map[string]Sidecar{"embedded": Inside{worldOf(t).authorizer}, "socket": overSocket(t)} {
		behind := &server{answer: (&shelf{buckets: map[string]bool{"office": true, "open": true}}).answer}
		address := front(t, behind, func(c *Config) { c.Sidecar = decider })
		ask := func(client, method, target, body string) (int, string) {
			behind.got = nil
			return send(t, viaProxy(request(t, as, method, address, target, sigv4.HexBody([]byte(body)), strings.NewReader(body)), client, "http"))
		}
		for client, isInside := range map[string]bool{"127.0.0.9": true, "unknown": true, "203.0.113.9": false, "127.0.0.9, 203.0.113.9": false} {
			for key, want := range map[string]bool{"pay": isInside, "open": true, "remote": false} {
				if status, text := ask(client, "PUT", "/office/"+key, "x"); (status == 200) != want {
					t.Errorf("%s, %s uploads %s: %d %s", kind, client, key, status, text)
				}
				ask(client, "POST", "/office?delete", deletion)
				if got := behind.got[len(behind.got)-1]; strings.Contains(string(got.body), ">"+key+"<") != want {
					t.Errorf("%s, %s deletes %s: the server gets %s", kind, client, key, got.body)
				}
			}
		}
	}
}

func TestAClientWithoutTLSAtAnUntrustedProxyIsNotSecure(t *testing.T) {
	t.Parallel()
	as := user(t, "tls-only", everything+`,"Condition":{"Bool":{"aws:SecureTransport":"true"}}`)
	address := front(t, &server{}, trustLoopback)
	for schemes, want := range map[string]int{"https, https": 200, "http, https": 403} {
		if status, text := send(t, viaProxy(request(t, as, "GET", address, "/bucket/k", sigv4.UnsignedPayload, nil), "203.0.113.9, 10.0.0.1", schemes)); status != want {
			t.Errorf("%s: %d %s", schemes, status, text)
		}
	}
}

func TestAnOutsiderSeesNoBucketThatIsOnlyForTheOffice(t *testing.T) {
	t.Parallel()
	as := user(t, "outside-lister", `"Effect":"Allow","Action":["s3:ListAllMyBuckets","s3:ListBucket"],"Resource":"arn:aws:s3:::open"},{`+everything+fromLoopback)
	address := front(t, &server{answer: (&shelf{buckets: map[string]bool{"office": true, "open": true}}).answer})
	for client, want := range map[string]bool{"127.0.0.9": true, "203.0.113.9": false} {
		_, text := send(t, viaProxy(request(t, as, "GET", address, "/", sigv4.UnsignedPayload, nil), client, "http"))
		if !strings.Contains(text, ">open<") || strings.Contains(text, ">office<") != want {
			t.Errorf("%s gets %s", client, text)
		}
	}
}

func TestAClaimedAddressNeitherEscapesNorCausesALockout(t *testing.T) {
	t.Parallel()
	user(t, "guessed-by-claims", everything)
	as := setSecret(t, "guessed-by-claims", 16)
	wrong := sigv4.Credentials{AccessKeyID: as.AccessKeyID, Secret: "wrong"}
	address := front(t, &server{}, trustLoopback)
	get := func(key sigv4.Credentials, chain string) int {
		status, _ := send(t, viaProxy(request(t, key, "GET", address, "/bucket/k", sigv4.UnsignedPayload, nil), chain, "https"))
		return status
	}
	for range 30 {
		get(wrong, "10.0.0.1, 203.0.113.7")
	}
	if guesser, claimed := get(as, "10.0.0.2, 203.0.113.7"), get(as, "10.0.0.1"); guesser == 200 || claimed != 200 {
		t.Errorf("the guessing client gets %d and the claimed one %d, want an error and 200", guesser, claimed)
	}
}

func TestTheStoreGetsTheClaimApartFromTheClient(t *testing.T) {
	t.Parallel()
	store := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		io.WriteString(w, r.Header.Get("X-Forwarded-For")+"|"+r.Header.Get("X-Doorward-Claimed-For")+"|"+r.Header.Get("X-Forwarded-Proto"))
	}))
	defer store.Close()
	address := front(t, &server{}, trustLoopback, func(c *Config) { c.Store, _ = url.Parse(store.URL) })
	call := request(t, sigv4.Credentials{}, "POST", address, "/?Action=GetUser", "", strings.NewReader(""), "X-Doorward-Claimed-For", "10.0.0.2")
	if _, got := send(t, viaProxy(call, "203.0.113.9, 10.0.0.1", "http, https")); got != "10.0.0.1|203.0.113.9|http, https" {
		t.Errorf("the store gets %q", got)
	}
}
