package private

import (
	"bufio"
	"bytes"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/doorward/doorward/fileserver"
	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/fileserver/internal/servertest"
)

// sendDirectly returns the status and the body of a response of the handler.
func sendDirectly(t testing.TB, h *fileserver.Handler, r *http.Request) (int, string) {
	response, err := h.RoundTrip(r)
	if err != nil {
		return 0, err.Error()
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(body)
}

// FuzzRequests sends any request to a bucket with an object. None is the server's own failure, and none reaches another folder.
func FuzzRequests(f *testing.F) {
	for _, head := range []string{
		"GET /bucket/a?partNumber=1", "GET /bucket?versions&key-marker=a&version-id-marker=null-", "PUT /bucket/../beside", "POST /bucket/a?uploadId=a",
		"PUT /bucket?object-lock", "PUT /bucket/a?retention", "PUT /bucket?acl", "OPTIONS /bucket/a", "GET /bucket/a?attributes",
	} {
		f.Add([]byte(head + " HTTP/1.1\r\nHost: s3\r\nX-Amz-Object-Attributes: ObjectParts\r\nOrigin: a\r\nContent-Length: 4\r\n\r\n<a/>"))
	}
	f.Add([]byte("PUT /bucket/b HTTP/1.1\r\nHost: s3\r\nX-Amz-Copy-Source: bucket/a?versionId=null\r\nX-Amz-Tagging: a=b\r\n\r\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		r, err := http.ReadRequest(bufio.NewReader(bytes.NewReader(text)))
		if err != nil {
			return
		}
		dir, log := t.TempDir(), new(strings.Builder)
		files, err := Open(Config{Objects: dir + "/s3", Metadata: dir + "/backend", Disk: durable.Off, Log: servertest.NewLogger(io.Discard)})
		must(t, err)
		defer files.Shutdown()
		h := fileserver.NewHandler(files, fileserver.Config{Log: servertest.NewLogger(log)})
		sendDirectly(t, h, httptest.NewRequest(http.MethodPut, "/bucket", nil))
		sendDirectly(t, h, httptest.NewRequest(http.MethodPut, "/bucket/a", strings.NewReader("content")))
		status, _ := sendDirectly(t, h, r)
		if entries, _ := os.ReadDir(dir); status == http.StatusInternalServerError || len(entries) != 2 {
			t.Errorf("status %d, and the folders %v: %s", status, entries, log)
		}
	})
}

func TestTheBackendNeedsNeitherTheWorkingDirectoryNorAUmask(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0))
	dirs, elsewhere := newLayout(t, withXattrs), t.TempDir()
	s := startVersioned(t, dirs)
	t.Chdir(elsewhere)
	s.put("d/a", "one", "")
	s.put("d/a", "two", "")
	must(t, s.putMultipart("b", "content", "", ""))
	s.simple.Begin("c").SendAll("part")
	s.simple.Want("d/a", "two")
	if entries, err := os.ReadDir(elsewhere); err != nil || len(entries) > 0 {
		t.Errorf("the working directory has %v, %v", entries, err)
	}
	for _, dir := range []string{dirs.objects, dirs.metadata} {
		must(t, filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
			if err == nil && info.Mode().Perm()&0o077 != 0 {
				t.Errorf("%s has the mode %v", path, info.Mode())
			}
			return err
		}))
	}
}

// A client that mirrors a missing bucket would delete its own copy.
func TestTheBucketsOfADetachedDiskAreNotMissing(t *testing.T) {
	dirs := newLayout(t, withXattrs)
	files, log := openIn(t, dirs, durable.Off, t.Output()), new(strings.Builder)
	defer files.Shutdown()
	h := fileserver.NewHandler(files, fileserver.Config{Log: servertest.NewLogger(log)})
	sendDirectly(t, h, httptest.NewRequest(http.MethodPut, "/bucket", nil))
	must(t, os.Rename(dirs.objects, dirs.objects+".detached"))
	must(t, os.Mkdir(dirs.objects, 0o700))
	for _, request := range []string{"GET /", "GET /bucket", "GET /bucket/a", "PUT /bucket", "PUT /bucket/a"} {
		method, target, _ := strings.Cut(request, " ")
		if status, body := sendDirectly(t, h, httptest.NewRequest(method, target, nil)); status != http.StatusInternalServerError || strings.Contains(body, dirs.objects) {
			t.Errorf("%s: %d %s", request, status, body)
		}
	}
	if entries, err := os.ReadDir(dirs.objects); err != nil || len(entries) > 0 || !strings.Contains(log.String(), "mount its disk again") {
		t.Errorf("the mount point has %v, %v; the log is %q", entries, err, log)
	}
}
