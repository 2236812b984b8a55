package outagetest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/client"
	"github.com/doorward/doorward/sidecar/daemon"
	"github.com/doorward/doorward/store"
)

// needTheStore are the operations that may get 503 in an outage. So may CreateBucket for a new bucket.
var needTheStore = []string{
	"DeleteBucket", "GetBucketPolicy", "PutBucketPolicy", "DeleteBucketPolicy", "GetBucketPolicyStatus",
	"GetPublicAccessBlock", "PutPublicAccessBlock", "DeletePublicAccessBlock",
}

// servedSite has an API, a gateway and a user.
type servedSite struct {
	*host
	user          sigv4.Credentials
	apiRelay      *relay
	isUnavailable atomic.Bool  // the API responds with 503
	calls         atomic.Int32 // that have reached the API
}

func newServedSite(t *testing.T) *servedSite {
	staff := &staff{site: newSite(t), users: make([][kinds]sigv4.Credentials, 1)}
	public := iam.Bucket{Name: "public", Account: iam.FirstAccount, Policy: strings.Replace(allowsAll, `"Action"`, `"Principal":"*","Action"`, 1)}
	staff.commit(iam.CreateRole{Role: role}, iam.PutBucket{Bucket: public})
	staff.issueAll(password, kinds)
	s := &servedSite{host: staff.newHost(), user: staff.users[0][accessKey]}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	api, err := store.Serve(s.node, listener, store.Records{Dir: t.TempDir()}, store.Clients{}, discard)
	must(t, err)
	t.Cleanup(func() { _ = api.Stop() })
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: listener.Addr().String()})
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if s.isUnavailable.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		s.calls.Add(1)
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(front.Close)
	s.apiRelay = newRelay(t, front.Listener.Addr().String())
	s.api = &url.URL{Scheme: "http", Host: s.apiRelay.address()}
	s.start()
	staff.awaitKeys(s.host)
	return s
}

func (s *servedSite) query(service sigv4.Service, form string) *httptest.ResponseRecorder {
	r := httptest.NewRequest("POST", "/", strings.NewReader(form))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.Header.Set("X-Doorward-Wait", "0.1")
	return s.send(r, s.user, regions[0], service, sigv4.HexBody([]byte(form)))
}

// sample is a request in the test vectors of package s3.
type sample struct {
	Operation, Style, Method, Target, Body string
	Headers                                [][2]string
}

func readSamples(t *testing.T) (all []sample) {
	file, err := os.Open("../../authz/s3/testdata/s3-actions.jsonl")
	must(t, err)
	defer file.Close()
	for decoder := json.NewDecoder(file); decoder.More(); {
		var v sample
		must(t, decoder.Decode(&v))
		if v.Style == "path" && v.Operation != "" {
			all = append(all, v)
		}
	}
	const form = "--b\r\nContent-Disposition: form-data; name=\"key\"\r\n\r\nk\r\n" +
		"--b\r\nContent-Disposition: form-data; name=\"file\"; filename=\"f\"\r\n\r\ntext\r\n--b--\r\n"
	return append(all,
		sample{Operation: "CORSPreflight", Method: "OPTIONS", Target: "/public/k", Headers: [][2]string{{"Origin", "https://example.org"}, {"Access-Control-Request-Method", "GET"}}},
		sample{Operation: "PostObject", Method: "POST", Target: "/public", Body: form, Headers: [][2]string{{"Content-Type", "multipart/form-data; boundary=b"}}})
}

func (s *servedSite) sendSample(v sample) int {
	r := httptest.NewRequest(v.Method, v.Target, strings.NewReader(v.Body))
	r.Header.Set("Content-Length", fmt.Sprint(len(v.Body)))
	for _, h := range v.Headers {
		r.Header.Set(h[0], h[1])
	}
	r.Header.Del("Host")
	as := s.user
	if strings.HasPrefix(v.Target, "/public") {
		as = sigv4.Credentials{}
	}
	return s.send(r, as, regions[0], sigv4.S3, sigv4.HexBody([]byte(v.Body))).Code
}

var outages = map[string]func(*servedSite){
	"a refused connection": func(s *servedSite) {
		for _, r := range []*relay{s.peers, s.apiRelay} {
			r.isCut.Store(true)
			r.listener.Close()
		}
	},
	"503": func(s *servedSite) {
		s.peers.isCut.Store(true)
		s.isUnavailable.Store(true)
	},
	"silence": func(s *servedSite) {
		s.peers.isSilent.Store(true)
		s.apiRelay.isSilent.Store(true)
	},
	"replication alone": func(s *servedSite) {
		s.peers.isCut.Store(true)
		if got := s.query(sigv4.STS, "Action=GetSessionToken&Version=2011-06-15"); got.Code != http.StatusOK {
			s.t.Fatalf("a change that the gateway cannot replicate: %d %s", got.Code, got.Body)
		}
	},
}

func TestOnlyTheListedOperationsNeedTheStore(t *testing.T) {
	t.Parallel()
	for name, begin := range outages {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newServedSite(t)
			best, usual := map[string]sample{}, map[string]int{}
			for _, v := range readSamples(t) {
				if known := cmp.Or(usual[v.Operation], 600); known >= 300 {
					if got := s.sendSample(v); got < known {
						best[v.Operation], usual[v.Operation] = v, got
					}
				}
			}
			begin(s)
			var requests sync.WaitGroup
			for o := s3.Operation(1); o < s3.NumOperations; o++ {
				name, mayFail := o.Name(), slices.Contains(needTheStore, o.Name())
				if usual[name] == 0 || usual[name] >= 300 && !mayFail {
					t.Errorf("no sample of %s succeeds even with the store: %d", name, usual[name])
					continue
				}
				requests.Go(func() {
					if got := s.sendSample(best[name]); got != usual[name] && (!mayFail || got != http.StatusServiceUnavailable) {
						t.Errorf("%s gets %d instead of %d", name, got, usual[name])
					}
				})
			}
			requests.Go(func() {
				if got := s.status(s.user, regions[0], "PUT", "/new-bucket"); got != http.StatusServiceUnavailable {
					t.Errorf("the creation of a new bucket gets %d", got)
				}
			})
			if got := s.query(sigv4.STS, "Action=GetCallerIdentity&Version=2011-06-15").Code; (got == http.StatusServiceUnavailable) == (name == "replication alone") {
				t.Errorf("GetCallerIdentity gets %d", got)
			}
			s.wantHealth(http.StatusOK)
			requests.Wait()
		})
	}
}

func TestTheGuaranteesListTheOperationsThatNeedTheStore(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/store-outage.md")
	must(t, err)
	if list := strings.Join(needTheStore, ", "); !strings.Contains(string(page), list) {
		t.Errorf("store-outage.md lacks: %s", list)
	}
}

func (s *servedSite) wantHealth(want int) {
	s.t.Helper()
	for _, check := range []string{"live", "ready", "cluster/read"} {
		if got := s.status(sigv4.Credentials{}, "", "GET", "/minio/health/"+check); got != want {
			s.t.Errorf("the check %s returns %d, want %d", check, got, want)
		}
	}
}

func TestHealthChecksFailWhileTheGatewayCannotAuthorize(t *testing.T) {
	t.Parallel()
	s := newServedSite(t)
	path := filepath.Join(s.state, "s")
	listener, err := sidecar.Socket{Path: path, Group: -1}.Listen()
	must(t, err)
	sockets := daemon.Sockets{Frames: listener, Server: sidecar.DefaultServerConfig(), Log: discard}.Open(s.sidecar)
	defer sockets.Stop()
	socket, err := client.New(client.Config{Socket: path})
	must(t, err)
	defer socket.Close()
	s.peers.isCut.Store(true)
	for _, want := range []int{http.StatusOK, http.StatusServiceUnavailable} {
		for _, way := range []gateway.Sidecar{gateway.Inside{Authorizer: s.sidecar}, gateway.NewSocket(socket, discard)} {
			s.useSidecar(way)
			s.wantHealth(want)
		}
		if found := gateway.NewSocket(socket, discard).Diagnose(); (len(found) == 0) != (want == http.StatusOK) {
			t.Errorf("/readyz should return %d, but has the conditions %v", want, found)
		}
		s.advance(time.Hour)
	}
}

func TestOnlyTheOwnerCreatesAnExistingBucketWithoutTheStore(t *testing.T) {
	t.Parallel()
	s := newServedSite(t)
	const tenant = "111111111111"
	root := iam.AccessKey{ID: "AKIATENANT", Secret: iam.Sealed("unused"), Status: iam.Active}
	s.commit(iam.CreateAccount{Account: iam.Account{ID: tenant, Name: "tenant"}, RootKey: root})
	s.commit(iam.PutBucket{Bucket: iam.Bucket{Name: "theirs", Account: tenant}})
	must(t, s.sidecar.Wait(t.Context(), s.node.View().Index()))
	if got := s.status(s.user, regions[0], "PUT", "/ours"); got != http.StatusOK || s.calls.Load() == 0 {
		t.Errorf("with the store: %d, after %d calls to it", got, s.calls.Load())
	}
	outages["a refused connection"](s)
	if got := s.status(s.user, regions[0], "PUT", "/theirs"); got != http.StatusServiceUnavailable {
		t.Errorf("another account's bucket: %d", got)
	}
	if got := s.status(sigv4.Credentials{}, "", "PUT", "/ours"); got != http.StatusForbidden {
		t.Errorf("an anonymous caller: %d", got)
	}
}
