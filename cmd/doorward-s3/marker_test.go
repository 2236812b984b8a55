package main

import (
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/doorward/doorward/fileserver"
)

// host runs a private server in a temporary directory.
type host struct {
	*testing.T
	dir, args string
	log       strings.Builder
}

const serviceArgs = "--service 127.0.0.1:9000 disk/"

func newHost(t *testing.T, args string) *host {
	h := &host{T: t, dir: t.TempDir(), args: args}
	t.Chdir(h.dir)
	t.Setenv("STATE_DIRECTORY", "")
	return h
}

func (h *host) must(err error) {
	h.Helper()
	if err != nil {
		h.Fatal(err)
	}
}

// serve opens the backend, runs the requests, and closes it.
func (h *host) serve(requests ...func(fileserver.Backend)) error {
	o, err := parseOptions(strings.Fields(h.args), &h.log)
	h.must(err)
	files, err := openBackend(o, slog.New(slog.NewTextHandler(&h.log, nil)))
	if err != nil {
		return err
	}
	defer files.Shutdown()
	for _, request := range requests {
		request(files)
	}
	return nil
}

func (h *host) create(bucket string) func(fileserver.Backend) { return h.send(http.MethodPut, bucket) }

func (h *host) delete(bucket string) func(fileserver.Backend) {
	return h.send(http.MethodDelete, bucket)
}

func (h *host) send(method, bucket string) func(fileserver.Backend) {
	return func(b fileserver.Backend) {
		response, err := fileserver.NewHandler(b, fileserver.Config{}).RoundTrip(httptest.NewRequest(method, "/"+bucket, nil))
		if err != nil || response.StatusCode >= 300 {
			h.Fatalf("%s %s: %v, %v", method, bucket, response, err)
		}
	}
}

func (h *host) wantRejection(marker string) {
	h.Helper()
	err := h.serve()
	if err == nil || !strings.HasPrefix(err.Error(), h.dir+"/disk had buckets") || !strings.HasSuffix(err.Error(), "delete "+h.dir+"/"+marker) {
		h.Fatalf("the start returned %v, want an error that names the mount and %s", err, marker)
	}
	if status := chooseExitStatus(err); status != 3 {
		h.Errorf("the exit status is %d, after which systemd would restart the server", status)
	}
}

func TestAMissingDiskStopsTheStart(t *testing.T) {
	for name, row := range map[string]struct{ args, state, marker string }{
		"the unit":                        {serviceArgs, "DIR/disk:DIR/host", "host/has-buckets"},
		"a unit with one state directory": {serviceArgs, "DIR/disk", "disk.has-buckets"},
		"a service without systemd":       {serviceArgs, "", "disk.has-buckets"},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHost(t, row.args)
			t.Setenv("STATE_DIRECTORY", strings.ReplaceAll(row.state, "DIR", h.dir))
			h.must(os.Mkdir("host", 0o700))
			h.must(h.serve(h.create("dumps"), h.create("scratch"), h.delete("scratch")))
			h.must(os.Rename("disk", "unmounted"))
			h.wantRejection(row.marker)
			h.must(os.MkdirAll("disk/lost+found", 0o700))
			h.wantRejection(row.marker)
			h.must(os.Remove("disk/lost+found"))
			h.must(os.Remove("disk")) // fails if the server has created anything

			h.must(os.Rename("unmounted", "disk"))
			h.must(h.serve())

			h.must(os.RemoveAll("disk"))
			h.must(os.Remove(row.marker))
			h.must(h.serve())
		})
	}
}

func TestTheEmptyTreeOfAnEarlierStartIsNoDisk(t *testing.T) {
	h := newHost(t, serviceArgs)
	h.must(h.serve())
	h.must(os.Rename("disk", "below-the-mount"))
	h.must(h.serve(h.create("dumps")))
	h.must(os.RemoveAll("disk"))
	h.must(os.Rename("below-the-mount", "disk"))
	h.wantRejection("disk.has-buckets")
}

func TestAnExistingInstallationGainsTheMarker(t *testing.T) {
	h := newHost(t, serviceArgs)
	h.must(h.serve(h.create("dumps")))
	h.must(os.Remove("disk.has-buckets"))
	h.must(h.serve())
	h.must(os.RemoveAll("disk"))
	h.wantRejection("disk.has-buckets")
}

func TestADirectoryThatIsEmptyOnPurposeIsServed(t *testing.T) {
	for name, empty := range map[string]func(*host){
		"a client deletes the last bucket": func(h *host) { h.must(h.serve(h.delete("dumps"))) },
		"the volume is reset":              func(h *host) { h.must(os.RemoveAll("trial")) },
	} {
		t.Run(name, func(t *testing.T) {
			h := newHost(t, "--volume 127.0.0.1:9000 trial")
			h.must(h.serve(h.create("dumps")))
			empty(h)
			h.must(h.serve())
		})
	}
}

func TestAnUnwritableMarkerIsLogged(t *testing.T) {
	h := newHost(t, serviceArgs)
	t.Setenv("STATE_DIRECTORY", h.dir+"/disk:"+h.dir+"/missing")
	h.must(h.serve(h.create("dumps")))
	h.log.Reset()
	h.must(h.serve())
	if !strings.Contains(h.log.String(), "detects a missing disk\" file="+h.dir+"/missing/has-buckets") {
		t.Errorf("the log is %q", &h.log)
	}
}

func TestAnUnreadableMarkerStopsOnlyAStartWithoutBuckets(t *testing.T) {
	h := newHost(t, serviceArgs)
	h.must(h.serve(h.create("dumps")))
	h.must(os.Remove("disk.has-buckets"))
	h.must(os.Symlink("disk.has-buckets", "disk.has-buckets"))
	h.must(os.Rename("disk", "unmounted"))
	if err := h.serve(); !errors.Is(err, syscall.ELOOP) {
		t.Fatalf("the start returned %v", err)
	}
	h.must(os.Rename("unmounted", "disk"))
	h.must(h.serve())
	h.must(os.Rename("disk", "unmounted"))
	h.wantRejection("disk.has-buckets")
}
