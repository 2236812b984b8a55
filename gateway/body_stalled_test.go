package gateway

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/wait"
)

// stalledUpload is a request whose client has sent only its first byte.
type stalledUpload struct {
	client   *io.PipeWriter
	response chan string
}

func stallUpload(t *testing.T, f *httptest.Server, key sigv4.Credentials, target string, size int) stalledUpload {
	body, client := io.Pipe()
	t.Cleanup(func() { client.Close() })
	r := request(t, key, "PUT", f.URL, target, sigv4.UnsignedPayload, io.NopCloser(body))
	r.ContentLength = int64(size)
	u := stalledUpload{client, make(chan string, 1)}
	go func() {
		response, err := http.DefaultTransport.RoundTrip(r.WithContext(context.WithoutCancel(t.Context())))
		if err != nil {
			u.response <- err.Error()
			return
		}
		defer response.Body.Close()
		text, _ := io.ReadAll(response.Body)
		u.response <- response.Status + string(text)
	}()
	u.send(t, f, 1)
	return u
}

// send returns when the gateway has read the bytes, and waits for more.
func (u stalledUpload) send(t *testing.T, f *httptest.Server, total int64) {
	go u.client.Write([]byte("x"))
	w := &f.Config.Handler.(*Gateway).bodies
	wait.Until(t, "the gateway waits for the client", func() bool {
		w.mu.Lock()
		defer w.mu.Unlock()
		for x := range w.bodies {
			return x.body.read.Load() == total && x.body.waits.Load()%2 == 1
		}
		return false
	})
}

func (w *bodyWatcher) skip(d time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for range d / downloadInterval {
		w.checkLocked()
	}
}

func TestAStalledBodyEnds(t *testing.T) {
	t.Parallel()
	root := worldOf(t).root
	admin, err := client.New(client.Config{Endpoint: worldOf(t).iam, Credentials: client.Credentials{AccessKeyID: string(root.AccessKeyID), SecretAccessKey: root.Secret}})
	if err != nil {
		t.Fatal(err)
	}
	f := newFront(t, new(server))
	f.Start()
	watcher := &f.Config.Handler.(*Gateway).bodies
	for name, row := range map[string]struct {
		target    string
		size      int
		isRevoked bool
	}{
		"small": {"/bucket/k", 100, false}, "streamed": {"/bucket/k", 2 * maxSmallUpload, false}, "document": {"/bucket/k?tagging", 100, false},
		"small-revoked": {"/bucket/k", 100, true}, "streamed-revoked": {"/bucket/k", 2 * maxSmallUpload, true},
	} {
		key := user(t, name, `"Effect":"Allow","Action":"s3:*","Resource":"*"`)
		u := stallUpload(t, f, key, row.target, row.size)
		watcher.skip(maxBodyStall * 2 / 3)
		u.send(t, f, 2)
		watcher.skip(maxBodyStall * 2 / 3)
		u.send(t, f, 3)
		want, pace := "<Code>RequestTimeout<", maxBodyStall
		if row.isRevoked {
			want, pace = "<Code>AccessDenied<", 0
			if _, err := admin.DeleteAccessKey(t.Context(), name, key.AccessKeyID); err != nil {
				t.Fatal(err)
			}
		}
		wait.Until(t, name+" has ended", func() bool {
			watcher.skip(pace)
			return len(u.response) > 0
		})
		if got := <-u.response; !strings.Contains(got, want) {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestUploadsToAFileServerAreLimited(t *testing.T) {
	t.Parallel()
	var seen atomic.Pointer[Record]
	f := newFront(t, new(server), func(c *Config) { c.Observe = func(r *Record) { seen.Store(new(*r)) } })
	s := f.Config.Handler.(*Gateway).first
	s.detected.Load().Product = compat.BuiltIn
	f.Start()
	const allow = `"Effect":"Allow","Action":"s3:*","Resource":"*"`
	ann, bob := user(t, "ann", allow), user(t, "bob", allow)
	upload := func(key sigv4.Credentials, want int) {
		t.Helper()
		response, err := http.DefaultClient.Do(request(t, key, "PUT", f.URL, "/bucket/k", sigv4.UnsignedPayload, strings.NewReader(strings.Repeat("x", 2*maxSmallUpload))))
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		if response.StatusCode != want {
			t.Errorf("the status is %d, want %d", response.StatusCode, want)
		}
	}
	fill := func(u uploader) (count int) {
		for s.runningUploads.begin(u) {
			count++
		}
		return count
	}
	upload(ann, http.StatusOK)
	wait.Until(t, "the upload is recorded", func() bool { return seen.Load() != nil })
	first := uploader{seen.Load().Account, seen.Load().Principal}
	if count := fill(first); count != 3072 {
		t.Errorf("a user has %d uploads", count)
	}
	upload(ann, http.StatusServiceUnavailable)
	upload(bob, http.StatusOK)
	if own, other := fill(uploader{account: first.account}), fill(uploader{account: iam.AccountID("other")}); own != 1024 || other != 3072 {
		t.Errorf("the account has %d further uploads, and another account %d", own, other)
	}
	upload(bob, http.StatusServiceUnavailable)
	s.runningUploads.end(first)
	upload(ann, http.StatusOK)
}
