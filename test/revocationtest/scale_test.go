package revocationtest

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/doorward/doorward/api/ldap"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/api/settle"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// repeat commits count commands in batches.
func (n *tenant) repeat(count int, command func(i int) iam.Command) {
	for first := 0; first < count; first += 1000 {
		var batch iam.Batch
		for i := first; i < min(first+1000, count); i++ {
			batch.Commands = append(batch.Commands, command(i))
		}
		result, err := n.node.Propose(n.t.Context(), iam.Envelope{Command: batch, Time: iam.At(n.now())})
		if err != nil || result.Err != nil {
			n.t.Fatal(err, result.Err)
		}
	}
}

// addUnrelatedSessions copies a role session of a new user.
func (n *tenant) addUnrelatedSessions(count int) {
	first := n.assume(n.createUser("other", reader))
	session, _ := n.node.View().Session(iam.AccessKeyID(first.id))
	n.repeat(count, func(i int) iam.Command {
		copied := *session
		copied.Key = iam.AccessKeyID(fmt.Sprintf("ASIA%016d", i))
		return iam.CreateSession{Session: copied}
	})
}

func TestRevocationReadsOnlyTheSessionsOfItsHolder(t *testing.T) {
	t.Parallel()
	n := newSite(t).newTenant("")
	n.addUnrelatedSessions(1000)
	ann := n.createUser("ann", reader)
	n.assume(n.assume(ann))
	read := 0
	revoke := settle.RevokeHeld(n.user(ann.id).Identifiers(), func(*state.View, *iam.Session) bool { read++; return true })
	if batch, _ := revoke(n.node.View(), iam.At(n.now())).(iam.Batch); len(batch.Commands) != 2 || read > 2 {
		t.Errorf("%d sessions were read, and %d revoked", read, len(batch.Commands))
	}
}

// BenchmarkRevocationBesideSessions disables, signs out and deletes a user with one role session.
func BenchmarkRevocationBesideSessions(b *testing.B) {
	for _, count := range []int{0, 100_000} {
		n := newSite(b).newTenant("")
		n.addUnrelatedSessions(count)
		for name, revoke := range map[string]func(user string, session credential){
			"disable": func(user string, _ credential) { n.setStatus(user, "Inactive") },
			"delete":  func(user string, _ credential) { n.v1(n.admin, "DELETE /v1/users/"+user+"?cascade=true", "") },
			"revoke": func(user string, _ credential) {
				n.v1(n.admin, "POST /v1/sessions/revoke", fmt.Sprintf(`{"user":%q}`, user))
			},
			"logout": func(_ string, session credential) { n.v1(session, "DELETE /v1/caller/session", "") },
		} {
			users := 0
			b.Run(fmt.Sprint(name, "/", count), func(b *testing.B) {
				for b.Loop() {
					b.StopTimer()
					users++
					user := n.createUser(fmt.Sprint(name, users, "-"), reader)
					session := n.assume(user)
					b.StartTimer()
					revoke(user.id, session)
				}
			})
		}
	}
}

// generation is a directory that has every name, with UUIDs that change at each reload.
type generation struct {
	nodeapi.Directory
	number int
}

func (generation) Check(context.Context, ...string) ([]string, error) { return nil, nil }

func (generation) Mapping() map[string][]string { return nil }

func (g generation) Find(_ context.Context, name string) (ldap.Person, error) {
	id := fmt.Sprint(g.number, "-", name)
	return ldap.Person{DN: userDN(name), Name: name, UUID: id, IDs: []string{id}, Policies: []string{"reader"}}, nil
}

// writeMeanwhile makes changes in the operator's account until the result is called, which returns the duration of the slowest.
func (s *site) writeMeanwhile() (stop func() time.Duration) {
	done, slowest := make(chan struct{}), make(chan time.Duration)
	go func() {
		tick, longest := time.Tick(50*time.Millisecond), time.Duration(0)
		for {
			select {
			case <-done:
				slowest <- longest
				return
			case <-tick:
			}
			began := time.Now()
			_, _ = s.node.Propose(context.Background(), iam.Envelope{Command: iam.SetAccountAlias{Account: iam.FirstAccount}, Time: iam.At(s.now())}) // a timeout counts by its duration
			longest = max(longest, time.Since(began))
		}
	}()
	return sync.OnceValue(func() time.Duration {
		close(done)
		return <-slowest
	})
}

// reloadAndRelink suspends users by a reload, and resumes them. It returns the longest time that another write took meanwhile.
func reloadAndRelink(t testing.TB, count int) time.Duration {
	f := &staff{tenant: newSite(t).newTenant("")}
	f.v1(f.root, "PATCH /v1/accounts/"+string(f.id), fmt.Sprintf(`{"quotas":{"users":%d}}`, count))
	f.query(f.admin, "CreatePolicy", "PolicyName", "reader", "PolicyDocument", reader)
	f.repeat(count, func(i int) iam.Command {
		name := fmt.Sprint("user", i)
		return iam.KeepPerson{User: iam.User{Account: f.id, Name: name, Path: "/ldap/", ID: iam.UniqueID("AIDA" + name), DN: userDN(name), UUID: "0-" + name}}
	})
	stop := f.writeMeanwhile()
	defer stop()
	f.directories[f.id] = generation{number: 0}
	f.check(f.checkDirectory())
	f.directories[f.id] = generation{number: 1}
	f.pass(time.Minute)
	if held, confirmed := f.checkNow(0), f.checkNow(count); held.Held != count || confirmed.Suspended != count {
		t.Fatalf("of %d users, %d are held back and %d suspended", count, held.Held, confirmed.Suspended)
	}
	relinked := 0
	for marker := ""; ; {
		page := decode[v1.Relinked](f.tenant, f.v1(f.admin, v1.RelinkUsers.Pattern, fmt.Sprintf(`{"all":true,"marker":%q}`, marker)))
		relinked += len(page.Users)
		if marker = page.Marker; marker == "" {
			break
		}
	}
	for u := range f.node.View().Users(f.id, "") {
		if u.Status != iam.Active || relinked != count {
			t.Fatalf("%d of %d users are relinked, and %s is %s", relinked, count, u.Name, u.Status)
		}
	}
	return stop()
}

func TestRelinkingCoversAllPages(t *testing.T) {
	t.Parallel()
	reloadAndRelink(t, 450)
}

func BenchmarkReloadAndRelink(b *testing.B) {
	for b.Loop() {
		b.ReportMetric(float64(reloadAndRelink(b, 30_000).Milliseconds()), "slowest-other-write-ms")
	}
}
