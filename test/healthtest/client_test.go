//go:build linux

package healthtest

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// transport connects a host to the others. The virtual network is its only way out.
func (s *site) transport(host string) *http.Transport {
	return &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
			return s.Carrier(host).Dial(ctx, address)
		},
	}
}

// request is an HTTP request of a client. It is signed if it has a key.
type request struct {
	method, url, body string
	header            http.Header
	key               sigv4.Credentials
	service           sigv4.Service
	skew              time.Duration // of the client's clock
}

// send returns the body of the response, or an error unless its status is 2xx.
func (s *site) send(r request) (string, error) {
	out, err := http.NewRequest(r.method, r.url, strings.NewReader(r.body))
	s.must(err)
	for name, values := range r.header {
		out.Header[name] = values
	}
	if r.key.AccessKeyID != "" {
		s.must(sigv4.Sign(out, r.key, "us-east-1", r.service, sigv4.HexBody([]byte(r.body)), iam.At(time.Now().Add(r.skew))))
	}
	transport := s.transport("client")
	transport.TLSClientConfig = &tls.Config{RootCAs: s.trusted}
	response, err := (&http.Client{Transport: transport, Timeout: 30 * time.Second}).Do(out)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode >= 300 {
		err = fmt.Errorf("%s %s: %s %s", r.method, r.url, response.Status, body)
	}
	return string(body), err
}

func (s *site) callV1(key sigv4.Credentials, endpoint, route string, in, out any) error {
	method, path, _ := strings.Cut(route, " ")
	var body []byte
	if in != nil {
		var err error
		body, err = json.Marshal(in)
		s.must(err)
	}
	text, err := s.send(request{method: method, url: endpoint + path, body: string(body), key: key, service: sigv4.IAM, skew: s.skew, header: http.Header{"Content-Type": {"application/json"}}})
	if err != nil || out == nil {
		return err
	}
	return json.Unmarshal([]byte(text), out)
}

// administer makes a call as the operator, once the observed node is ready for it.
func (s *site) administer(route string, in, out any) {
	s.t.Helper()
	s.await("the node is ready for "+route, time.Minute, func() error { return s.get(s.api(s.observed) + "/readyz") })
	s.must(s.callV1(s.root, s.api(s.observed), route, in, out))
}

func (s *site) get(url string) error {
	_, err := s.send(request{method: "GET", url: url})
	return err
}

func newQuery(endpoint, action string, parameters ...string) request {
	form := url.Values{"Action": {action}, "Version": {"2010-05-08"}}
	for pair := range slices.Chunk(parameters, 2) {
		form.Set(pair[0], pair[1])
	}
	return request{method: "POST", url: endpoint + "/", body: form.Encode(), service: sigv4.IAM, header: http.Header{"Content-Type": {"application/x-www-form-urlencoded"}}}
}

func (s *site) callIAM(endpoint, action string, parameters ...string) error {
	r := newQuery(endpoint, action, parameters...)
	r.key = s.root
	_, err := s.send(r)
	return err
}

// callS3 sends a request as ann to the first gateway.
func (s *site) callS3(method, path string, header http.Header) error {
	_, err := s.send(request{method: method, url: s.gateways[0].url() + path, header: header, key: s.ann, service: sigv4.S3})
	return err
}

func (s *site) read() error { return s.callS3("GET", "/data/report", nil) }

func (s *site) changeAt(endpoint string) error {
	s.users++
	return s.callIAM(endpoint, "CreateUser", "UserName", fmt.Sprint("user", s.users))
}

// change creates a user through the first gateway.
func (s *site) change() error { return s.changeAt(s.gateways[0].url()) }

// changeAt returns a client that knows only one node.
func changeAt(node int) func(*site) error {
	return func(s *site) error { return s.changeAt(s.api(node)) }
}

// onboard creates a user at node 0, who then reads through the newest gateway.
func (s *site) onboard() error {
	s.users++
	key := sigv4.Credentials{AccessKeyID: iam.AccessKeyID(fmt.Sprint("user", s.users)), Secret: s.ann.Secret}
	user := v1.NewUserWith{NewUser: v1.NewUser{Name: string(key.AccessKeyID), SecretKey: key.Secret}, Policies: []iam.ARN{"arn:aws:iam::aws:policy/AmazonS3FullAccess"}}
	if err := s.callV1(s.root, s.api(0), "POST /v1/users", user, nil); err != nil {
		return err
	}
	_, err := s.send(request{method: "GET", url: s.gateways[len(s.gateways)-1].url() + "/data/report", key: key, service: sigv4.S3})
	return err
}

// work is what the users of a site do all day.
func (s *site) work() error { return errors.Join(s.read(), s.change()) }

func (s *site) status() (status *v1.Health, err error) {
	err = s.callV1(s.root, s.api(s.observed), "GET /v1/health", nil, &status)
	return status, err
}

var gaugeLine = regexp.MustCompile(`(?m)^doorward_health_condition\{.*code="(\w+)".*\} ([01])$`)

// readGauge returns the codes of the conditions that a process exports as 1.
func (s *site) readGauge(endpoint string) map[string]bool {
	text, err := s.send(request{method: "GET", url: endpoint + "/metrics"})
	s.must(err)
	series, codes := gaugeLine.FindAllStringSubmatch(text, -1), map[string]bool{}
	if len(series) == 0 {
		s.t.Fatalf("%s has no gauge", endpoint)
	}
	for _, match := range series {
		if match[2] == "1" {
			codes[match[1]] = true
		}
	}
	return codes
}

// checkReadiness fails unless exactly the named ones of the running processes are not ready.
func (s *site) checkReadiness(unready []string) error {
	running := map[string]string{}
	for i := range s.apis {
		running[fmt.Sprint("node", i)] = s.api(i)
	}
	for _, g := range s.gateways {
		if g.isRunning() {
			running[g.name] = g.healthURL()
		}
	}
	for name, endpoint := range running {
		if err := s.get(endpoint + "/readyz"); (err != nil) != slices.Contains(unready, name) {
			return fmt.Errorf("/readyz of %s: %v, want only %q to fail", name, err, unready)
		}
	}
	return nil
}
