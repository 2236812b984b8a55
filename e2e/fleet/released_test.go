package fleet

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"filippo.io/age"

	api "github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/fsm"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/releases"
)

// Released builds know accounts, limits, ends, shared buckets, deleted people and the roles of people in the form of
// other records. Nodes and sidecars compare sums of these, and so show any byte that this build has otherwise.

// TestTheReleaseLeadsAndFollowsAStoreWithAllRecords of its cluster version, beside a node and a sidecar of this build.
func TestTheReleaseLeadsAndFollowsAStoreWithAllRecords(t *testing.T) {
	release, now := releases.Doorward(t), binary(t, "doorward")
	t.Parallel()
	s := openFilled(t, release, iam.MinimumLevel, 2)
	s.must(s.ReplaceNode(t.Context(), 1, now))
	s.must(s.ReplaceSidecar(t.Context(), now))
	s.change(0, 0)
	s.must(s.ReplaceSidecar(t.Context(), release))
	s.change(1, 1)
}

// TestASidecarOfTheReleaseFollowsAStoreWithAllRecords, also those that its own nodes cannot hold.
func TestASidecarOfTheReleaseFollowsAStoreWithAllRecords(t *testing.T) {
	release := releases.Doorward(t)
	t.Parallel()
	s := openFilled(t, binary(t, "doorward"), wire.FeatureLevel, 1)
	s.must(s.ReplaceSidecar(t.Context(), release))
	s.change(0, 0)
}

// filled is a store with all records of a cluster version.
type filled struct {
	*stage.Fleet
	t     *testing.T
	dir   string
	level uint16
}

// openFilled has a program restore a backup to which this build has added records for some rounds of changes. Some of
// them would take an identity provider, or an earlier upgrade, otherwise.
func openFilled(t *testing.T, program string, level uint16, rounds int) *filled {
	dir, err := os.MkdirTemp("", "fleet") // short, for the sockets in it
	s := &filled{t: t, dir: dir, level: level}
	s.must(err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	s.Fleet, err = stage.StartNodes(t.Context(), stage.Config{Doorward: program, Dir: dir})
	s.must(err)
	t.Cleanup(s.close)
	var backup *wire.Snapshot
	until(t, func() (err error) {
		if backup, err = s.snapshot(0); err == nil && backup.View.Level() != level {
			err = fmt.Errorf("the cluster version is %d, want %d", backup.View.Level(), level)
		}
		return err
	})
	for round := range rounds {
		backup.View = s.fill(backup.View, slices.Concat(records(backup.View, 2*round), records(backup.View, 2*round+1)))
	}
	backup.View = s.fill(backup.View, mappedRecords(backup.View))
	s.restore(backup)
	s.must(s.Join(t.Context(), 0, 1, 2))
	return s
}

func (s *filled) close() {
	if err := s.Close(); err != nil {
		s.t.Error(err)
	}
	if s.t.Failed() {
		showLogs(s.t, s.dir)
	}
}

func (s *filled) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *filled) client(node int) *api.Client {
	c, err := api.New(api.Config{Endpoint: s.API(node), Timeout: time.Minute, Credentials: api.Credentials{AccessKeyID: s.AccessKey, SecretAccessKey: s.SecretKey}})
	s.must(err)
	return c
}

// snapshot returns what a node has. Reading it computes its sums again, and compares them with the node's.
func (s *filled) snapshot(node int) (*wire.Snapshot, error) {
	var b bytes.Buffer
	if err := s.client(node).SaveSnapshot(s.t.Context(), &b, true); err != nil {
		return nil, err
	}
	return wire.ReadSnapshot(&b, state.InTurn)
}

// restore replaces the store by that of a backup, which only the first node has.
func (s *filled) restore(backup *wire.Snapshot) {
	key, err := age.GenerateHybridIdentity()
	s.must(err)
	var b bytes.Buffer
	w, err := age.Encrypt(&b, key.Recipient())
	s.must(err)
	s.must(wire.WriteSnapshot(w, backup.Header, backup.View, len(backup.Requests), slices.Values(backup.Requests), backup.Records...))
	s.must(w.Close())
	file, keyFile := filepath.Join(s.dir, "store.age"), filepath.Join(s.dir, "backup.key")
	s.must(errors.Join(os.WriteFile(file, b.Bytes(), 0o600), os.WriteFile(keyFile, []byte(key.String()), 0o600)))
	for node := range 3 {
		s.must(errors.Join(s.StopNode(node), os.RemoveAll(filepath.Join(s.dir, fmt.Sprint("node", node)))))
	}
	_, err = s.Offline(s.t.Context(), 0, "backup", "restore", file, "--identity-file", keyFile, "--allow-unauthenticated")
	s.must(errors.Join(err, s.StartNode(s.t.Context(), 0)))
}

const (
	allowAll = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"*","Resource":"*"}]}`
	trustAll = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"AWS":"*"}}]}`
	farAway  = 4102444800000 // the year 2100
)

// fill applies the commands that the cluster version has.
func (s *filled) fill(v *state.View, commands []iam.Command) *state.View {
	r := fsm.Rehearse(v, iam.At(time.Now()))
	for _, command := range commands {
		entry, err := wire.AppendEntry(nil, iam.Envelope{Command: command})
		s.must(err)
		if wire.EntryLevel(entry) > s.level {
			continue
		}
		if refused := r.Do(command); refused != nil {
			s.t.Fatalf("%+v: %v", command, refused)
		}
	}
	changes := slices.DeleteFunc(r.Changes(), func(c iam.Change) bool { return c.AccessKey != nil }) // whose secrets the store could not open
	return v.Apply(v.Index(), append(changes, iam.Change{Flag: new(iam.FlagSharedBuckets)}))
}

// mappedRecords are commands that map a claim to the group "mapped", and make the SSO user "mapped-person" its member.
func mappedRecords(v *state.View) []iam.Command {
	home := v.Store().Account
	role := iam.Role{Account: home, Name: "sso", Path: "/", ID: "AROAsso", Trust: trustAll, MaxSession: 3600}
	group := iam.Group{Account: home, Name: "mapped", Path: "/", ID: "AGPAmapped"}
	mapping := iam.SSOMapping{Role: role.ARN(), Provider: "idp", Claim: "groups", Value: "staff"}
	person := iam.User{
		Account: home, Name: "mapped-person", Path: "/", ID: role.ID + ":person", Role: role.ARN(),
		Person: iam.Person{Provider: "idp", Subject: "mapped-person"}, TokenIssued: iam.At(time.Now()),
		Claims: []iam.Claim{{Name: "groups", Values: []string{"staff"}}},
	}
	return []iam.Command{
		iam.CreateRole{Role: role},
		iam.CreateGroup{Group: group},
		iam.AttachPolicy{To: group.Ref(), Policy: (&iam.Policy{Account: home, Name: "readonly"}).ARN()},
		iam.MapGroups{Add: []iam.GroupMapping{{Group: group.Name, Mapping: mapping}}},
		iam.KeepPerson{User: person},
	}
}

// records are commands that make one of each, with a number in their names. A round changes those with an even number.
func records(v *state.View, n int) []iam.Command {
	home := v.Store().Account
	name := func(kind string) string { return fmt.Sprint(kind, "-", n) }
	user := func(account iam.AccountID, kind string) iam.User {
		return iam.User{Account: account, Name: name(kind), Path: "/", ID: iam.UniqueID("AIDA" + name(kind))}
	}
	number := func(kind int) iam.AccountID { return iam.AccountID(fmt.Sprintf("%d%011d", kind, n)) }
	account := func(kind int, called string, status iam.Status) iam.Command {
		return iam.CreateAccount{
			Account: iam.Account{ID: number(kind), Name: name(called), Status: status, ServiceControl: []string{allowAll, allowAll}},
			RootKey: iam.AccessKey{ID: iam.AccessKeyID("AKIA" + number(kind)), Secret: iam.Sealed("none")},
		}
	}
	role := iam.Role{Account: home, Name: name("staff"), Path: "/", ID: iam.UniqueID("AROA" + name("staff")), Trust: trustAll, MaxSession: 3600}
	group := iam.Group{Account: home, Name: name("team"), Path: "/", ID: iam.UniqueID("AGPA" + name("team"))}
	alice, person, pushed, gone := user(home, "alice"), user(home, "person"), user(home, "pushed"), user(number(1), "gone")
	person.ID, person.Role, person.Person = role.ID+":person", role.ARN(), iam.Person{Provider: "idp", Subject: name("person")}
	readonly := (&iam.Policy{Account: home, Name: "readonly"}).ARN()
	limits := iam.Limits{Requests: 100, Download: 1 << 20}
	return []iam.Command{
		iam.CreateUser{User: alice}, iam.CreateUser{User: pushed}, iam.CreateGroup{Group: group}, iam.CreateRole{Role: role},
		account(1, "physics", iam.Active), account(2, "disabled", iam.Inactive), account(3, "deleted", iam.Active), iam.DeleteAccount{Account: number(3)},
		iam.KeepPerson{User: person},
		iam.AddUserToGroup{User: alice.Ref(), Group: group.Ref(), SetExpires: true, Expires: farAway},
		iam.AttachPolicy{To: group.Ref(), Policy: readonly, SetExpires: true, Expires: farAway},
		iam.SetLimits{Of: alice.Ref(), Limits: limits},
		iam.SetLimits{Of: iam.Ref{Account: number(1), Kind: iam.KindRoot}, Limits: iam.Limits{Storage: 1 << 30, Objects: 5, Buckets: 2}},
		iam.SetLimits{Of: iam.Ref{Kind: iam.KindBucket, Name: name("Photos")}, Limits: limits},
		iam.Provision{On: pushed.Ref(), SCIM: &iam.SCIM{Name: pushed.Name, ExternalID: pushed.Name}},
		// Stored data can have the record of an account attached as if it were a policy.
		iam.AttachPolicy{To: alice.Ref(), Policy: "arn:aws:iam::organizations:policy/" + iam.ARN(number(1))},
		iam.CreateUser{User: gone},
		iam.Provision{On: gone.Ref(), SCIM: &iam.SCIM{Name: gone.Name, ExternalID: gone.Name}},
		iam.DeleteUser{User: gone.Ref()},
	}
}

// change has a node lead, and make, change and delete records of each kind. Then all nodes and the sidecar have to agree.
func (s *filled) change(round, leader int) {
	c, ctx := s.client(leader), s.t.Context()
	until(s.t, func() error {
		status, err := api.Get(ctx, c, v1.DescribeCluster)
		if err != nil || status.Leader == status.Node {
			return err
		}
		_, err = api.Change(ctx, c, v1.TransferLeadership, v1.Successor{To: status.Node})
		return errors.Join(errors.New("another node leads"), err)
	})
	name := func(kind string) string { return fmt.Sprint(kind, "-", 2*round) }
	done := func(_ api.Meta, err error) { s.t.Helper(); s.must(err) }
	done(c.AttachPolicy(ctx, api.UserNamed(name("alice")), (&iam.Policy{Account: iam.FirstAccount, Name: "readonly"}).ARN()))
	_, _, err := api.Do(ctx, c, v1.CreateAccount, v1.AccountChange{Name: new(name("new")), ServiceControl: &[]string{allowAll}})
	s.must(err)
	done(api.Change(ctx, c, v1.UpdateAccount, v1.AccountChange{Status: "Inactive"}, v1.AccountName.Is(name("new"))))
	done(api.Change(ctx, c, v1.UpdateAccount, v1.AccountChange{Status: "Active"}, v1.AccountName.Is(name("disabled"))))
	done(api.Change(ctx, c, v1.DeleteAccount, v1.None{}, v1.AccountName.Is(name("physics")), v1.Cascade.Is(true)))
	done(api.Change(ctx, c, v1.UpdateUser, v1.UserChange{Status: iam.Inactive.String()}, v1.UserName.Is(name("person"))))
	done(api.Change(ctx, c, v1.LimitUser, portable.Limits{Requests: 7}, v1.UserName.Is(name("person"))))
	done(api.Change(ctx, c, v1.LimitUser, portable.Limits{}, v1.UserName.Is(name("alice"))))
	done(c.AddToGroupUntil(ctx, name("team"), name("pushed"), iam.Time(farAway).ISO()))
	done(api.Change(ctx, c, v1.DeleteUser, v1.None{}, v1.UserName.Is(name("pushed")), v1.Cascade.Is(true)))
	if round > 0 {
		done(api.Change(ctx, c, v1.EndSharedBuckets, v1.None{}))
	}
	until(s.t, s.agree)
}

// agree reports how the nodes and the sidecar differ.
func (s *filled) agree() error {
	var first wire.Header
	for node := range 3 {
		has, err := s.snapshot(node)
		if err != nil {
			return fmt.Errorf("node %d: %w", node, err)
		}
		if node == 0 {
			first = has.Header
		}
		if h := has.Header; h.Sum != first.Sum || h.SecretSum != first.SecretSum { // the index moves with the audit record of each snapshot
			return fmt.Errorf("node %d has the sums %v and %v, node 0 has %v and %v", node, h.Sum, h.SecretSum, first.Sum, first.SecretSum)
		}
	}
	all, err := api.Get(s.t.Context(), s.client(0), v1.ListSidecars)
	if !slices.ContainsFunc(all.Sidecars, func(one v1.Sidecar) bool { return one.Connected && one.Index >= first.Index }) {
		return errors.Join(fmt.Errorf("the sidecars are %+v, want one at index %d", all.Sidecars, first.Index), err)
	}
	answer, err := http.Get(s.SidecarHTTP() + "/metrics")
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if metrics, err := io.ReadAll(answer.Body); !bytes.Contains(metrics, []byte("\ndoorward_sidecar_diverged_total 0\n")) {
		return errors.Join(errors.New("the state of the sidecar has differed from the store's"), err)
	}
	return nil
}
