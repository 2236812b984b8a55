//go:build linux

package healthtest

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/internal/health"
)

// The file server is another module. Its own tests cause these accidents, and e2e/backends checks them with both programs.
var fileServerRows = []row{{
	name: "the mount of a bucket hangs",
	cause: func(s *site) func() {
		s.useSharedFiles()
		return s.reportFinding("directory_unavailable", `the directory "/mnt/scans" of the bucket scans does not respond`)
	},
	want:      conditions{health.DirectoryUnavailable},
	atGateway: conditions{health.DirectoryUnavailable},
}, {
	name: "writes to a mount hang",
	cause: func(s *site) func() {
		s.useSharedFiles()
		return s.reportFinding("file_access_stalled", `the file system has not completed a write at "/projects/scans/a"`)
	},
	want:      conditions{health.FileAccessStalled},
	atGateway: conditions{health.FileAccessStalled},
}, {
	name: "the name service of the file server's host is down",
	cause: func(s *site) func() {
		s.useSharedFiles()
		return s.reportFinding("group_lookup_failed", `cannot look up the groups of uid 2417: the host does not find the user`)
	},
	want:      conditions{health.GroupLookupFailed},
	atGateway: conditions{health.GroupLookupFailed},
}, {
	name: "a download finds a damaged file",
	cause: func(s *site) func() {
		s.useBuiltIn()
		return s.reportFinding("files_damaged", "damaged files that requests have found: 1")
	},
	want:      conditions{health.FilesDamaged},
	atGateway: conditions{health.FilesDamaged},
}, {
	name: "a project's name is no bucket name",
	cause: func(s *site) func() {
		s.useSharedFiles()
		return s.reportFinding("directories_unserved", `"/projects/pi_smith" is not a bucket`)
	},
	want: conditions{health.DirectoriesUnserved},
}, {
	name: "a bucket on another mount has the default state directory",
	cause: func(s *site) func() {
		s.useSharedFiles()
		return s.reportFinding("state_on_other_mount", "the bucket scans is on another mount than its state directory")
	},
	want: conditions{health.StateOnOtherMount},
}, {
	name: "the private file server cannot remove the parts of an upload",
	cause: func(s *site) func() {
		fix := s.reportFinding("parts_not_removed", "permission denied")
		s.useBuiltIn()
		return fix
	},
	want:      conditions{health.PartsNotRemoved},
	atGateway: conditions{health.PartsNotRemoved},
}, {
	name: "the sweep of the built-in server keeps failing",
	cause: func(s *site) func() {
		s.useBuiltIn()
		return s.reportFinding("expiry_failing", "the last two sweeps have failed for the bucket scratch")
	},
	want:      conditions{health.ExpiryFailing},
	atGateway: conditions{health.ExpiryFailing},
}, {
	name: "the built-in server has crashed",
	cause: func(s *site) func() {
		s.useBuiltIn()
		return s.reportFinding("expiry_paused", "nothing expires until 2100-01-01T00:00:00Z")
	},
	want: conditions{health.ExpiryPaused},
}, {
	name: "a bucket was restored without its old versions",
	cause: func(s *site) func() {
		s.useBuiltIn()
		return s.reportFinding("versions_missing", "the old versions of the bucket photos are missing")
	},
	want:      conditions{health.VersionsMissing},
	atGateway: conditions{health.VersionsMissing},
}, {
	name: "the object disk is nearly full",
	cause: func(s *site) func() {
		s.useBuiltIn()
		return s.reportFinding("disk_space_low", "900 MB are free")
	},
	want:      conditions{health.ObjectDiskLow},
	atGateway: conditions{health.ObjectDiskLow},
}, {
	name: "the object disk is full, and no client uploads",
	cause: func(s *site) func() {
		s.useBuiltIn()
		return s.reportFinding("disk_full", "no inodes are free")
	},
	want:      conditions{health.ObjectDiskFull},
	atGateway: conditions{health.ObjectDiskFull},
}, {
	name: "the object disk has I/O errors",
	cause: func(s *site) func() {
		s.useBuiltIn()
		fix := s.breakDisk(func(w http.ResponseWriter) { w.WriteHeader(500) })
		time.Sleep(40 * time.Second) // virtual time, in which measurements fail too
		return fix
	},
	harm:      (*site).readOften,
	want:      conditions{health.ObjectDiskFailing},
	atGateway: conditions{health.ObjectDiskFailing},
}, {
	name: "the object disk hangs before the gateway starts",
	cause: func(s *site) func() {
		hung, resume := context.WithCancel(s.t.Context())
		fix := s.breakDisk(func(w http.ResponseWriter) {
			<-hung.Done()
			w.WriteHeader(503)
		})
		undo := s.gateways[0].reconfigure(func(g *gatewayHost) { g.config.Type = "" })
		return func() {
			fix()
			resume()
			undo()
		}
	},
	harm:      (*site).read,
	want:      conditions{health.ObjectDiskFailing},
	atGateway: conditions{health.ObjectDiskFailing},
}, {
	name: "the gateway starts before a server whose disk is read-only",
	cause: func(s *site) func() {
		s.servers[0].stop()
		s.useBuiltIn()
		time.Sleep(time.Minute) // virtual time
		s.servers[0].start()
		return s.reportFinding("disk_failing", "read-only file system")
	},
	want: conditions{health.ObjectDiskFailing},
}, {
	name: "another S3 server rejects the few uploads of a quiet site",
	cause: func(s *site) func() {
		return s.servers[0].reject(507, "XMinioStorageFull", func(r *http.Request) bool { return r.URL.Path == "/data/dump" })
	},
	harm: func(s *site) (err error) {
		for range 5 {
			err = s.callS3("PUT", "/data/dump", nil)
		}
		return err
	},
	want: conditions{health.SomeRequestsFail},
}}

func TestStatusAndMetricsHaveTheDiskSpaceOnlyWhileItIsKnown(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, 1, nil)
		report := func(space string) {
			s.servers[0].misbehave(func(w http.ResponseWriter, _ *http.Request) bool {
				w.Header().Set("X-Doorward-Findings", "checked=")
				w.Header().Set("X-Doorward-Space", space)
				return false
			})
		}
		s.awaitSpace(`reachable; \d+ of`, "")
		report("")
		s.useBuiltIn()
		s.awaitSpace(`disk space unknown[^{]*"disk":{"gateway":"[^"]+"}`, "")
		report("free=0&used=2500")
		s.awaitSpace(`2.5 kB used, 0 B free.*"used_bytes":2500,"free_bytes":0`, `{backend="main",state="free"} 0{backend="main",state="used"} 2500`)
		s.servers[0].stop()
		s.awaitSpace("disk space unknown", "")
		s.servers[0].start()
	})
}

// awaitSpace waits until the JSON of the status matches a pattern, and the gateway has exactly these series of disk space.
func (s *site) awaitSpace(pattern, wantSeries string) {
	s.await(pattern, time.Minute, func() error {
		status, err := s.status()
		if err != nil {
			return err
		}
		text, err := json.Marshal(status)
		s.must(err)
		response, err := (&http.Client{Transport: s.transport("client")}).Get(s.gateways[0].healthURL() + "/metrics")
		s.must(err)
		defer response.Body.Close()
		series := ""
		for lines := bufio.NewScanner(response.Body); lines.Scan(); {
			if rest, found := strings.CutPrefix(lines.Text(), "doorward_gateway_object_disk_bytes"); found {
				series += rest
			}
		}
		if !regexp.MustCompile(pattern).Match(text) || series != wantSeries {
			return fmt.Errorf("the series are %q, and the status is %s", series, text)
		}
		return nil
	})
}

func (s *site) useBuiltIn() {
	s.gateways[0].reconfigure(func(g *gatewayHost) {
		g.config.Type = compat.Versitygw
	})
}

// breakDisk lets fail respond to every request that needs the disk.
func (s *site) breakDisk(fail func(http.ResponseWriter)) (fix func()) {
	return s.servers[0].misbehave(func(w http.ResponseWriter, r *http.Request) bool {
		switch {
		case r.Header.Get("X-Amz-Doorward-Health") != "":
			w.Header().Set("X-Doorward-Findings", "checked=&disk_failing=a+write+has+failed")
		case r.Header.Get("Authorization") != "":
			fail(w)
		}
		return true
	})
}

func (s *site) useSharedFiles() {
	s.gateways[0].reconfigure(func(g *gatewayHost) {
		g.config.MeasureAllBuckets = true
		g.config.UseSharedFiles("").DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
			return s.Carrier(g.name).Dial(ctx, s.servers[0].address)
		}
	})
}

// reportFinding makes the S3 server respond to the gateway's poll as the file server does.
func (s *site) reportFinding(code, cause string) (fix func()) {
	return s.servers[0].misbehave(func(w http.ResponseWriter, r *http.Request) bool {
		if r.Header.Get("X-Amz-Doorward-Health") != "" {
			w.Header().Set("X-Doorward-Findings", url.Values{"checked": {""}, code: {cause}}.Encode())
		}
		return false
	})
}
