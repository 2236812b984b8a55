package front

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/freeport"
)

// JobSite is a node and a gateway, both with TLS and the default limits, whose user starts a job array.
type JobSite struct {
	DataPath
	// Tenant is another account's route through the gateway.
	Tenant Route
	// Node and Gateway are the two processes.
	Node, Gateway *process.Process

	gatewayURL string
}

// The users of a [JobSite].
var (
	jobUser     = sigv4.Credentials{AccessKeyID: "job", Secret: "Job-secret-1"}
	revokedUser = sigv4.Credentials{AccessKeyID: "leaver", Secret: "Leaver-secret-1"}
)

// StartJobSite starts the processes, with their files in dir. On error nothing is left running.
func StartJobSite(ctx context.Context, doorward, dir string) (*JobSite, error) {
	s := &JobSite{DataPath: DataPath{Site: Site{dir: dir, content: make([]byte, 4<<10)}, doorward: doorward, serverScheme: "http"}}
	if err := s.startParts(ctx); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func (s *JobSite) startParts(ctx context.Context) (err error) {
	if err := s.issueCertificate(); err != nil {
		return err
	}
	if s.serverAddress, err = s.listen(http.HandlerFunc(s.serve)); err != nil {
		return err
	}
	peer, err := s.startNode(ctx)
	if err != nil {
		return err
	}
	route, err := s.runGateway(ctx, s.clientTLS, "--plain", "--nodes", peer, "--name", "gateway", "--state", filepath.Join(s.dir, "gateway"), "--store", s.Store)
	if err != nil {
		return err
	}
	s.Gateway, s.gatewayURL = route.proxy, route.url
	if s.Tenant, err = s.addTenant(ctx, route, "tenant", portable.Limits{}); err != nil {
		return err
	}
	store, err := s.connect(s.Store)
	if err != nil {
		return err
	}
	for _, user := range []sigv4.Credentials{jobUser, revokedUser} {
		if _, _, err := client.Do(ctx, store, v1.CreateUser, v1.NewUserWith{NewUser: v1.NewUser{Name: string(user.AccessKeyID), SecretKey: user.Secret}}); err != nil {
			return err
		}
	}
	return s.awaitRoute(ctx, s.Tenant)
}

// startNode starts a new store, and returns its peer address.
func (s *JobSite) startNode(ctx context.Context) (peer string, err error) {
	addresses, err := freeport.Addresses(2)
	if err != nil {
		return "", err
	}
	s.Store, s.storeCA = "https://"+addresses[0], s.pemFile
	keyFile := filepath.Join(s.dir, "root.json")
	err = s.run(ctx, filepath.Join(s.dir, "node.log"), nil, func() error { return errors.Join(s.readRootKey(keyFile), checkListening(addresses[0])) },
		s.doorward, "server", "--init", keyFile, "--data", filepath.Join(s.dir, "node"), "--encryption-key-file", filepath.Join(s.dir, "encryption.key"),
		"--listen", addresses[0], "--tls-certificate", s.pemFile, "--tls-key", s.pemFile, "--peer-listen", addresses[1], "--peer-plain", "--peer-gossip", "off")
	s.Node = s.lastProcess()
	return addresses[1], err
}

func (s *JobSite) readRootKey(file string) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	var key struct {
		ID     iam.AccessKeyID `json:"access_key_id"`
		Secret string          `json:"secret_access_key"`
	}
	err = json.Unmarshal(text, &key)
	s.Root = sigv4.Credentials{AccessKeyID: key.ID, Secret: key.Secret}
	return err
}

// Endpoint returns the URL of the gateway, or of the node.
func (s *JobSite) Endpoint(isGateway bool) string {
	if isGateway {
		return s.gatewayURL
	}
	return s.Store
}

// AssumeRoles sends calls at once, each on a new connection from one of 100 addresses, and returns how many have got a session. A
// status that SDKs do not retry is an error.
func (s *JobSite) AssumeRoles(ctx context.Context, endpoint string, calls int) (sessions int, err error) {
	const form = "Action=AssumeRole&Version=2011-06-15&RoleSessionName=job"
	signed, err := http.NewRequestWithContext(ctx, http.MethodPost, endpoint+"/", strings.NewReader(form))
	if err != nil {
		return 0, err
	}
	signed.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if err := sigv4.Sign(signed, jobUser, "us-east-1", sigv4.STS, fmt.Sprintf("%x", sha256.Sum256([]byte(form))), iam.At(time.Now())); err != nil {
		return 0, err
	}
	statuses := make([]int, calls)
	var jobs sync.WaitGroup
	for i := range statuses {
		r := signed.Clone(ctx)
		r.Body = io.NopCloser(strings.NewReader(form))
		jobs.Go(func() { statuses[i] = sendFrom(net.IPv4(127, 0, 1, byte(1+i%100)), s.clientTLS, r) })
	}
	jobs.Wait()
	for _, status := range statuses {
		switch status {
		case http.StatusOK:
			sessions++
		case 0, http.StatusTooManyRequests, http.StatusServiceUnavailable:
		default:
			return sessions, fmt.Errorf("AssumeRole has got the status %d", status)
		}
	}
	return sessions, ctx.Err()
}

// sendFrom returns the status of a request on a new connection, or 0 if the connection has failed.
func sendFrom(source net.IP, config *tls.Config, r *http.Request) int {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: source}}
	response, err := (&http.Transport{DialContext: dialer.DialContext, TLSClientConfig: config, DisableKeepAlives: true}).RoundTrip(r)
	if err != nil {
		return 0
	}
	defer response.Body.Close()
	if _, err := io.Copy(io.Discard, response.Body); err != nil {
		return 0
	}
	return response.StatusCode
}

// Revoke disables a user on a new connection, and reports whether the gateway has confirmed that.
func (s *JobSite) Revoke(ctx context.Context, endpoint string) (isConfirmed bool, err error) {
	store, err := s.connect(endpoint)
	if err != nil {
		return false, err
	}
	_, meta, err := client.Do(ctx, store, v1.UpdateUser, v1.UserChange{Status: "Inactive"}, v1.UserName.Is(string(revokedUser.AccessKeyID)))
	return meta.Fence != nil && meta.Fence.Applied == 1, err
}
