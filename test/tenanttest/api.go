package tenanttest

import (
	"fmt"
	"testing"
	"time"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/embed"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/wait"
)

// API is the endpoint of a node in another process, and an access key of the operator.
type API struct{ Endpoint, AccessKeyID, Secret string }

// Remote is a tenant of nodes in other processes. Its sidecar is an enrolled member, and finds the store by itself.
type Remote struct{ workload }

// StartRemote creates the tenant, starts its gateway, and runs a first check. Peers are the peer addresses that nodes have or will have.
func StartRemote(t testing.TB, api API, peers ...string) *Remote {
	t.Helper()
	r := &Remote{workload{t: t}}
	store := apiAdmin{&r.workload, api}
	store.createTenant()
	store.createKey(keyNumber(0))
	token, _, err := client.Do(t.Context(), store.client(""), v1.CreateJoinToken, v1.NewJoinToken{Kind: "sidecar", TTL: 3600})
	r.must(err)
	host, err := embed.Open(t.Context(), embed.Config{Nodes: peers, Name: "tenant-gateway", State: t.TempDir(), Token: token.Token, Authorizer: new(sidecarConfig())})
	r.must(err)
	r.serve(host.Authorizer(), host.Run)
	r.Check(api)
	return r
}

// Check fails the test unless the gateway serves the tenant's valid keys and denies its revoked keys, with the state of a store.
func (r *Remote) Check(api API) {
	r.t.Helper()
	r.check(apiAdmin{&r.workload, api})
}

// apiAdmin is an [admin] that calls the API.
type apiAdmin struct {
	*workload
	api API
}

func (a apiAdmin) client(in iam.AccountID) *client.Client {
	c, err := client.New(client.Config{
		Endpoint: a.api.Endpoint, Account: string(in), Timeout: time.Minute, NoWait: true,
		Credentials: client.Credentials{AccessKeyID: a.api.AccessKeyID, SecretAccessKey: a.api.Secret},
	})
	a.must(err)
	return c
}

func (a apiAdmin) mustChange(_ client.Meta, err error) {
	a.t.Helper()
	a.must(err)
}

func (a apiAdmin) createTenant() {
	ctx, operator, tenant := a.t.Context(), a.client(""), a.client(account)
	wait.For(a.t, func() error { // a store that was restored from an old backup first raises its version
		status, _, err := client.Do(ctx, operator, v1.DescribeCluster, v1.None{})
		if err == nil && status.FeatureLevel < wire.FeatureLevel {
			return fmt.Errorf("the cluster version is %d", status.FeatureLevel)
		}
		return err
	})
	a.mustChange(client.Change(ctx, operator, v1.CreateAccount, v1.AccountChange{ID: account, Name: new(accountName)}))
	a.mustChange(client.Change(ctx, operator, v1.AssignBucket, v1.Owner{Account: account}, v1.BucketName.Is(bucketName)))
	a.mustChange(client.Change(ctx, tenant, v1.CreateUser, v1.NewUserWith{NewUser: v1.NewUser{Name: userName}}))
	a.mustChange(tenant.PutInline(ctx, client.UserNamed(userName), policyName, policy))
}

func (a apiAdmin) createKey(key sigv4.Credentials) {
	imported := v1.NewAccessKey{ID: string(key.AccessKeyID), Secret: key.Secret}
	a.mustChange(client.Change(a.t.Context(), a.client(account), v1.CreateAccessKey, imported, v1.UserName.Is(userName)))
}

func (a apiAdmin) deleteKey(id iam.AccessKeyID) {
	a.mustChange(a.client(account).DeleteAccessKey(a.t.Context(), userName, id))
}
