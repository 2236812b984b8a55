package call

import (
	"errors"
	"log/slog"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/lockout"
)

// Limits bound what one source may ask for. The zero value means the defaults.
type Limits struct {
	// Requests is how many calls a second one source may make; default 1000.
	// Negative: any number. Burst is how many may come at once; default twice as
	// many.
	Requests, Burst int
	// Lockout says how many wrong signatures lock an access key for a source.
	Lockout lockout.Config
}

func (l *Limits) complete() {
	if l.Requests == 0 {
		l.Requests = 1000
	}
	if l.Burst == 0 {
		l.Burst = 2 * l.Requests
	}
}

// maxSources bounds the sources that are counted; beyond it some other is forgotten,
// which gives it a full burst again.
const maxSources = 1 << 16

// limiter counts calls by source, an IPv6 source by its /64. It is safe for
// concurrent use.
type limiter struct {
	limits  Limits
	mu      sync.Mutex
	sources map[netip.Prefix]*rate.Limiter
}

func newSources() map[netip.Prefix]*rate.Limiter { return map[netip.Prefix]*rate.Limiter{} }

// allow reports whether a source may make one more call.
func (l *limiter) allow(source netip.Addr, now time.Time) bool {
	if l.limits.Requests < 0 {
		return true
	}
	site := lockout.Site(source)
	l.mu.Lock()
	defer l.mu.Unlock()
	bucket := l.sources[site]
	if bucket == nil {
		if len(l.sources) >= maxSources {
			for other := range l.sources {
				delete(l.sources, other)
				break
			}
		}
		bucket = rate.NewLimiter(rate.Limit(l.limits.Requests), l.limits.Burst)
		l.sources[site] = bucket
	}
	return bucket.AllowN(now, 1)
}

// Peer is the address that the call came from.
func (c *Request) Peer() netip.Addr { return c.peer }

// Throttled refuses a call of a source that makes too many.
func (c *Request) Throttled() error {
	if c.Node.limiter.allow(c.Peer(), c.Now.Go()) {
		return nil
	}
	return iam.Errorf(form.Throttling, "Rate exceeded: more than %d calls per second came from your %s.", c.Node.Limits.Requests, lockout.DescribeSite(c.Peer()))
}

// LockedOut refuses an access key for a source that sent too many wrong signatures of
// it, before anything is compared.
func (c *Request) LockedOut(key iam.AccessKeyID) error {
	until, locked := c.Node.Lockout.Locked(string(key), c.Peer(), c.Now.Go())
	if !locked {
		return nil
	}
	return iam.Errorf(iam.AccessDenied, "Too many requests with a wrong signature for this access key came from your %s. Try again after %s.",
		lockout.DescribeSite(c.Peer()), until.UTC().Format(time.RFC3339))
}

// wrong counts a wrong signature.
func (c *Request) wrong(key iam.AccessKeyID, err error) error {
	var refused *sigv4.Error
	if errors.As(err, &refused) && refused.Code == iam.SignatureDoesNotMatch && c.Node.Lockout.Wrong(string(key), c.Peer(), c.Now.Go()) {
		c.Node.Log.Warn("access key locked for an address after too many wrong signatures",
			slog.String("access_key", string(key)), slog.String("source", c.Peer().String()))
	}
	return err
}
