package shutdown

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

var readWrite = (&iam.Policy{Account: iam.FirstAccount, Name: "readwrite"}).ARN()

// A scenario starts a site, and returns the service to stop. If it also returns the node, that service has to restart without it.
type scenario func(*site) (stopped, node *service)

var scenarios = map[string]scenario{
	"node": func(s *site) (stopped, node *service) {
		stopped = s.startNode()
		s.startFollower("gateway", s.startBackend()...)
		return stopped, nil
	},
	"sidecar": func(s *site) (stopped, node *service) {
		node = s.startNode()
		stopped = s.startFollower("sidecar", "--socket", s.path("socket"))
		health := s.reserveAddress()
		s.startService(health, nil, append([]string{"gateway", "--sidecar-socket", s.path("socket"), "--state", s.path("gateway"), "--http", health}, s.startBackend()...)...)
		return stopped, node
	},
	"gateway": func(s *site) (stopped, node *service) {
		node = s.startNode()
		return s.startFollower("gateway", s.startBackend()...), node
	},
	"standalone": func(s *site) (stopped, node *service) {
		return s.startStandalone(), nil
	},
}

func TestAServiceThatIsStoppedDuringChangesRestartsWithItsState(t *testing.T) {
	for name, start := range scenarios {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t)
			stopped, node := start(s)
			s.must(s.createUser(t.Context(), s.newClient(), "alice"))
			s.waitForStatus(http.StatusOK, "alice", "PUT", "/bucket")
			for round := range tier.Rounds(t, 5, 100) {
				s.restartDuringChanges(round, stopped, node)
			}
		})
	}
}

func (s *site) restartDuringChanges(round int, stopped, node *service) {
	admin, revoked := s.newClient(), fmt.Sprint("revoked-", round)
	s.must(s.createUser(s.Context(), admin, revoked))
	s.waitForStatus(http.StatusOK, revoked, "HEAD", "/bucket")

	ctx, cancel := context.WithCancel(s.Context())
	var clients sync.WaitGroup
	defer clients.Wait()
	defer cancel()
	var users, objects acknowledged
	for worker := range 2 {
		prefix := fmt.Sprintf("%d-%d-", round, worker)
		clients.Go(func() {
			users.repeat(ctx, prefix, func(name string) error { return s.createAndRevoke(ctx, admin, name) })
		})
		clients.Go(func() {
			objects.repeat(ctx, prefix, func(name string) error { return s.upload(ctx, name) })
		})
	}
	wait.Until(s, "changes and uploads succeed", func() bool { return min(len(users.list()), len(objects.list())) > round%5 })
	meta, err := admin.DetachPolicy(ctx, client.UserNamed(revoked), readWrite)
	s.must(err)
	stopped.stop()
	cancel()
	clients.Wait()

	if node != nil {
		node.stop()
	}
	stopped.start()
	s.waitForStatus(http.StatusOK, "alice", "HEAD", "/bucket")
	// A follower confirms the denial of a new key with the store, and returns 503 if it cannot.
	if status, _, err := s.send(s.Context(), revoked, "HEAD", "/bucket", ""); status != http.StatusForbidden && status != http.StatusServiceUnavailable {
		s.Fatalf("round %d: a revoked user gets %d, %v; the fence was %+v", round, status, err, meta.Fence)
	}
	s.checkObjects(objects.list())
	if node != nil {
		node.start()
	}
	s.waitForStatus(http.StatusForbidden, revoked, "HEAD", "/bucket")
	s.checkUsers(users.list())
}

// acknowledged collects the names of the changes that have succeeded.
type acknowledged struct {
	mu    sync.Mutex
	names []string
}

// repeat makes changes with new names until ctx is done. A change that fails may or may not have taken effect.
func (a *acknowledged) repeat(ctx context.Context, prefix string, change func(name string) error) {
	for i := 0; ctx.Err() == nil; i++ {
		name := fmt.Sprint(prefix, i)
		if change(name) != nil {
			time.Sleep(time.Millisecond)
			continue
		}
		a.mu.Lock()
		a.names = append(a.names, name)
		a.mu.Unlock()
	}
}

func (a *acknowledged) list() []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.names)
}

func (s *site) createUser(ctx context.Context, admin *client.Client, name string) error {
	_, err := client.Change(ctx, admin, v1.CreateUser, v1.NewUserWith{NewUser: v1.NewUser{Name: name, SecretKey: secret}, Policies: []iam.ARN{readWrite}})
	return err
}

// createAndRevoke includes a revocation, which followers write to their disks before they acknowledge it.
func (s *site) createAndRevoke(ctx context.Context, admin *client.Client, name string) error {
	if err := s.createUser(ctx, admin, name); err != nil {
		return err
	}
	_, err := admin.DetachPolicy(ctx, client.UserNamed(name), readWrite)
	return err
}

func (s *site) checkUsers(names []string) {
	admin := s.newClient()
	for _, name := range names {
		if attached, err := admin.ListAttached(s.Context(), client.UserNamed(name)); err != nil || len(attached) > 0 {
			s.Fatalf("user %s was created, and its policy detached, but it has %v, %v", name, attached, err)
		}
	}
}

// upload stores an object whose content is its name.
func (s *site) upload(ctx context.Context, name string) error {
	status, _, err := s.send(ctx, "alice", "PUT", "/bucket/"+name, name)
	if err == nil && status != http.StatusOK {
		return fmt.Errorf("status %d", status)
	}
	return err
}

func (s *site) checkObjects(names []string) {
	for _, name := range names {
		if status, content, err := s.send(s.Context(), "alice", "GET", "/bucket/"+name, ""); content != name {
			s.Fatalf("object %s was uploaded, but its download returns %d %q, %v", name, status, content, err)
		}
	}
}

// waitForStatus allows for the time in which a gateway reconnects, or receives a new user.
func (s *site) waitForStatus(want int, user, method, path string) {
	s.Helper()
	wait.Until(s, fmt.Sprint(method, " ", path, " returns ", want, " for ", user), func() bool {
		status, _, _ := s.send(s.Context(), user, method, path, "")
		return status == want
	})
}

func (s *site) send(ctx context.Context, user, method, path, body string) (status int, content string, err error) {
	request, err := http.NewRequestWithContext(ctx, method, "http://"+s.s3+path, strings.NewReader(body))
	if err != nil {
		return 0, "", err
	}
	request.Close = true
	key := sigv4.Credentials{AccessKeyID: iam.AccessKeyID(user), Secret: secret}
	if err := sigv4.Sign(request, key, "us-east-1", sigv4.S3, sigv4.HexBody([]byte(body)), iam.At(time.Now())); err != nil {
		return 0, "", err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	return response.StatusCode, string(text), err
}
