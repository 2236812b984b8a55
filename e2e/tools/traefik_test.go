package tools

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go"

	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/internal/freeport"
)

func init() { register("traefik", testTraefik) }

// keysThatProxiesChange have characters that a proxy could decode, reject or clean.
var keysThatProxiesChange = []string{"plain", "a b+c", "ü/日本", "100%", "a%2Fb", "a;b", "a?b#c", `a\b`, "d=1/x:y,z@(1)[2]'*!~"}

func testTraefik(t *testing.T, _ tool) {
	t.Run("load-balancer", testTraefikBeforeAGateway)
	t.Run("sidecar", testTraefikWithASidecar)
}

// startTraefik replaces ADDRESS and ROUTES in the static configuration, and returns the administrator's client and its endpoint.
func startTraefik(t *testing.T, s site, static, routes string) (*s3.Client, string) {
	address, err := freeport.Address()
	check(t, err)
	dir := t.TempDir()
	static = strings.NewReplacer("ADDRESS", address, "ROUTES", dir+"/routes.yml").Replace(static)
	writeFile(t, dir+"/traefik.yml", static+"global: {checkNewVersion: false, sendAnonymousUsage: false}\n")
	writeFile(t, dir+"/routes.yml", routes)
	client := newS3Client("http://"+address, s.adminEnv())
	isReady := func() error {
		_, err := client.HeadBucket(t.Context(), &s3.HeadBucketInput{Bucket: new("photos")})
		return err
	}
	startService(t, isReady, "traefik", "--configFile", dir+"/traefik.yml")
	return client, "http://" + address
}

// readPhoto returns an object's content, or the code of the error.
func readPhoto(t *testing.T, client *s3.Client, key string) string {
	object, err := client.GetObject(t.Context(), &s3.GetObjectInput{Bucket: new("photos"), Key: &key})
	if failure, ok := errors.AsType[smithy.APIError](err); ok {
		return failure.ErrorCode()
	}
	check(t, err)
	defer object.Body.Close()
	content, err := io.ReadAll(object.Body)
	check(t, err)
	return string(content)
}

const routeToGateway = `http:
  routers: {s3: {rule: 'PathPrefix("/")', service: s3}}
  services: {s3: {loadBalancer: {servers: [{url: %q}]}}}
`

func testTraefikBeforeAGateway(t *testing.T) {
	s := startSite(t)
	s.put(t, "photos", "")
	static := manualBlock(t, "load-balancer.md", "entryPoints:", ":443", "ADDRESS") + "providers: {file: {filename: ROUTES}}\n"
	proxied, _ := startTraefik(t, s, static, fmt.Sprintf(routeToGateway, s.Gateway))
	direct := newS3Client(s.Gateway, s.adminEnv())
	for _, key := range keysThatProxiesChange {
		_, err := proxied.PutObject(t.Context(), &s3.PutObjectInput{Bucket: new("photos"), Key: &key, Body: strings.NewReader(key)})
		if got := readPhoto(t, direct, key); err != nil || got != key {
			t.Errorf("%s: the gateway has %q after an upload with the error %v", key, got, err)
		}
	}
	for _, key := range []string{"a//b", "a/../plain"} { // the built-in server stores no such keys
		if got, want := readPhoto(t, proxied, key), readPhoto(t, direct, key); got != want {
			t.Errorf("%s: %s through Traefik, but %s at the gateway", key, got, want)
		}
	}

	file := t.TempDir() + "/slow"
	content := strings.Repeat("x", 7000<<10) // 70 seconds at the rate below; Traefik's default allows 60
	writeFile(t, file, content)
	upload, err := s3.NewPresignClient(proxied).PresignPutObject(t.Context(), &s3.PutObjectInput{Bucket: new("photos"), Key: new("slow")})
	check(t, err)
	run(t, "", nil, "curl", "-fsS", "--limit-rate", "100K", "--upload-file", file, upload.URL)
	if readPhoto(t, direct, "slow") != content {
		t.Error("the slow upload is incomplete")
	}
}

// testTraefikWithASidecar runs deploy/traefik before a server that returns the path and the user that it has received.
func testTraefikWithASidecar(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.Contains(fmt.Sprint(r.Header), "forged") {
			t.Errorf("the server received a forged identity: %v", r.Header)
		}
		fmt.Fprint(w, r.URL.Path, " ", r.Header.Get("X-Auth-User"))
	}))
	defer server.Close()
	sidecar, err := freeport.Address()
	check(t, err)
	s := startSite(t, "--http", sidecar)
	s.put(t, "photos", "")
	addresses := strings.NewReplacer("127.0.0.1:8080", "ADDRESS", "/etc/traefik/doorward.yml", "ROUTES", "127.0.0.1:8475", sidecar, "http://127.0.0.1:9000", server.URL)
	read := func(name string) string {
		return addresses.Replace(readFile(t, repositoryPath(t, "deploy/traefik", name)))
	}
	_, endpoint := startTraefik(t, s, read("traefik.yml"), read("doorward.yml"))
	printed := s.createApplication(t, "doorward user create app --generate --bucket photos --prefix own/ --access read --application")
	client := newS3Client(endpoint, strings.Fields(printed.section(t, ".env")))
	for _, key := range append(stage.AwkwardKeys(), keysThatProxiesChange...) {
		if got, want := readPhoto(t, client, "own/"+key), "/photos/own/"+key+" app"; got != want {
			t.Errorf("the server received %q, want %q", got, want)
		}
	}
	if got := readPhoto(t, client, "other/a"); got != "AccessDenied" {
		t.Errorf("a key outside the grant returns %q", got)
	}

	download, err := s3.NewPresignClient(client).PresignGetObject(t.Context(), &s3.GetObjectInput{Bucket: new("photos"), Key: new("own/a")})
	check(t, err)
	r, err := http.NewRequest(http.MethodGet, download.URL, nil)
	check(t, err)
	stage.ForgeIdentity(r.Header, "forged")
	response, err := http.DefaultClient.Do(r)
	check(t, err)
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		t.Errorf("a request with a forged identity got %s", response.Status)
	}
}
