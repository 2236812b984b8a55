package shutdown

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/internal/releases"
	"github.com/doorward/doorward/internal/wait"
)

// TestEachPartWorksBesideThePreviousRelease upgrades one part after the other. In the two orders, each part of each release meets every
// other part of the other release.
func TestEachPartWorksBesideThePreviousRelease(t *testing.T) {
	for _, order := range []string{"node sidecar gateway files command", "command files gateway sidecar node"} {
		t.Run(order, func(t *testing.T) {
			t.Parallel()
			s := newSite(t)
			s.program = releases.Doorward(t)
			address, health := s.reserveAddress(), s.reserveAddress()
			stopFiles := s.startFileServer(releases.FileServer(t), address)
			services := map[string]*service{
				"node":    s.startNode(),
				"sidecar": s.startFollower("sidecar", "--socket", s.path("socket")),
				"gateway": s.startService(health, nil, "gateway", "--sidecar-socket", s.path("socket"), "--state", s.path("gateway"), "--http", health,
					"--listen", s.s3, "--store", "http://"+s.api, "--backend", "http://"+address, "--backend-key-file", s.path("backend.key")),
			}
			var buckets []string
			for part := range strings.FieldsSeq(order) {
				switch part {
				case "command":
					s.program = doorward
				case "files":
					stopFiles()
					s.startFileServer(doorward+"-s3", address)
				default:
					services[part].stop()
					services[part].binary = doorward
					services[part].start()
				}
				buckets = append(buckets, "after-"+part)
				s.useEveryPart(buckets)
			}
		})
	}
}

func (s *site) startFileServer(program, address string) (stop func()) {
	s.must(os.WriteFile(s.path("backend.key"), []byte("gateway:"+secret), 0o600))
	s.must(os.MkdirAll(s.path("volume"), 0o700))
	server, err := process.Start(context.Background(), s.path("files.log"), []string{"DOORWARD_S3_KEY=gateway:" + secret}, program, "--volume", address, s.path("volume"))
	s.must(err)
	stop = func() { s.must(server.Stop()) }
	s.Cleanup(stop)
	return stop
}

// useEveryPart has a new tenant use the last bucket. Each earlier bucket belongs to a tenant of the same name.
func (s *site) useEveryPart(buckets []string) {
	name := buckets[len(buckets)-1]
	s.run(new(any), "account", "create", name)
	s.run(new(any), "user", "create", name, "--account", name, "--secret-key", secret, "--policy", "readwrite")
	s.waitForStatus(http.StatusOK, name, "GET", "/") // the parts have reconnected
	s.wantResponse("", name, "PUT", "/"+name, "")
	s.wantResponse("", name, "PUT", "/"+name+"/key", "content")
	s.wantResponse("<Name>"+name+"</Name>", name, "GET", "/", "")
	for _, bucket := range buckets {
		s.wantResponse("content", bucket, "GET", "/"+bucket+"/key", "")
	}

	// Only a gateway can attest that the S3 server has no such bucket.
	gateway := s.s3
	s.s3 = s.api
	if status, content, err := s.send(s.Context(), name, "PUT", "/unattested", ""); status != http.StatusForbidden {
		s.Errorf("%s: a node creates a bucket without a gateway: %d %s, %v", name, status, content, err)
	}
	s.s3 = gateway

	s.must(os.WriteFile(s.path("passphrase"), []byte("a passphrase for the backup"), 0o600))
	s.run(new(any), "backup", "save", s.path(name+".age"), "--passphrase-file", s.path("passphrase"))
	var suggestion struct {
		Documents      []any
		SilentSidecars []string `json:"silent_sidecars"`
	}
	s.run(&suggestion, "policy", "suggest", "--user", name, "--account", name)
	if !strings.Contains(fmt.Sprint(suggestion.Documents), "s3:PutObject") || len(suggestion.SilentSidecars) > 0 {
		s.Errorf("%s: the suggestion is %+v", name, suggestion)
	}
	wait.For(s.T, func() error {
		all, err := client.Get(s.Context(), s.newClient(), v1.ListSidecars)
		if !slices.ContainsFunc(all.Sidecars, func(one v1.Sidecar) bool { return one.Connected && !one.Outdated }) {
			return fmt.Errorf("the sidecars are %+v: %v", all.Sidecars, err)
		}
		return nil
	})
}

func (s *site) wantResponse(want, user, method, path, body string) {
	s.Helper()
	if status, content, err := s.send(s.Context(), user, method, path, body); status != http.StatusOK || !strings.Contains(content, want) {
		s.Fatalf("%s %s by %s: %d %s, %v", method, path, user, status, content, err)
	}
}
