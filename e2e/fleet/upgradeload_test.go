package fleet

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	api "github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/freeport"
	"github.com/doorward/doorward/internal/releases"
	"github.com/doorward/doorward/internal/tier"
)

// TestAnUpgradeUnderLoadFailsNoRequest follows the manual with three nodes and two gateways. Each gateway delays the new cluster
// version until it is upgraded. The store has a person who inherits a Deny, which must apply throughout.
func TestAnUpgradeUnderLoadFailsNoRequest(t *testing.T) {
	tier.Long(t, tier.Fleet)
	release, now := releases.Doorward(t), binary(t, "doorward")
	s, ctx := openFilled(t, release, iam.MinimumLevel, 0), t.Context()
	key := s.provisionMappedPerson()
	backend := s.startBackend()
	gateways := []*installedGateway{s.installGateway("gateway-1", release, backend), s.installGateway("gateway-2", release, backend)}
	for _, bucket := range []string{"pics", "secrets"} {
		_, err := clientOf(gateways[0].url, s.AccessKey, s.SecretKey).CreateBucket(ctx, &s3.CreateBucketInput{Bucket: &bucket})
		s.must(err)
	}
	put := func(g *installedGateway, bucket string) error {
		_, err := clientOf(g.url, key.AccessKeyID, key.SecretAccessKey).PutObject(ctx, &s3.PutObjectInput{Bucket: &bucket, Key: aws.String(g.name), Body: strings.NewReader("a")})
		return err
	}

	var isDone atomic.Bool
	var requests atomic.Int64
	var load sync.WaitGroup
	defer load.Wait()
	defer isDone.Store(true)
	for _, g := range gateways {
		until(t, func() error { return put(g, "pics") })
		person := clientOf(g.url, key.AccessKeyID, key.SecretAccessKey)
		load.Go(func() {
			for !isDone.Load() {
				_, err := person.PutObject(ctx, &s3.PutObjectInput{Bucket: aws.String("pics"), Key: aws.String("load-" + g.name), Body: strings.NewReader("a")})
				if err != nil {
					t.Errorf("%s, after %d requests: %v", g.name, requests.Load(), err)
					return
				}
				requests.Add(1)
			}
		})
	}

	checkDenied := func(g *installedGateway) error {
		if err := put(g, "secrets"); code(err) != "AccessDenied" {
			return fmt.Errorf("%s does not apply the inherited Deny: %w", g.name, err)
		}
		return nil
	}
	for node := range 3 {
		s.must(s.ReplaceNode(ctx, node, now))
		s.run("cluster", "wait", "--voters", "3")
	}
	for _, g := range gateways {
		until(t, func() error { return s.checkDelayedBy(g.name) })
		s.must(s.checkLevel(iam.MinimumLevel))
		s.must(checkDenied(g))
		g.install(now)
		if out, err := exec.CommandContext(ctx, g.program, append(g.args, "--reload", fmt.Sprint(g.ID()))...).CombinedOutput(); err != nil {
			t.Fatalf("reload %s: %v: %s", g.name, err, out)
		}
	}
	until(t, func() error { return s.checkLevel(wire.FeatureLevel) })
	for _, g := range gateways {
		s.must(checkDenied(g))
		s.must(put(g, "pics"))
	}
	t.Logf("%d requests during the upgrade", requests.Load())
}

func (s *filled) run(args ...string) {
	s.t.Helper()
	_, err := s.Doorward(s.t.Context(), 0, args...)
	s.must(err)
}

func (s *filled) checkLevel(want uint16) error {
	has, err := s.snapshot(0)
	if err == nil && has.View.Level() != want {
		err = fmt.Errorf("the cluster version is %d, want %d", has.View.Level(), want)
	}
	return err
}

func (s *filled) checkDelayedBy(host string) error {
	status := exec.CommandContext(s.t.Context(), binary(s.t, "doorward"), "status", "--endpoint", s.API(0))
	status.Env = append(os.Environ(), "AWS_ACCESS_KEY_ID="+s.AccessKey, "AWS_SECRET_ACCESS_KEY="+s.SecretKey)
	out, err := status.CombinedOutput()
	for line := range strings.Lines(string(out)) {
		if strings.Contains(line, host) && strings.Contains(line, fmt.Sprint("delays cluster version ", wire.FeatureLevel)) {
			return nil
		}
	}
	return errors.Join(fmt.Errorf("the status does not name %s: %s", host, out), err)
}

// provisionMappedPerson returns an access key of the provisioned user of [mappedRecords]' SSO user, whose group gets a Deny.
func (s *filled) provisionMappedPerson() api.Credentials {
	c, ctx := s.client(0), s.t.Context()
	scim, _, err := c.CreateSCIMToken(ctx)
	s.must(err)
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, scim.URL+"/Users", strings.NewReader(`{"userName":"ann","externalId":"mapped-person"}`))
	s.must(err)
	r.Header.Set("Authorization", "Bearer "+scim.Token)
	r.Header.Set("Content-Type", "application/scim+json")
	response, err := http.DefaultClient.Do(r)
	s.must(err)
	s.must(response.Body.Close())

	policy, secret := filepath.Join(s.dir, "deny.json"), filepath.Join(s.dir, "secret")
	key := api.Credentials{AccessKeyID: "ann", SecretAccessKey: "Correct-Horse-1"}
	s.must(os.WriteFile(policy, []byte(`{"Version":"2012-10-17","Statement":{"Effect":"Deny","Action":"s3:*","Resource":"arn:aws:s3:::secrets/*"}}`), 0o600))
	s.must(os.WriteFile(secret, []byte(key.SecretAccessKey), 0o600))
	s.run("policy", "create", "no-secrets", policy)
	s.run("group", "attach", "mapped", "no-secrets")
	s.run("user", "attach", "ann", "readwrite")
	s.run("user", "secret", "ann", "--secret-key-file", secret)
	return key
}

// start runs a program until the test ends, and waits until a URL responds.
func (s *filled) start(name, ready string, env []string, program string, args ...string) *process.Process {
	p, err := process.Start(context.WithoutCancel(s.t.Context()), filepath.Join(s.dir, name+".log"), env, program, args...)
	s.must(err)
	s.t.Cleanup(func() { s.must(p.Stop()) })
	s.must(p.Until(s.t.Context(), func() error {
		response, err := http.Get(ready)
		if err == nil && response.StatusCode != http.StatusOK {
			return errors.Join(errors.New(response.Status), response.Body.Close())
		}
		if err == nil {
			err = response.Body.Close()
		}
		return err
	}))
	return p
}

// startBackend returns the flags with which a gateway reaches a new S3 server.
func (s *filled) startBackend() []string {
	free, err := freeport.Addresses(1)
	s.must(err)
	secret, keyFile := rand.Text(), filepath.Join(s.dir, "backend.key")
	s.must(os.WriteFile(keyFile, []byte("gateway:"+secret), 0o600))
	s.start("versitygw", "http://"+free[0]+"/healthz", []string{"ROOT_ACCESS_KEY=gateway", "ROOT_SECRET_KEY=" + secret}, binary(s.t, "versitygw"),
		"--quiet", "--keep-alive", "--health", "/healthz", "--port", free[0], "posix", "--sidecar", s.t.TempDir(), s.t.TempDir())
	return []string{"--backend", "http://" + free[0], "--backend-key-file", keyFile}
}

// installedGateway replicates the store itself, and has its own copy of the program.
type installedGateway struct {
	*process.Process
	store              *filled
	name, url, program string
	args               []string
}

func (s *filled) installGateway(name, program string, backend []string) *installedGateway {
	free, err := freeport.Addresses(2)
	s.must(err)
	token, err := s.Token(s.t.Context(), "sidecar")
	s.must(err)
	dir := s.t.TempDir()
	g := &installedGateway{store: s, name: name, url: "http://" + free[0], program: filepath.Join(dir, "doorward")}
	g.args = append([]string{
		"gateway", "--name", name, "--nodes", strings.Join(s.Peers(), ","), "--store", s.API(0) + "," + s.API(1) + "," + s.API(2),
		"--listen", free[0], "--http", free[1], "--state", filepath.Join(dir, "state"),
	}, backend...)
	g.install(program)
	g.Process = s.start(name, "http://"+free[1]+"/readyz", []string{"DOORWARD_JOIN_TOKEN=" + token}, g.program, g.args...)
	return g
}

func (g *installedGateway) install(program string) {
	content, err := os.ReadFile(program)
	g.store.must(err)
	g.store.must(os.WriteFile(g.program+".new", content, 0o700))
	g.store.must(os.Rename(g.program+".new", g.program))
}
