package tenanttest

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/replica"
)

// Node is a running node in the test's process.
type Node struct {
	Feed replica.Source
	Do   func(iam.Command) (iam.Result, error)
	Seal func(iam.AccessKeyID, []byte) (iam.Sealed, error)
}

// Tenant works with nodes in the test's process. Its sidecar follows the node of the latest check.
type Tenant struct {
	workload
	source switchingSource
}

// Start creates the tenant at a node, starts its gateway, and runs a first check.
func Start(t testing.TB, node Node) *Tenant {
	t.Helper()
	n := &Tenant{workload: workload{t: t}}
	store := nodeAdmin{&n.workload, node}
	store.createTenant()
	store.createKey(keyNumber(0))
	n.Check(node)
	return n
}

// Check fails the test unless the gateway serves the tenant's valid keys and denies its revoked keys, with the state of a node.
func (n *Tenant) Check(node Node) {
	n.t.Helper()
	n.source.switchTo(node.Feed)
	if n.gateway == nil {
		authorizer, err := sidecar.New(sidecarConfig(), &n.source)
		n.must(err)
		n.serve(authorizer, authorizer.Run)
	}
	n.check(nodeAdmin{&n.workload, node})
}

// Stop stops the gateway until the next check, for a test that lets much virtual time pass.
func (n *Tenant) Stop() {
	n.stop()
	n.gateway = nil
}

// nodeAdmin is an [admin] that proposes commands.
type nodeAdmin struct {
	*workload
	node Node
}

var user = iam.Ref{Account: account, Kind: iam.KindUser, Name: userName}

func (a nodeAdmin) createTenant() {
	root := sigv4.Credentials{AccessKeyID: "AKIATENANTROOT000000", Secret: "secret-of-the-tenant-root"}
	a.do(iam.CreateAccount{Account: iam.Account{ID: account, Name: accountName}, RootKey: a.seal(root)})
	a.do(iam.CreateUser{User: iam.User{Account: account, Name: userName, Path: "/", ID: "AIDATENANT", Status: iam.Active}})
	a.do(iam.PutInlinePolicy{On: user, Policy: iam.InlinePolicy{Name: policyName, Document: policy}})
	a.do(iam.PutBucket{Bucket: iam.Bucket{Name: bucketName, Account: account}})
}

func (a nodeAdmin) createKey(key sigv4.Credentials) { a.do(iam.CreateAccessKey{Key: a.seal(key)}) }

func (a nodeAdmin) deleteKey(id iam.AccessKeyID) { a.do(iam.DeleteAccessKey{Owner: user, Key: id}) }

func (a nodeAdmin) seal(key sigv4.Credentials) iam.AccessKey {
	sealed, err := a.node.Seal(key.AccessKeyID, []byte(key.Secret))
	a.must(err)
	return iam.AccessKey{ID: key.AccessKeyID, Secret: sealed, Owner: user, Status: iam.Active, Created: iam.At(time.Now())}
}

func (a nodeAdmin) do(c iam.Command) {
	result, err := a.node.Do(c)
	if err == nil && result.Err != nil {
		err = result.Err
	}
	if err != nil {
		a.t.Fatalf("%T for the tenant: %v", c, err)
	}
}

// switchingSource is the feed of one node at a time.
type switchingSource struct {
	mu         sync.Mutex
	feed       replica.Source
	disconnect context.CancelFunc
}

func (s *switchingSource) switchTo(feed replica.Source) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.feed = feed
	if s.disconnect != nil {
		s.disconnect()
	}
}

func (s *switchingSource) current() replica.Source {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.feed
}

// Follow implements [replica.Source].
func (s *switchingSource) Follow(ctx context.Context, from wire.Position, sink func(wire.Frame) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	s.mu.Lock()
	feed := s.feed
	s.disconnect = cancel
	s.mu.Unlock()
	return feed.Follow(ctx, from, sink)
}

// SigningKey implements [replica.Source].
func (s *switchingSource) SigningKey(ctx context.Context, id iam.AccessKeyID, scope wire.Scope) (wire.SigningKey, error) {
	return s.current().SigningKey(ctx, id, scope)
}

// Confirm implements [replica.Source].
func (s *switchingSource) Confirm(ctx context.Context) (iam.Index, error) {
	return s.current().Confirm(ctx)
}
