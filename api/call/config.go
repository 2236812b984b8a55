package call

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/netip"
	"time"

	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/api/notify"
	"github.com/doorward/doorward/api/oidc"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/health"
)

// Config is what a [Server] needs. Fields without a default have to be set.
type Config struct {
	Store   nodeapi.Store
	Secrets nodeapi.Secrets
	Tokens  nodeapi.Tokens
	// Sidecars tells who follows the store, so that a call which takes authority away
	// can wait for them; default: nobody does.
	Sidecars nodeapi.Follows
	// Gateways runs tasks at the gateways; default: there are none.
	Gateways nodeapi.Gateways
	// Cluster is the membership of the node; nil for a store that has none.
	Cluster nodeapi.Cluster
	// Identity proves the tokens of OpenID Connect providers; default: one that
	// trusts the system's certificate authorities and the providers' thumbprints.
	Identity *oidc.Verifier
	// Directories returns what proves the people of accounts for AssumeRoleWithLDAPIdentity. It is asked
	// at each use, and the map stays as it is. Default: there is none, and the call is refused.
	Directories func() map[iam.AccountID]nodeapi.Directory
	// Readiness returns the conditions of this node for /readyz, which any caller can read. By default, an initialized store is ready.
	Readiness func() health.Verdict
	// Informed reports whether the store's view has held all that was committed before this node was
	// started. Until then callers are looked up in a consistent view. The default is that it has.
	Informed func() bool
	// Stale returns an error if the store's view has been unconfirmed for max_staleness. The node then serves only
	// status and recovery calls. The default is that it never has.
	Stale func() error
	// CertificateExpires returns the expiration of the API's certificate; nil without TLS.
	CertificateExpires func() time.Time
	// Region is the value of aws:RequestedRegion and what clients without a region
	// sign for. Default us-east-1; requests signed for any region are accepted,
	// unless StrictRegion is set.
	Region string
	// TrustedProxies are the addresses of proxies and gateways whose X-Forwarded-For and
	// X-Forwarded-Proto count.
	TrustedProxies []netip.Prefix
	// Endpoints are the S3 servers' host names, for bucket names in Host.
	Endpoints []string
	// S3 is the URL under which people reach them, empty if the node was not told.
	S3 string
	// S3Region is the region for which clients of the S3 servers sign. Default: Region.
	S3Region string
	// Forked returns the time of the oldest state from which the store was restored or recovered, or zero. Default: zero.
	Forked func() iam.Time
	// PolicyRecovery lets callers who are allowed doorward:AssignBucket read and delete the bucket policies of their account, whatever
	// those policies say. It is for development stores, whose root user has no known key.
	PolicyRecovery bool
	// IsDrill is set for a node that was restored for a drill.
	IsDrill bool
	// StrictRegion refuses signatures for other regions, as AWS's endpoints do.
	StrictRegion bool
	// Now is the clock; default time.Now.
	Now func() time.Time
	// Random is the source of identifiers and secrets; default crypto/rand.Reader.
	Random io.Reader
	// Notify is told what people should hear of, such as that somebody asks for access. It must return at once.
	// Default: nobody is.
	Notify func(notify.Notice)
	// Log receives refusals that need an operator (a store that does not answer, a
	// secret that does not open). Default: nowhere.
	Log *slog.Logger
	// Observe is told of every call that was answered, for metrics. It must return
	// at once. Default: nobody.
	Observe func(nodeapi.Outcome)
	// Used is told which access keys signed calls, so that their last use is known. It
	// must return at once. Default: nobody.
	Used func([]iam.Use)
	// Activity knows which actions were used. Default: nothing is known.
	Activity nodeapi.Activity
	// AccessSummary is the record of allowed S3 requests; nil if this node has none.
	AccessSummary nodeapi.AccessSummary
	// Usage adds up what requests to the S3 servers have used, and names the nodes that did not tell. Default:
	// nothing is known.
	Usage func(context.Context, iam.UsageOf) (all []iam.Usage, silent []string, err error)
	// UsageGaps returns the start and end of each period of which the result of Usage may lack data. Default: there is none.
	UsageGaps func(q iam.UsageOf, silent []string) [][2]iam.Time
	// Stored tells how much was in a bucket when that was measured last. Default: nothing is known.
	Stored func(bucket string) (iam.Stored, bool)
	// AllStored tells the same of every bucket that gateways have reported; see [iam.Stored.Unmeasured]. Default: nothing is known.
	AllStored func() []iam.Stored
	// ForgetStored reports that a bucket was deleted. Default: nothing happens.
	ForgetStored func(bucket string)
	// StoredOn returns the last known size of each bucket on a day. Default: nothing is known.
	StoredOn func(iam.Day) ([]iam.Stored, error)
	// Audit keeps a record of every call of somebody who was authenticated; default:
	// none. While it cannot be written, nothing is changed.
	Audit nodeapi.Auditor
	// IsAuditIncomplete reports whether this node has yet to copy the newest audit records. Default: it has them.
	IsAuditIncomplete func() bool
	// History is what was changed; nil: this node keeps none.
	History nodeapi.History
	// AuditChangesOnly leaves out calls that succeeded and only read.
	AuditChangesOnly bool
	// Limits bound what one source may ask for.
	Limits Limits
	// Metrics serves /metrics; default: 404.
	Metrics http.Handler
	// Console serves browsers: what is below /console/, and / where nothing is asked and
	// nobody has signed. Default: they get the answers of the APIs there.
	Console http.Handler
	// Timeout bounds the wait for the store in one request; default 10 s.
	Timeout time.Duration
}

func (c *Config) complete() error {
	if c.Store == nil || c.Secrets == nil || c.Tokens == nil {
		return errors.New("api: Store, Secrets and Tokens must be set")
	}
	c.Limits.complete()
	if c.Region == "" {
		c.Region = "us-east-1"
	}
	if c.S3Region == "" {
		c.S3Region = c.Region
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.Random == nil {
		c.Random = rand.Reader
	}
	if c.Directories == nil {
		c.Directories = func() map[iam.AccountID]nodeapi.Directory { return nil }
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.Observe == nil {
		c.Observe = func(nodeapi.Outcome) {}
	}
	if c.Notify == nil {
		c.Notify = func(notify.Notice) {}
	}
	if c.Used == nil {
		c.Used = func([]iam.Use) {}
	}
	if c.Stored == nil {
		c.Stored = func(string) (iam.Stored, bool) { return iam.Stored{}, false }
	}
	if c.AllStored == nil {
		c.AllStored = func() []iam.Stored { return nil }
	}
	if c.ForgetStored == nil {
		c.ForgetStored = func(string) {}
	}
	if c.StoredOn == nil {
		c.StoredOn = func(iam.Day) ([]iam.Stored, error) { return nil, nil }
	}
	if c.Activity == nil {
		c.Activity = nodeapi.Inactive{}
	}
	if c.Sidecars == nil {
		c.Sidecars = nodeapi.NoSidecars{}
	}
	if c.Gateways == nil {
		c.Gateways = nodeapi.NoSidecars{}
	}
	if c.Metrics == nil {
		c.Metrics = http.NotFoundHandler()
	}
	if c.Identity == nil {
		c.Identity = new(oidc.Verifier)
	}
	if c.Timeout == 0 {
		c.Timeout = 10 * time.Second
	}
	if c.Stale == nil {
		c.Stale = func() error { return nil }
	}
	if c.IsAuditIncomplete == nil {
		c.IsAuditIncomplete = func() bool { return false }
	}
	if c.Informed == nil {
		c.Informed = func() bool { return true }
	}
	if c.Readiness == nil {
		c.Readiness = func() (v health.Verdict) {
			if !c.Store.View().Store().Account.Valid() {
				v.Stopped = health.NodeNotJoined.When("the store is not initialised")
			}
			return v
		}
	}
	return nil
}
