package clients_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/tags"

	"github.com/doorward/doorward/e2e/clients"
	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/sidecar"
)

// gated is Doorward's own gateway, which the tests of proxies play at as well.
var gated = proxy{"gateway", func(t *testing.T, behind http.Handler) string {
	server := httptest.NewServer(behind)
	t.Cleanup(server.Close)
	return startGateway(t, server.URL, clients.Credential{AccessKey: "any", Secret: "any"}, "--exact-keys")
}}

// startGateway runs the gateway in front of an S3 server that has one access key. The sidecar
// of the store inside decides.
func startGateway(t *testing.T, backend string, key clients.Credential, flags ...string) string {
	t.Helper()
	dir, socket, keyFile := t.TempDir(), serveSocket(t), writeKeyFile(t, key)
	address := freeAddress(t)
	run(t, inside.Doorward, append([]string{"gateway", "--backend", backend, "--backend-key-file", keyFile, "--listen", address,
		"--sidecar-socket", socket, "--http", "", "--store", inside.IAM}, flags...), dir, address)
	return "http://" + address
}

// serveSocket returns the path of a socket of the sidecar inside.
func serveSocket(t *testing.T) string {
	t.Helper()
	socket := filepath.Join(t.TempDir(), "s")
	door, err := sidecar.Socket{Path: socket, Group: -1}.Listen()
	if err != nil {
		t.Fatal(err)
	}
	background(t, func(ctx context.Context) {
		_ = sidecar.NewServer(sidecar.DefaultServerConfig(), insideAuthorizer).Serve(ctx, door)
	})
	return socket
}

// TestRoundTripsThroughTheGateway sends every client, and then a browser, through the gateway to
// real S3 servers that know nothing but the gateway's access key.
func TestRoundTripsThroughTheGateway(t *testing.T) {
	key := clients.Credential{AccessKey: "gateway", Secret: rand.Text()}
	for _, behind := range []struct {
		name  string
		files bool
		start func(*testing.T, clients.Credential) string
	}{
		{"versitygw", true, startVersitygw}, {"radosgw", false, startRadosgw}, {"minio", true, startMinIO},
	} {
		t.Run(behind.name, func(t *testing.T) {
			t.Parallel()
			where := inside
			where.name, where.Dir = behind.name, t.TempDir()
			url := behind.start(t, key)
			where.S3 = startGateway(t, url, key)
			travel(t, where, server{files: behind.files, tags: true})
			t.Run("ACLs", func(t *testing.T) { useACLCalls(t, where, "acl-"+behind.name) })
			t.Run("browser", func(t *testing.T) { browse(t, where) })
		})
	}
}

func TestRoundTripsAtBasicServers(t *testing.T) {
	tier.Long(t, tier.Servers)
	for n, basic := range stage.BasicServers {
		for _, probe := range []string{"unprobed", "probed"} {
			t.Run(basic.Name+" "+probe, func(t *testing.T) {
				t.Parallel()
				key := stage.NewHexKey()
				behind, err := basic.Start(context.Background(), filepath.Dir(inside.Doorward), t.TempDir(), key)
				if err != nil {
					t.Fatal(err)
				}
				t.Cleanup(func() { _ = behind.Kill() })
				credential := clients.Credential{AccessKey: string(key.AccessKeyID), Secret: key.Secret}
				where := inside
				where.name, where.Dir = fmt.Sprint(probe, n), t.TempDir()
				if probe == "probed" {
					runProbe(t, behind.URL, credential, where.Dir)
				}
				where.S3 = startGateway(t, behind.URL, credential, "--state", where.Dir)
				hasFiles := basic.Name != "garage"
				travel(t, where, server{files: hasFiles, turns: hasFiles, trims: true, isBasic: true, lacksPartCopy: basic.Name == "rclone 1.73"})
			})
		}
	}
}

// runProbe saves the findings for a server in a gateway's state directory.
func runProbe(t *testing.T, backend string, key clients.Credential, state string) {
	probe := exec.CommandContext(t.Context(), inside.Doorward, "gateway", "probe", "--backend", backend, "--backend-key-file", writeKeyFile(t, key), "--state", state)
	if out, err := probe.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}

func writeKeyFile(t *testing.T, key clients.Credential) string {
	file := filepath.Join(t.TempDir(), "backend.key")
	if err := os.WriteFile(file, []byte(key.AccessKey+":"+key.Secret+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// startVersitygw starts one without Doorward's IAM.
func startVersitygw(t *testing.T, key clients.Credential) string {
	t.Helper()
	dir, address := t.TempDir(), freeAddress(t)
	objects, metadata := filepath.Join(dir, "objects"), filepath.Join(dir, "metadata")
	for _, dir := range []string{objects, metadata} {
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	run(t, filepath.Join(filepath.Dir(inside.Doorward), "versitygw"), []string{"--quiet", "--port", address, "posix", "--sidecar", metadata, objects}, dir, address,
		"ROOT_ACCESS_KEY="+key.AccessKey, "ROOT_SECRET_KEY="+key.Secret)
	return "http://" + address
}

func startMinIO(t *testing.T, key clients.Credential) string {
	t.Helper()
	tier.Long(t, tier.Servers)
	server, err := stage.StartMinIO(context.Background(), filepath.Join(filepath.Dir(inside.Doorward), "minio"), t.TempDir(), signer(key))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Kill() })
	return server.URL
}

func startRadosgw(t *testing.T, key clients.Credential) string {
	t.Helper()
	ceph := startCeph(t, "")
	if err := ceph.AddKey(t.Context(), "gateway", key.AccessKey, key.Secret); err != nil {
		t.Fatal(err)
	}
	return ceph.URL
}

// startCeph starts a radosgw with further settings.
func startCeph(t *testing.T, settings string) *stage.Ceph {
	t.Helper()
	tier.Long(t, tier.Clients)
	for _, program := range stage.CephPrograms {
		require(t, program)
	}
	ceph, err := stage.StartCeph(context.Background(), t.TempDir(), settings)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := ceph.Close(); err != nil {
			t.Error(err)
		}
	})
	return ceph
}

// awsSDK is the journey of aws-sdk-go-v2.
func (t *trip) awsSDK() {
	ctx, at := t.Context(), aws.String(t.bucket)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	_, err := t.sdk.CreateBucket(ctx, &s3.CreateBucketInput{Bucket: at})
	must(err)
	keys := t.keys(awkward...)
	for _, key := range keys {
		file := t.content(key)
		text, err := os.ReadFile(file)
		must(err)
		upload := &s3.PutObjectInput{Bucket: at, Key: &key, Body: bytes.NewReader(text), ChecksumAlgorithm: types.ChecksumAlgorithmSha256, Tagging: aws.String("team=a%20b")}
		if _, err = t.sdk.PutObject(ctx, upload); err != nil && !t.tags && strings.Contains(err.Error(), "X-Amz-Tagging in PutObject") { // rejected by the gateway
			upload.Body, upload.Tagging = bytes.NewReader(text), nil
			_, err = t.sdk.PutObject(ctx, upload)
		}
		must(err)
		t.arrived(key, file)
		if t.tags {
			tagged, err := t.sdk.GetObjectTagging(ctx, &s3.GetObjectTaggingInput{Bucket: at, Key: &key})
			must(err)
			if len(tagged.TagSet) != 1 || *tagged.TagSet[0].Value != "a b" {
				t.Errorf("%q has the tags %+v", key, tagged.TagSet)
			}
		}
		url, err := s3.NewPresignClient(t.sdk).PresignGetObject(ctx, &s3.GetObjectInput{Bucket: at, Key: &key})
		must(err)
		t.get("presigned "+key, url.URL, file)
	}
	t.holds(keys...)
	_, err = t.sdk.GetObject(ctx, &s3.GetObjectInput{Bucket: at, Key: aws.String("nothing")})
	if missing := new(types.NoSuchKey); !errors.As(err, &missing) {
		t.Errorf("a key that is not there: %v", err)
	}
}

// minio is the journey of minio-go, which signs chunks over plain HTTP.
func (t *trip) minio() {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx := t.Context()
	c, err := minio.New(strings.TrimPrefix(t.S3, "http://"), &minio.Options{Creds: credentials.NewStaticV4(t.cred.AccessKey, t.cred.Secret, t.cred.Token), Region: "us-east-1"})
	must(err)
	must(c.MakeBucket(ctx, t.bucket, minio.MakeBucketOptions{}))
	out := filepath.Join(t.TempDir(), "out")
	for _, key := range t.keys(everyCharacter, "a+b", "plain") {
		file := t.content(key)
		_, err := c.FPutObject(ctx, t.bucket, key, file, minio.PutObjectOptions{ContentType: "text/plain"})
		must(err)
		t.arrived(key, file)
		must(c.FGetObject(ctx, t.bucket, key, out, minio.GetObjectOptions{}))
		t.fetched(key, out, file)
	}
	_, err = c.CopyObject(ctx, minio.CopyDestOptions{Bucket: t.bucket, Object: "copy"}, minio.CopySrcOptions{Bucket: t.bucket, Object: "a+b"})
	must(err)
	t.arrived("copy", t.content("a+b"))
	_, err = c.FPutObject(ctx, t.bucket, "large", t.large, minio.PutObjectOptions{PartSize: 16 << 20})
	must(err)
	t.arrived("large", t.large)
	if t.tags {
		set, err := tags.NewTags(map[string]string{"team": "build"}, true)
		must(err)
		must(c.PutObjectTagging(ctx, t.bucket, "copy", set, minio.PutObjectTaggingOptions{}))
	}
	link, err := c.PresignedGetObject(ctx, t.bucket, "copy", time.Minute, nil)
	must(err)
	t.get("presigned", link.String(), t.content("a+b"))
	doomed := make(chan minio.ObjectInfo, 2)
	doomed <- minio.ObjectInfo{Key: "copy"}
	doomed <- minio.ObjectInfo{Key: "large"}
	close(doomed)
	for failed := range c.RemoveObjects(ctx, t.bucket, doomed, minio.RemoveObjectsOptions{}) {
		t.Errorf("delete %s: %v", failed.ObjectName, failed.Err)
	}
	t.holds(t.keys(everyCharacter, "a+b", "plain")...)
}
