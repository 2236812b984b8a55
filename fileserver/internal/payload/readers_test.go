package payload_test

import (
	"context"
	"crypto/md5"
	"encoding/base64"
	"fmt"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	signer "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/versity/versitygw/s3response"

	"github.com/doorward/doorward/fileserver"
	"github.com/doorward/doorward/fileserver/internal/payload"
	"github.com/doorward/doorward/fileserver/internal/servertest"
	"github.com/doorward/doorward/fileserver/private"
)

// The check value of CRC-64/NVME is ae8b14860a799888.
const content, contentCRC64, wrongCRC64 = "123456789", "rosUhgp5mIg=", "AAAAAAAAAAA="

// watchedBackend reports the body of each upload, as versitygw has wrapped it, after it was stored or rejected.
type watchedBackend struct {
	fileserver.Backend
	bodies chan io.Reader
}

func (b watchedBackend) PutObject(ctx context.Context, in s3response.PutObjectInput) (s3response.PutObjectOutput, error) {
	defer func() { b.bodies <- in.Body }()
	return b.Backend.PutObject(ctx, in)
}

// upload has the digests that a request sends.
type upload struct{ md5, header, trailer string }

func encodeMD5(text string) string {
	sum := md5.Sum([]byte(text))
	return base64.StdEncoding.EncodeToString(sum[:])
}

func (u upload) sign(t *testing.T, key string) *http.Request {
	body, hash, header := content, "UNSIGNED-PAYLOAD", http.Header{}
	if u.md5 != "" {
		header.Set("Content-MD5", u.md5)
	}
	if u.header != "" {
		header.Set("X-Amz-Checksum-Crc64nvme", u.header)
	}
	if u.trailer != "" {
		body = fmt.Sprintf("%x\r\n%s\r\n0\r\nx-amz-checksum-crc64nvme:%s\r\n\r\n", len(content), content, u.trailer)
		hash = "STREAMING-UNSIGNED-PAYLOAD-TRAILER"
		header.Set("X-Amz-Trailer", "x-amz-checksum-crc64nvme")
		header.Set("X-Amz-Decoded-Content-Length", strconv.Itoa(len(content)))
	}
	header.Set("X-Amz-Content-Sha256", hash)
	r, err := http.NewRequest(http.MethodPut, "http://s3/bucket/"+key, strings.NewReader(body))
	servertest.Must(t, err)
	r.Header = header
	as := aws.Credentials{AccessKeyID: servertest.AccessKey, SecretAccessKey: servertest.Secret}
	servertest.Must(t, signer.NewSigner().SignHTTP(t.Context(), as, r, hash, "s3", "us-east-1", time.Now()))
	return r
}

// A slow hash has the same result, so the test inspects the readers. It fails if an update of versitygw wraps them differently.
func TestEachDigestIsVerifiedOnceWithTheFastHash(t *testing.T) {
	dir, socket := t.TempDir(), servertest.NewSocket(t)
	t.Chdir(dir)
	files, err := private.Open(private.Config{Objects: filepath.Join(dir, "objects"), Metadata: filepath.Join(dir, "metadata"), Log: io.Discard})
	servertest.Must(t, err)
	watched := watchedBackend{files, make(chan io.Reader, 1)}
	c, _ := servertest.Serve(t, watched, servertest.NewConfig(socket))
	servertest.Must(t, c.MakeBucket())
	transport := &http.Transport{DisableKeepAlives: true, DialContext: func(context.Context, string, string) (net.Conn, error) { return net.Dial("unix", socket) }}

	right, wrong := encodeMD5(content), encodeMD5("other")
	for key, row := range map[string]struct {
		upload
		isStored bool
	}{
		"no-digest":              {upload{}, true},
		"md5":                    {upload{md5: right}, true},
		"header":                 {upload{header: contentCRC64}, true},
		"trailer":                {upload{trailer: contentCRC64}, true},
		"md5-and-header":         {upload{md5: right, header: contentCRC64}, true},
		"md5-and-trailer":        {upload{md5: right, trailer: contentCRC64}, true},
		"wrong-md5":              {upload{md5: wrong}, false},
		"wrong-header":           {upload{header: wrongCRC64}, false},
		"wrong-trailer":          {upload{trailer: wrongCRC64}, false},
		"wrong-md5-with-trailer": {upload{md5: wrong, trailer: contentCRC64}, false},
		"md5-with-wrong-header":  {upload{md5: right, header: wrongCRC64}, false},
		"md5-with-wrong-trailer": {upload{md5: right, trailer: wrongCRC64}, false},
	} {
		response, err := transport.RoundTrip(row.sign(t, key))
		servertest.Must(t, err)
		text, err := io.ReadAll(response.Body)
		servertest.Must(t, err)
		response.Body.Close()
		if len(watched.bodies) == 0 {
			t.Fatalf("%s has not reached the backend: %s", key, text)
		}
		body := <-watched.bodies
		if payload.ComputesOwnMD5(body) != (row.md5 == "") {
			t.Errorf("%s: the MD5 is not computed exactly once", key)
		}
		if payload.HasFastTrailer(body) != (row.trailer != "") {
			t.Errorf("%s: the trailer is not verified with the fast hash", key)
		}
		object, stored, err := c.Read(key, nil)
		switch {
		case !row.isStored:
			if !strings.Contains(string(text), "BadDigest") || servertest.Code(err) != "NoSuchKey" {
				t.Errorf("%s: got %s, and a download %v", key, text, err)
			}
		case err != nil:
			t.Errorf("%s: got %s, and a download %v", key, text, err)
		case stored != content || *object.ETag != fmt.Sprintf(`"%x"`, md5.Sum([]byte(content))) || response.Header.Get("X-Amz-Checksum-Crc64nvme") != contentCRC64:
			t.Errorf("%s: stored %q with the ETag %s, and returned %v", key, stored, *object.ETag, response.Header)
		}
	}
}
