package fleet

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/iam/types"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"golang.org/x/net/dns/dnsmessage"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

const hangSecret = "Correct-Horse-1"

// TestTheServiceContinuesWhileOnePartHangs makes each disk, log and name server hang in turn, under load. The part recovers only
// when its subtest has ended.
func TestTheServiceContinuesWhileOnePartHangs(t *testing.T) {
	s := newHangSite(t)
	leader, follower, gateway := s.nodes[0], s.nodes[1], s.gateways[0]
	stopLoad := s.startLoad(t)
	type accident struct {
		name  string
		cause func(*testing.T)
		at    *hangHost
		codes []string // that the status must report for that host
	}
	accidents := []accident{
		{"the leader's audit log", leader.audit.freeze, leader, []string{"disk_stalled"}},
		{"the leader's history", leader.history.freeze, leader, []string{"disk_stalled"}},
		{"the leader's log and disk", func(t *testing.T) {
			leader.log.block(t)
			leader.disk.freeze(t)
		}, leader, []string{"disk_stalled", "log_blocked"}},
		{"a follower's disk", follower.disk.freeze, follower, []string{"disk_stalled"}},
		{"the log of a follower that is then elected", func(t *testing.T) {
			follower.log.block(t)
			s.elect(t, follower)
		}, follower, []string{"log_blocked"}},
		{"a gateway's disk", func(t *testing.T) {
			gateway.disk.freeze(t)
			s.restartNodes(t)
			s.checkUnconfirmed(t, gateway)
			s.awaitCondition(t, gateway, "host_disk_stalled")
			must(t, gateway.cmd.Process.Signal(syscall.SIGUSR2)) // a reload could not complete
		}, gateway, []string{"settings_rejected"}},
		{"a gateway's logs", func(t *testing.T) {
			gateway.log.block(t)
			s.restartNodes(t)
		}, gateway, []string{"log_blocked"}},
		{"DNS with SERVFAIL", func(t *testing.T) { s.dns.fail(t, dnsmessage.RCodeServerFailure) }, nil, nil},
		{"DNS, and then the leader dies", func(t *testing.T) {
			t.Cleanup(func() { s.start(t, leader) })
			s.dns.hang(t)
			leader.kill()
		}, nil, nil},
	}
	rounds := 1
	if tier.IsSelected(t, tier.Fleet) {
		rounds = 10 // chance decides which write hangs first
	}
	accidents = append(accidents, slices.Repeat([]accident{{"the only disk of a leader", func(t *testing.T) {
		s.elect(t, follower)
		for range 10 { // until the load has resumed
			until(t, func() error { return assumeRole(gateway) })
		}
		follower.disk.freeze(t)
	}, follower, []string{"disk_stalled"}}}, rounds)...)
	for i, a := range accidents {
		t.Run(a.name, func(t *testing.T) {
			s.awaitRecovery(t)
			s.elect(t, leader)
			victim := fmt.Sprint("victim", i)
			s.createUser(t, victim)
			s.awaitReads(t, victim, "")
			a.cause(t)
			began := time.Now()
			for _, code := range a.codes {
				s.awaitCondition(t, a.at, code)
			}
			t.Log("reported after", time.Since(began))
			for _, g := range s.gateways {
				until(t, func() error { return assumeRole(g) })
			}
			t.Log("sessions work after", time.Since(began))
			until(t, func() error { return s.setKeyStatus(s.gateways[1], victim, "Inactive") })
			s.awaitReads(t, victim, "InvalidAccessKeyId")
			s.awaitReads(t, "app", "")
		})
	}
	s.awaitRecovery(t)
	stopLoad()

	t.Run("a leader without file descriptors hands over", func(t *testing.T) {
		s.elect(t, leader)
		s.awaitRecovery(t)
		limit(t, leader.cmd.Process.Pid, syscall.RLIMIT_NOFILE, 3)
		defer limit(t, leader.cmd.Process.Pid, syscall.RLIMIT_NOFILE, 1024)
		wait.Until(t, "another node leads", func() bool { return follower.isLeader() || s.nodes[2].isLeader() })
		until(t, func() error { return assumeRole(follower) })
	})
	t.Run("plain HTTP uses no cached address", func(t *testing.T) {
		defer func(all []*hangHost) { s.gateways = all }(s.gateways)
		s.gateways = nil
		s.addGateway(t, "named", s.namedBackend)
		s.awaitReads(t, "app", "")
		s.dns.fail(t, dnsmessage.RCodeServerFailure)
		s.awaitReads(t, "app", "ServiceUnavailable")
	})
	t.Run("a blocked log does not prevent an exit", func(t *testing.T) {
		for _, h := range []*hangHost{gateway, follower} {
			h.log.block(t)
			h.stop(t)
		}
	})
}

func (s *hangSite) createUser(t *testing.T, name string) {
	until(t, func() error {
		_, said, err := s.run(s.nodes[0], "user", "create", name, "--secret-key-file", secretFile(t), "--policy", "readwrite")
		if strings.Contains(said, "EntityAlreadyExists") { // an earlier attempt was applied
			return nil
		}
		return err
	})
}

// startLoad reads, assumes roles and revokes a key at each gateway. No read may fail.
func (s *hangSite) startLoad(t *testing.T) (stop func()) {
	s.createUser(t, "app")
	s.createUser(t, "toggled")
	app := clientOf(s.gateways[0].url, "app", hangSecret)
	until(t, func() error {
		_, _ = app.CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: aws.String("pics")}) // the upload shows the result
		return expectCode(put(t.Context(), app), "")
	})
	s.awaitReads(t, "app", "")
	ctx, cancel := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	repeat := func(call func()) {
		clients.Go(func() {
			for ctx.Err() == nil {
				if !s.isElecting.Load() {
					call()
				}
				time.Sleep(40 * time.Millisecond)
			}
		})
	}
	var failedReads atomic.Int64
	for _, g := range s.gateways {
		repeat(func() {
			if got := readObject(g, "app"); got != "" && failedReads.Add(1) <= 5 {
				t.Errorf("a read at %s has failed at %v: %s", g.name, time.Now(), got)
			}
		})
		for range 3 { // changes may fail during an election
			repeat(func() { _ = assumeRole(g) })
		}
		repeat(func() {
			_ = s.setKeyStatus(g, "toggled", "Inactive")
			_ = s.setKeyStatus(g, "toggled", "Active")
		})
	}
	stop = func() {
		cancel()
		clients.Wait()
	}
	t.Cleanup(stop)
	return stop
}

// hangTimeout ends the calls that a part has made hang.
const hangTimeout = 20 * time.Second

var hangClient = &http.Client{Timeout: hangTimeout, Transport: &http.Transport{MaxIdleConnsPerHost: 16}}

func signAs(at *hangHost, id, secret string) aws.Config {
	return aws.Config{
		BaseEndpoint: &at.url, Region: "us-east-1", RetryMaxAttempts: 1, HTTPClient: hangClient,
		Credentials: credentials.NewStaticCredentialsProvider(id, secret, ""),
	}
}

func readObject(at *hangHost, user string) (errorCode string) {
	client := s3.NewFromConfig(signAs(at, user, hangSecret), func(o *s3.Options) { o.UsePathStyle = true })
	object, err := client.GetObject(context.Background(), &s3.GetObjectInput{Bucket: aws.String("pics"), Key: aws.String("a")})
	if err == nil {
		defer object.Body.Close()
		_, err = io.Copy(io.Discard, object.Body)
	}
	return code(err)
}

func assumeRole(at *hangHost) error {
	in := &sts.AssumeRoleInput{RoleArn: aws.String("arn:aws:iam::000000000000:role/none"), RoleSessionName: aws.String("load")}
	_, err := sts.NewFromConfig(signAs(at, "app", hangSecret)).AssumeRole(context.Background(), in)
	return err
}

func (s *hangSite) setKeyStatus(at *hangHost, user string, status types.StatusType) error {
	in := &iam.UpdateAccessKeyInput{UserName: &user, AccessKeyId: &user, Status: status}
	_, err := iam.NewFromConfig(signAs(at, s.root.ID, s.root.Secret)).UpdateAccessKey(context.Background(), in)
	return err
}

func expectCode(got, want string) error {
	if got != want {
		return fmt.Errorf("the error code is %q, want %q", got, want)
	}
	return nil
}

func (s *hangSite) awaitReads(t *testing.T, user, errorCode string) {
	t.Helper()
	for _, g := range s.gateways {
		until(t, func() error { return expectCode(readObject(g, user), errorCode) })
	}
}

// checkUnconfirmed fails unless the report of a revocation names a gateway.
func (s *hangSite) checkUnconfirmed(t *testing.T, g *hangHost) {
	s.createUser(t, "unconfirmed")
	s.awaitReads(t, "unconfirmed", "") // so it has reconnected
	out, said, err := s.run(s.nodes[0], "user", "disable", "unconfirmed")
	if report := string(out) + said; !strings.Contains(report, g.name) {
		t.Errorf("%s has confirmed a change that it has not saved: %s, %v", g.name, report, err)
	}
}

// awaitStatus reads the status at the node that never hangs, until the presence of a matching row is as wanted.
func (s *hangSite) awaitStatus(t *testing.T, want bool, matches func(v1.Check) bool) {
	t.Helper()
	until(t, func() error {
		out, said, _ := s.run(s.nodes[2], "status", "--output", "json") // it fails for an outage
		var status v1.Health
		if json.Unmarshal(out, &status) != nil || slices.ContainsFunc(status.Checks, matches) != want {
			time.Sleep(200 * time.Millisecond)
			return fmt.Errorf("the status is %s%s", out, said)
		}
		return nil
	})
}

func (s *hangSite) awaitCondition(t *testing.T, at *hangHost, code string) {
	t.Helper()
	s.awaitStatus(t, true, func(c v1.Check) bool { return c.Code == code && strings.Contains(c.Name, at.name) })
}

func (s *hangSite) awaitRecovery(t *testing.T) {
	t.Helper()
	s.administer(t, "cluster", "wait", "--voters", "3")
	s.awaitStatus(t, false, func(c v1.Check) bool {
		return slices.Contains([]string{"disk_stalled", "host_disk_stalled", "log_blocked", "host_disconnected"}, c.Code)
	})
}
