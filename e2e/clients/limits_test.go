package clients_test

import (
	"context"
	"crypto/rand"
	_ "embed"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/doorward/doorward/e2e/clients"
	front "github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/sidecar/protocol"
)

// waiting notes who had to wait.
type waiting struct {
	front.Inside
	mu   sync.Mutex
	keys map[string]bool
}

func (w *waiting) Turn(ctx context.Context, t *protocol.Turn) (protocol.TurnAnswer, error) {
	answer, err := w.Inside.Turn(ctx, t)
	if answer.Wait > 0 {
		w.mu.Lock()
		w.keys[t.AccessKey] = true
		w.mu.Unlock()
	}
	return answer, err
}

// slowed is a client whose user may make 50 requests and move 20 MB in a second.
type slowed struct {
	*testing.T
	clients.Site
	cred       clients.Credential
	bucket     string
	full, copy string // folders: one with more than that, and where the client fetches it to
}

func (s *slowed) must(got clients.Outcome) {
	s.Helper()
	if !got.OK {
		s.Fatal(got.Output)
	}
}

//go:embed limits.py
var botoAtALimit string

// TestClientsWorkAtALimit: they get slower, and see no error. None of them tries a second time.
func TestClientsWorkAtALimit(t *testing.T) {
	tier.Long(t, tier.Clients)
	requireAll(t)
	full := t.TempDir()
	large := make([]byte, 30e6)
	_, _ = rand.Read(large)
	files := map[string][]byte{"large": large}
	for n := range 80 {
		files[fmt.Sprintf("small/%d", n)] = []byte(rand.Text())
	}
	for name, content := range files {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(full, name)), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(full, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	key := clients.Credential{AccessKey: "gateway", Secret: rand.Text()}
	turns := &waiting{Inside: front.Inside{Authorizer: insideAuthorizer}, keys: map[string]bool{}}
	_, address := gatewayHere(t, startVersitygw(t, key), key, turns)
	for name, play := range map[string]func(*slowed){
		"awscli": (*slowed).awscli, "boto3": (*slowed).boto3, "rclone": (*slowed).rclone, "restic": (*slowed).restic, "s3cmd": (*slowed).s3cmd,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			user := "slow-" + name
			call(t, inside, inside.root, nil, "iam", "CreateUser", input{"UserName": user})
			call(t, inside, inside.root, nil, "iam", "PutUserPolicy", input{"UserName": user, "PolicyName": "p", "PolicyDocument": wide})
			must(t, clients.Doorward(t.Context(), inside.Site, inside.root, "user", "limit", user, "--requests-per-second", "50", "--upload-per-second", "20MB", "--download-per-second", "20MB"))
			s := &slowed{T: t, Site: inside.Site, cred: createKey(t, inside, user), bucket: user, full: full, copy: t.TempDir()}
			s.S3, s.Dir = address, t.TempDir()
			s.must(clients.MakeBucket(t.Context(), s.Site, s.cred, s.bucket))
			insideAuthorizer.Turn(&protocol.Turn{AccessKey: s.cred.AccessKey, Requests: 500}) // as after a long list for DeleteObjects
			play(s)
			for name, want := range files {
				if got, err := os.ReadFile(filepath.Join(s.copy, name)); err != nil || string(got) != string(want) {
					t.Errorf("%s comes back as %d bytes of %d, %v", name, len(got), len(want), err)
				}
			}
			where := inside
			where.S3 = address
			if _, text := sendWith(t, where, signer(s.cred), http.MethodGet, "/"+s.bucket, ""); name != "restic" && strings.Contains(text, "<Key>") {
				t.Errorf("not everything is deleted: %.300s", text)
			}
			turns.mu.Lock()
			defer turns.mu.Unlock()
			if !turns.keys[s.cred.AccessKey] {
				t.Error("it never had to wait")
			}
		})
	}
}

func (s *slowed) awscli() {
	at := "s3://" + s.bucket
	for _, args := range [][]string{{"cp", s.full + "/large", at}, {"sync", s.full, at}, {"sync", at, s.copy}, {"rm", "--recursive", at}} {
		s.must(clients.Run(s.Context(), s.Site, s.cred, "/usr/bin/aws", append([]string{"--endpoint-url", s.S3, "s3", "--only-show-errors"}, args...)...))
	}
}

func (s *slowed) boto3() {
	s.must(clients.Run(s.Context(), s.Site, s.cred, "/usr/bin/python3", "-c", botoAtALimit, s.S3, s.bucket, s.full, s.copy))
}

func (s *slowed) rclone() {
	at := "remote:" + s.bucket
	for _, args := range [][]string{{"copy", s.full, at}, {"copy", at, s.copy}, {"delete", at}} {
		s.must(clients.Rclone(s.Context(), s.Site, s.cred, args...))
	}
}

func (s *slowed) restic() {
	for _, args := range [][]string{{"init"}, {"backup", s.full}, {"restore", "latest", "--target", s.copy}, {"forget", "--prune", "--keep-last", "1"}} {
		s.must(clients.Restic(s.Context(), s.Site, s.cred, s.bucket+"/backups", args...))
	}
	s.copy = filepath.Join(s.copy, s.full)
}

func (s *slowed) s3cmd() {
	at := "s3://" + s.bucket + "/"
	for _, args := range [][]string{{"put", "--recursive", s.full + "/", at}, {"get", "--recursive", at, s.copy + "/"}, {"del", "--recursive", "--force", at}} {
		s.must(clients.S3cmd(s.Context(), s.Site, s.cred, args...))
	}
}
