package accesslog

import (
	"slices"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/internal/health"
	"github.com/doorward/doorward/sidecar"
)

const (
	// A budget holds the account's storage quota, and refills by that quota each day, but at least by these amounts.
	minBudget, minRefill = 5_000_000, 100_000_000
	// typicalLine is the size of an event's line with a short key.
	typicalLine = 500
	// throttleReport is how long the status names an account after its last throttled request.
	throttleReport = 2 * time.Minute
)

// budget limits the compressed bytes that the changes of an account with a storage quota add to the log. The buffer's lock guards it.
type budget struct {
	quota        uint64  // zero: the sidecar has never reported one
	spent        float64 // compressed bytes
	uncompressed int     // bytes of buffered changes, and those reserved for running requests
	refilled     time.Time
	throttled    time.Time
	settings     settingsBudget
}

func (b *budget) capacity() float64 { return float64(max(b.quota, minBudget)) }

// hasRoom refills the budget, and reports whether it admits a change. Lines count in full until they are compressed, except for slack,
// which covers the open batches. An account can thus overdraw by slack, and repays that from the refill.
func (b *budget) hasRoom(quota uint64, slack int, now time.Time) bool {
	if quota != b.quota {
		b.quota = quota
		b.throttled = time.Time{}
	}
	days := max(0, now.Sub(b.refilled).Hours()/24)
	b.spent = max(0, b.spent-days*float64(max(quota, minRefill)))
	b.refilled = now
	return b.spent+float64(max(0, b.uncompressed-slack)) < b.capacity()
}

// charge replaces the lines of a batch with their compressed size. The debt is bounded, because a removed quota is never reported.
func (b *budget) charge(length, compressed, slack int) {
	b.uncompressed -= length
	if b.quota > 0 {
		b.spent = min(b.spent+float64(compressed), b.capacity()+float64(2*slack))
	}
}

func (l limits) slack() int { return 2 * l.batch }

func isChange(kind string) bool { return kind == v1.EventWrite || kind == v1.EventDelete }

// Reservation is the room for the events of a running request. The zero value is none.
type Reservation struct {
	budget *budget
	bytes  int
}

// Reserve reports whether the budget of an account admits an allowed request with some objects, whose keys have at most keyBytes.
// Pass the reservation to [Log.Record].
func (l *Log) Reserve(d *sidecar.Decision, operation s3.Operation, objects, keyBytes int) (_ Reservation, ok bool) {
	if d.StorageQuota == 0 || l.off.Load() {
		return Reservation{}, true
	}
	now, b := l.config.Now(), l.buffer
	b.mu.Lock()
	defer b.mu.Unlock()
	own := &b.useLocked(findOwner(d, operation)).budget
	if !own.hasRoom(d.StorageQuota, b.limits.slack(), now) && !own.settings.admit(d, operation, now) {
		own.throttled = now
		return Reservation{}, false
	}
	r := Reservation{own, objects*typicalLine + keyBytes}
	own.uncompressed += r.bytes
	return r, true
}

func (b *buffer) endReservation(r Reservation) {
	if r.budget == nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	r.budget.uncompressed -= r.bytes
}

// DescribeThrottled names the accounts whose changes were recently throttled, or returns "".
func (l *Log) DescribeThrottled() string {
	now, b := l.config.Now(), l.buffer
	b.mu.Lock()
	defer b.mu.Unlock()
	var accounts []string
	for id, use := range b.accounts {
		if now.Sub(use.budget.throttled) < throttleReport {
			accounts = append(accounts, string(id))
		}
	}
	if len(accounts) == 0 {
		return ""
	}
	slices.Sort(accounts)
	return "the access log's budget is used up for account " + health.Abridge(accounts)
}
