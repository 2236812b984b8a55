package gateway

import (
	"encoding/xml"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
)

// paging is a server that lists three buckets a page at most. As at versitygw, its token is the name of the last.
func paging(names ...string) *server {
	return &server{answer: func(w http.ResponseWriter, r *http.Request) {
		q, page, token := r.URL.Query(), "", ""
		left := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
			return name <= q.Get("continuation-token") || !strings.HasPrefix(name, q.Get("prefix"))
		})
		most, err := strconv.Atoi(q.Get("max-buckets"))
		if err != nil || most > 3 {
			most = 3
		}
		if len(left) > most {
			left, token = left[:most], left[most-1]
		}
		for _, name := range left {
			page += "<Bucket><Name>" + name + "</Name></Bucket>"
		}
		fmt.Fprintf(w, "<ListAllMyBucketsResult><Buckets>%s</Buckets><ContinuationToken>%s</ContinuationToken></ListAllMyBucketsResult>", page, token)
	}}
}

func TestPagesOfBucketsNameNoneThatTheCallerMayNotSee(t *testing.T) {
	t.Parallel()
	as := user(t, "pager", `"Effect":"Allow","Action":"s3:ListAllMyBuckets","Resource":"*"},{"Effect":"Allow","Action":"s3:ListBucket","Resource":"arn:aws:s3:::*-own"`)
	settle(t)
	front := front(t, paging("a-hidden", "b-own", "c-hidden", "d-hidden", "e-hidden", "f-hidden", "g-own", "h-own", "i-hidden"))
	for query, want := range map[string]string{
		"":               "b-own g-own h-own, next: ",
		"?prefix=g":      "g-own, next: ",
		"?max-buckets=1": "b-own, next: b-own",
		"?max-buckets=1&continuation-token=b-own": "g-own, next: g-own",
		"?max-buckets=2&continuation-token=b-own": "g-own h-own, next: ",
		"?max-buckets=1&continuation-token=h-own": ", next: ",
		"?continuation-token=c":                   "g-own h-own, next: ",
	} {
		status, text := send(t, request(t, as, "GET", front, "/"+query, sigv4.UnsignedPayload, nil))
		var page struct {
			Names []string `xml:"Buckets>Bucket>Name"`
			Token string   `xml:"ContinuationToken"`
		}
		if err := xml.Unmarshal([]byte(text), &page); err != nil || strings.Join(page.Names, " ")+", next: "+page.Token != want || strings.Contains(text, "hidden") {
			t.Errorf("%s: %d %s, want %s", query, status, text, want)
		}
	}
	for _, most := range []string{"0", "-1", "10001", "many"} {
		if status, text := send(t, request(t, as, "GET", front, "/?max-buckets="+most, sigv4.UnsignedPayload, nil)); status != http.StatusBadRequest {
			t.Errorf("max-buckets=%s: %d %s", most, status, text)
		}
	}
}

// TestBucketsOfLaterPagesAreKnown to what measures them for quotas, and to the store.
func TestBucketsOfLaterPagesAreKnown(t *testing.T) {
	t.Parallel()
	var config Config
	front(t, paging("a", "b", "c", "d", "e", "f", "g"), func(c *Config) { config = *c })
	g, err := New(config)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := g.bucketsForStore(t.Context()); got != "a=,b=,c=,d=,e=,f=,g=" {
		t.Errorf("the store hears %q, %v", got, err)
	}
	if names, err := (measuredServer{g.first}).Buckets(t.Context()); err != nil || len(names) != 7 || names[6] != "g" {
		t.Errorf("measured: %v, %v", names, err)
	}
}

func TestAListOfBucketsThatNeverEndsIsAnError(t *testing.T) {
	t.Parallel()
	as := user(t, "circler", everything)
	front := front(t, &server{answer: func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, "<ListAllMyBucketsResult><ContinuationToken>same</ContinuationToken></ListAllMyBucketsResult>")
	}})
	if status, text := send(t, request(t, as, "GET", front, "/", sigv4.UnsignedPayload, nil)); status != http.StatusInternalServerError || strings.Contains(text, "same") {
		t.Errorf("%d %s", status, text)
	}
}
