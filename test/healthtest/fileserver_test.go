//go:build linux

package healthtest

import (
	"context"
	"net"
	"net/http"
	"net/url"

	"github.com/doorward/doorward/gateway"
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
		s.gateways[0].reconfigure(func(g *gatewayHost) {
			g.config.Type = compat.Versitygw
			g.config.AES256 = gateway.AES256Reject
		})
		return fix
	},
	want:      conditions{health.PartsNotRemoved},
	atGateway: conditions{health.PartsNotRemoved},
}}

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
