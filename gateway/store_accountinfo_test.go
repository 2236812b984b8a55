package gateway

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// TestConsolesLearnOfBucketsThatWereThereBefore asks the call by which MinIO's consoles begin. The S3 server is not asked for
// whom the store does not know.
func TestConsolesLearnOfBucketsThatWereThereBefore(t *testing.T) {
	t.Parallel()
	lists := 0
	s := &shelf{buckets: map[string]bool{"before-photos": true, "before-diary": true}}
	front := front(t, &server{answer: func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/" {
			lists++
		}
		s.answer(w, r)
	}}, withStore(t))
	reader := user(t, "accountinfo-reader", `"Effect":"Allow","Action":"s3:*","NotResource":"arn:aws:s3:::before-diary*"`)
	stranger := sigv4.Credentials{AccessKeyID: "NOBODY", Secret: "secret"}
	for name, row := range map[string]struct {
		as   sigv4.Credentials
		want []string
	}{
		"the root user": {worldOf(t).root, []string{"before-diary", "before-photos"}}, "a user": {reader, []string{"before-photos"}}, "nobody": {stranger, nil},
	} {
		lists = 0
		response := accountInfo(t, front, row.as)
		var info struct {
			Buckets []struct {
				Name    string
				Created time.Time
			}
		}
		err := json.NewDecoder(response.Body).Decode(&info)
		response.Body.Close()
		var names []string
		for _, b := range info.Buckets {
			names = append(names, b.Name)
			if b.Created.Year() != 2026 {
				t.Errorf("%s was made at %v", b.Name, b.Created)
			}
		}
		slices.Sort(names)
		if err != nil || !slices.Equal(names, row.want) || lists > len(row.want) {
			t.Errorf("%s sees %v (%v, %d lists of the S3 server), want %v", name, names, err, lists, row.want)
		}
	}
}

func accountInfo(t *testing.T, front string, as sigv4.Credentials) *http.Response {
	t.Helper()
	r, err := http.NewRequest(http.MethodGet, front+"/minio/admin/v3/accountinfo", nil)
	if err == nil {
		err = sigv4.Sign(r, as, "", sigv4.S3, sigv4.HexBody(nil), iam.At(time.Now()))
	}
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	return response
}

// TestConsolesGetWhatTheStoreKnows if it cannot learn of the other buckets.
func TestConsolesGetWhatTheStoreKnows(t *testing.T) {
	t.Parallel()
	many := &shelf{buckets: map[string]bool{}}
	for n := range 20_000 {
		many.buckets[fmt.Sprintf("before-%030d", n)] = true
	}
	for name, answer := range map[string]http.HandlerFunc{
		"more buckets than a request can name": many.answer,
		"an S3 server that lists none":         func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) },
	} {
		response := accountInfo(t, front(t, &server{answer: answer}, withStore(t)), worldOf(t).root)
		text, err := io.ReadAll(response.Body)
		response.Body.Close()
		if err != nil || response.StatusCode != 200 || !strings.Contains(string(text), `"AccountName"`) {
			t.Errorf("%s: %d %.200s (%v)", name, response.StatusCode, text, err)
		}
	}
}
