package accesslog

import (
	"encoding/base64"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
)

// flooder sends changes with random keys.
type flooder struct {
	*world
	log    *Log
	random *rand.ChaCha8
}

func newFlooder() *flooder {
	w := newWorld()
	return &flooder{w, w.start("a", limits{total: 64 << 20, batch: 256 << 10, denials: 100}), rand.NewChaCha8([32]byte{})}
}

func (f *flooder) begin(account iam.AccountID, kind string, quota uint64) (r *Request, ok bool) {
	key := make([]byte, 1500)
	_, _ = f.random.Read(key) // it cannot fail
	r = requestOf(account, kind, base64.URLEncoding.EncodeToString(key), f.pass(0))
	r.Decision.StorageQuota = quota
	r.Reservation, ok = f.log.Reserve(r.Decision, s3.OpPutObject, 1, len(r.Decision.Key))
	return r, ok
}

// flood sends changes until one is throttled, or they would take 30 MB. It returns the bytes by which the log has grown.
func (f *flooder) flood(t *testing.T, account iam.AccountID, quota uint64) int {
	before := f.measure()
	for n := range 20_000 {
		r, ok := f.begin(account, v1.AllEventTypes[n%2], quota)
		if !ok {
			break
		}
		f.log.Record(r)
		f.log.compressSealed()
	}
	mustFlush(t, f.log)
	return f.measure() - before
}

func (f *flooder) measure() (bytes int) {
	for _, content := range f.objects {
		bytes += len(content)
	}
	return bytes
}

func TestTheBudgetFollowsTheQuota(t *testing.T) {
	t.Parallel()
	f := newFlooder()
	for _, step := range []struct {
		name        string
		pause       time.Duration
		account     iam.AccountID
		quota       uint64
		least, most int
	}{
		{"a small quota gets the minimum", 0, physics, 1e6, 5e6, 5.6e6},
		{"a flush refills nothing", 0, physics, 1e6, 0, 1000},
		{"another account has its own budget", 0, chemistry, 7e6, 7e6, 7.6e6},
		{"the refill is 100 MB a day", 24 * time.Hour / 50, physics, 1e6, 1.4e6, 2.6e6},
		{"the refill stops at the quota", 48 * time.Hour, physics, 1e6, 5e6, 5.6e6},
		{"a higher quota applies at once", 0, physics, 8e6, 2.4e6, 3.6e6},
	} {
		f.pass(step.pause)
		if got := f.flood(t, step.account, step.quota); got < step.least || got > step.most {
			t.Errorf("%s: the log has grown by %d bytes", step.name, got)
		}
		if !strings.Contains(f.log.DescribeThrottled(), string(step.account)) {
			t.Errorf("%s: the status is %q", step.name, f.log.DescribeThrottled())
		}
	}
	if _, ok := f.begin(physics, v1.EventWrite, 0); !ok {
		t.Error("an account without a quota is throttled")
	}
	f.pass(throttleReport)
	if text := f.log.DescribeThrottled(); text != "" || f.log.Dropped() > 0 {
		t.Errorf("afterwards the status is %q, and %d events were dropped", text, f.log.Dropped())
	}
}

func TestALargeQuotaRefillsFaster(t *testing.T) {
	b := budget{quota: 1e9, spent: 1.4e9, refilled: time.Unix(0, 0)}
	if b.hasRoom(1e9, 0, time.Unix(9*3600, 0)) || !b.hasRoom(1e9, 0, time.Unix(10*3600, 0)) {
		t.Errorf("0.4 of the quota is not refilled in 0.4 days: %+v", b)
	}
}

func TestRunningRequestsCountTowardTheBudget(t *testing.T) {
	t.Parallel()
	f := newFlooder()
	var running []*Request
	for r, ok := f.begin(physics, v1.EventWrite, 1); ok; r, ok = f.begin(physics, v1.EventWrite, 1) {
		if running = append(running, r); len(running) > 2500 {
			t.Fatal("requests that have not ended are admitted without a limit")
		}
	}
	for _, r := range running {
		r.Decision.Key = "short"
		f.log.Record(r)
	}
	if _, ok := f.begin(physics, v1.EventWrite, 1); !ok {
		t.Error("the reservations outlast their requests")
	}
}

func TestTheLimitOfDenialsCountsBytes(t *testing.T) {
	t.Parallel()
	f := newFlooder()
	for range 2 {
		for range 100 {
			r, _ := f.begin(physics, v1.EventDenied, 0)
			f.log.Record(r)
		}
		mustFlush(t, f.log)
	}
	events, gaps := searchAll(t, f.log, everything(physics, 1000))
	if len(events) < 40 || len(events) > 50 || len(gaps) != 1 || gaps[0].Reason != v1.GapDenialLimit || int(gaps[0].Events) != 200-len(events) {
		t.Errorf("%d events, and the gaps %+v", len(events), gaps)
	}
}

func TestALogThatIsOffThrottlesNothing(t *testing.T) {
	f := newFlooder()
	f.owner = physics
	f.log = f.start("b", defaultLimits)
	if r, ok := f.begin(physics, v1.EventWrite, 1); !ok || r.Reservation != (Reservation{}) {
		t.Errorf("%+v, %v", r.Reservation, ok)
	}
}
