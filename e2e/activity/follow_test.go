package activity

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/freeport"
	"github.com/doorward/doorward/internal/wait"
)

// put uploads a body as the root user.
func (s *site) put(url string, body io.Reader, size int64) {
	r := must(http.NewRequestWithContext(s.Context(), http.MethodPut, url, body))
	r.ContentLength = size
	key := sigv4.Credentials{AccessKeyID: iam.AccessKeyID(s.root.AccessKey), Secret: s.root.Secret}
	if err := sigv4.Sign(r, key, "us-east-1", sigv4.S3, sigv4.UnsignedPayload, iam.At(time.Now())); err != nil {
		s.Error(err)
	}
	response := must(http.DefaultClient.Do(r))
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		s.Errorf("PUT %s: %s", url, response.Status)
	}
}

func TestFollowingOutlastsRestarts(t *testing.T) {
	t.Parallel()
	s, at := newSite(t), must(freeport.Addresses(2))
	s.doorward("activity", "enable")
	first := s.startGateway("first", at[0])
	s.startGateway("second", at[1], "--access-log-flush-seconds", "1")
	upload := func(gateway int, key string) { s.put("http://"+at[gateway]+"/data/"+key, strings.NewReader("x"), 1) }
	s.put("http://"+at[0]+"/data", nil, 0)
	upload(0, "in/before")
	var output string
	follow := func(name string) *process.Process {
		output = s.path(name)
		env := []string{"AWS_ACCESS_KEY_ID=" + s.root.AccessKey, "AWS_SECRET_ACCESS_KEY=" + s.root.Secret}
		p := must(process.Start(t.Context(), output, env, program("doorward"), "activity", "s3://data/in/", "--type", "write",
			"--follow", "--cursor", s.path("cursor"), "--output", "json", "--endpoint", s.api, "--gateway", "http://"+at[0]))
		t.Cleanup(func() { p.Stop() })
		return p
	}
	expect := func(want ...string) {
		t.Helper()
		var got []string
		wait.Until(t, "the events are printed", func() bool {
			got = nil
			for line := range bytes.Lines(must(os.ReadFile(output))) {
				var e v1.AccessEvent
				if json.Unmarshal(line, &e) == nil {
					got = append(got, e.Key)
				}
			}
			return len(got) >= len(want)
		})
		if text := string(must(os.ReadFile(output))); !slices.Equal(got, want) || strings.Contains(text, "Gap") {
			t.Fatalf("want %q in %s", want, text)
		}
	}
	body, rest := io.Pipe()
	uploaded := make(chan struct{})
	go func() {
		defer close(uploaded)
		s.put("http://"+at[1]+"/data/in/slow", body, 2)
	}()
	must(rest.Write([]byte("x")))
	wait.Until(t, "the earlier upload is logged", func() bool {
		return strings.Contains(s.doorward("activity", "--gateway", "http://"+at[0]), "in/before")
	})
	follower := follow("one")
	wait.For(t, func() error {
		_, err := os.Stat(s.path("cursor"))
		return err
	})
	upload(0, "out/ignored")
	upload(0, "in/a")
	expect("in/a")
	first.Stop()
	wait.Until(t, "the outage is reported", func() bool {
		return strings.Contains(string(must(os.ReadFile(output))), "the gateway does not respond")
	})
	upload(1, "in/b")
	s.startGateway("first", at[0])
	expect("in/a", "in/b")
	follower.Stop()

	must(rest.Write([]byte("x")))
	rest.Close()
	<-uploaded
	follow("two")
	expect("in/slow")
	if calls := strings.Count(s.doorward("audit", "tail", "--lines", "1000", "--output", "json", "--search", "in/"), "GET /v1/access-log"); calls != 1 {
		t.Errorf("the polls have %d records in the audit log", calls)
	}
}
