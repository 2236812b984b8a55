package backends

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/internal/tier"
)

// startBasic starts a server with a gateway, which may have the findings of a probe.
func startBasic(t *testing.T, server stage.BasicServer, isProbed bool) (s *site, serverDir string) {
	serverDir = shortTempDir(t)
	key := stage.NewHexKey()
	started, err := server.Start(context.Background(), program(t, ""), serverDir, key)
	must(t, err)
	t.Cleanup(func() { _ = started.Kill() })
	backend, dir := endpoint{started.URL, key}, shortTempDir(t)
	if isProbed {
		must(t, os.Mkdir(filepath.Join(dir, "data"), 0o700))
		compareFindings(t, server.Name, runProbe(t, backend, filepath.Join(dir, "data")))
	}
	s = startSiteIn(t, dir, "--backend", backend.url, "--backend-key-file", writeKey(t, key))
	s.backend, s.isBasic = backend, true
	if server.Name == "garage" {
		s.createGlobalBucket = garageSite{s, stage.GarageIn(program(t, ""), serverDir)}.createBucket
	}
	return s, serverDir
}

func TestBasicServers(t *testing.T) {
	tier.Long(t, tier.Servers)
	for _, server := range stage.BasicServers {
		for name, isProbed := range map[string]bool{"before a probe": false, "after a probe": true} {
			t.Run(server.Name+" "+name, func(t *testing.T) {
				t.Parallel()
				s, _ := startBasic(t, server, isProbed)
				t.Run("checksums", func(t *testing.T) { testChecksums(t, s) })
				t.Run("preflights", func(t *testing.T) { testPreflights(t, s) })
				t.Run("confinement", func(t *testing.T) { testConfinement(t, s) })
			})
		}
	}
}

// helloCRC32 is the checksum of the text hello.
const helloCRC32 = "NhCmhg=="

// uploadWithChecksums lists the client's own checksums of the parts, as the AWS Common Runtime does.
func uploadWithChecksums(t *testing.T, to endpoint, bucket, key string, parts int) {
	id := to.do(t, request{method: "POST", bucket: bucket, key: key, query: pairs("uploads", ""), header: pairs("X-Amz-Checksum-Algorithm", "CRC32")}).element("UploadId")
	var list strings.Builder
	for n := 1; n <= parts; n++ {
		part := to.do(t, request{method: "PUT", bucket: bucket, key: key, query: pairs("uploadId", id, "partNumber", strconv.Itoa(n)),
			body: "hello", header: pairs("X-Amz-Checksum-Crc32", helloCRC32)})
		fmt.Fprintf(&list, "<Part><ETag>%s</ETag><PartNumber>%d</PartNumber><ChecksumCRC32>%s</ChecksumCRC32></Part>", escapeXML(part.header.Get("ETag")), n, helloCRC32)
	}
	to.do(t, request{method: "POST", bucket: bucket, key: key, query: pairs("uploadId", id), body: "<CompleteMultipartUpload>" + list.String() + "</CompleteMultipartUpload>"})
}

// testChecksums requires that uploads with checksums keep their content, and that a download declares no other checksum.
func testChecksums(t *testing.T, s *site) {
	const bucket = workloadBucket + "checksums"
	s.gateway.do(t, request{method: "PUT", bucket: bucket})
	uploadWithChecksums(t, s.gateway, bucket, "parts", 1)
	s.gateway.do(t, request{method: "PUT", bucket: bucket, key: "trailer", body: "5\r\nhello\r\n0\r\nx-amz-checksum-crc32:" + helloCRC32 + "\r\n\r\n",
		header: pairs("X-Amz-Content-Sha256", "STREAMING-UNSIGNED-PAYLOAD-TRAILER", "Content-Encoding", "aws-chunked", "Content-Md5", "XUFAKrxLKna5cZ2REBfFkg==",
			"X-Amz-Decoded-Content-Length", "5", "X-Amz-Trailer", "x-amz-checksum-crc32")})
	for _, key := range []string{"parts", "trailer"} {
		s.gateway.try(t, request{method: "DELETE", bucket: bucket, key: key, query: pairs("tagging", "")})
		got := s.gateway.do(t, request{method: "GET", bucket: bucket, key: key, header: pairs("X-Amz-Checksum-Mode", "ENABLED")})
		if sum := got.header.Get("X-Amz-Checksum-Crc32"); got.body != "hello" || sum != "" && sum != helloCRC32 && !strings.HasSuffix(sum, "-1") {
			t.Errorf("%s is %q, with the checksum %q", key, got.body, sum)
		}
	}
}
