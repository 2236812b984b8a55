package accesslog

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
)

const (
	physics, chemistry iam.AccountID = "111111111111", "222222222222"
	dedicated          iam.AccountID = v1.AccessLogAccounts + "0"
)

// world is a bucket in memory, and a clock.
type world struct {
	mu       sync.Mutex
	objects  map[string][]byte
	owner    iam.AccountID
	now      time.Time
	readTime time.Duration // that each Get takes
	fault    putFault
}

type putFault int

const (
	noFault putFault = iota
	rejectPuts
	loseResponses // the object is stored, but Put fails
)

func newWorld() *world {
	return &world{objects: map[string][]byte{}, owner: dedicated, now: time.Date(2026, 12, 1, 22, 0, 0, 0, time.UTC)}
}

func (w *world) pass(d time.Duration) time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.now = w.now.Add(d)
	return w.now
}

func (w *world) Owner(context.Context) (iam.AccountID, error) { return w.owner, nil }
func (w *world) CreateBucket(context.Context) error           { return nil }

func (w *world) Put(_ context.Context, key string, content []byte) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.fault != rejectPuts {
		w.objects[key] = bytes.Clone(content)
	}
	if w.fault != noFault {
		return errors.New("the disk is full")
	}
	return nil
}

func (w *world) Get(_ context.Context, key string) ([]byte, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.now = w.now.Add(w.readTime)
	if content, found := w.objects[key]; found {
		return content, nil
	}
	return nil, ErrNotFound
}

func (w *world) Delete(_ context.Context, key string) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.objects, key)
	return nil
}

func (w *world) List(_ context.Context, prefix string, folders bool) ([]string, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	found := map[string]bool{}
	for key := range w.objects {
		rest, has := strings.CutPrefix(key, prefix)
		if folder, _, nested := strings.Cut(rest, "/"); has && folders && nested {
			found[prefix+folder+"/"] = true
		} else if has {
			found[key] = true
		}
	}
	return slices.Sorted(maps.Keys(found)), nil
}

// start starts a gateway's log.
func (w *world) start(name string, l limits) *Log {
	return w.startWith(Config{Reads: []string{"*"}, KeepDays: 30, Gateway: name}, l)
}

func (w *world) startWith(config Config, l limits) *Log {
	config.Bucket, config.Now = "log", func() time.Time { return w.pass(0) }
	log := New(config, w, slog.New(slog.DiscardHandler))
	log.buffer.limits = l
	_ = log.write(context.Background(), log.storeSealed) // fails during a fault
	return log
}

// requestOf returns a request that yields one event of a type.
func requestOf(account iam.AccountID, kind, key string, at time.Time) *Request {
	d := &sidecar.Decision{
		Effect: authz.Allow, Principal: iam.ARN("arn:aws:iam::" + account + ":user/alice"), Account: account, Action: "s3:Any", Bucket: "photos", Key: key, BucketAccount: account,
	}
	if kind == v1.EventDenied {
		d.Effect = authz.Deny
	}
	method := map[string]string{v1.EventDelete: "DELETE", v1.EventWrite: "PUT", v1.EventRead: "GET", v1.EventDenied: "PUT"}[kind]
	return &Request{In: &http.Request{Method: method, URL: &url.URL{}}, Question: &sidecar.Request{}, Decision: d, Began: at, Status: 200}
}

func everything(account iam.AccountID, limit int) v1.AccessLogQuery {
	return v1.AccessLogQuery{Account: account, Operator: true, Types: v1.AllEventTypes, Since: "2026-01-01T00:00:00Z", Limit: limit}
}

// searchAll reads all pages of a search.
func searchAll(t *testing.T, l *Log, q v1.AccessLogQuery) (events []v1.AccessEvent, gaps []v1.AccessLogGap) {
	t.Helper()
	for {
		page, err := l.Search(t.Context(), q)
		if err != nil {
			t.Fatal(err)
		}
		if len(page.Events) > q.Limit || page.Marker != "" && page.Marker == q.Marker {
			t.Fatalf("a page has %d events and the marker %q, after %q", len(page.Events), page.Marker, q.Marker)
		}
		events, gaps = append(events, page.Events...), append(gaps, page.Gaps...)
		if q.Marker = page.Marker; q.Marker == "" {
			return events, gaps
		}
	}
}

func keysOf(events []v1.AccessEvent) (keys []string) {
	for _, e := range events {
		keys = append(keys, e.Key)
	}
	return keys
}

func mustFlush(t *testing.T, l *Log) {
	t.Helper()
	if err := l.Flush(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// generated is an event that a seeded case has recorded.
type generated struct {
	account iam.AccountID
	kind    string
	ended   time.Time
	gateway string
}

// playRandomly records events at two gateways with small buffers, while the bucket fails and, optionally, the gateways crash.
func playRandomly(t *testing.T, random *rand.Rand, crashes bool) (*world, []*Log, map[string]generated) {
	w, small := newWorld(), limits{total: 48 << 10, batch: 3 << 10, denials: 15}
	logs, all := []*Log{w.start("a", small), w.start("b", small)}, map[string]generated{}
	for n := range 1500 {
		at := random.IntN(len(logs))
		switch l, dice := logs[at], random.IntN(1000); {
		case dice < 10:
			_ = l.Flush(t.Context()) // fails during a fault
		case dice < 25:
			_ = l.write(t.Context(), l.storeSealed)
		case dice < 30:
			w.fault = putFault(random.IntN(3))
		case dice < 33 && crashes:
			w.pass(time.Second)
			w.fault = noFault
			logs[at] = w.start(l.config.Gateway, small)
		default:
			g := generated{[]iam.AccountID{physics, chemistry}[random.IntN(2)], v1.AllEventTypes[random.IntN(4)], w.pass(time.Duration(random.IntN(3)) * 2 * time.Minute), l.config.Gateway}
			key := fmt.Sprint("key-", n)
			l.Record(requestOf(g.account, g.kind, key, g.ended.Add(-time.Duration(random.IntN(3))*time.Hour)))
			all[key] = g
		}
		if b := logs[at].buffer; b.memory > small.total+16*(minChunk+batchOverhead) { // losses are always admitted
			t.Fatalf("the buffer has %d bytes", b.memory)
		}
	}
	w.fault, w.readTime = noFault, time.Duration(random.IntN(2))*200*time.Millisecond
	return w, logs, all
}

func TestFoundEventsPlusLossesEqualGeneratedEvents(t *testing.T) {
	t.Parallel()
	reasons := map[string]bool{}
	for seed := range uint64(12) {
		random := rand.New(rand.NewPCG(seed, 1))
		_, logs, all := playRandomly(t, random, false)
		mustFlush(t, logs[1]) // the searching gateway still has its buffer
		for _, account := range []iam.AccountID{physics, chemistry} {
			events, gaps := searchAll(t, logs[0], everything(account, 40+random.IntN(400)))
			balance, seen := map[string]int64{}, map[string]bool{}
			for i, e := range events {
				if g := all[e.Key]; g.account != account || g.kind != e.Type || seen[e.Key] || i > 0 && e.Time > events[i-1].Time {
					t.Fatalf("seed %d: event %d is foreign, repeated or out of order: %+v", seed, i, e)
				}
				seen[e.Key] = true
				balance[e.Type]++
			}
			for _, gap := range gaps {
				reasons[gap.Reason] = true
				balance[gap.Type] += gap.Events
			}
			for _, g := range all {
				if g.account == account {
					balance[g.kind]--
				}
			}
			for kind, n := range balance {
				if n != 0 {
					t.Errorf("seed %d, account %s: found plus lost minus generated %s events is %d", seed, account, kind, n)
				}
			}
		}
	}
	if !reasons[v1.GapDropped] || !reasons[v1.GapDenialLimit] {
		t.Errorf("the cases do not cause every kind of loss: %v", reasons)
	}
}

func TestEveryEventThatACrashLosesIsInAGap(t *testing.T) {
	t.Parallel()
	lost := 0
	for seed := range uint64(12) {
		w, _, all := playRandomly(t, rand.New(rand.NewPCG(seed, 2)), true)
		events, gaps := searchAll(t, w.start("searcher", defaultLimits), everything(physics, 1000))
		for _, e := range events {
			delete(all, e.Key)
		}
		for key, g := range all {
			covers := func(gap v1.AccessLogGap) bool {
				from, to := g.ended, g.ended
				if gap.Events > 0 { // a count is about the starts of requests
					to = to.Add(-2 * time.Hour)
				}
				return gap.Gateway == g.gateway && (gap.Type == "" || gap.Type == g.kind) && gap.From <= formatTime(from) && (gap.To == "" || gap.To >= formatTime(to))
			}
			lost++
			if g.account == physics && !slices.ContainsFunc(gaps, covers) {
				t.Fatalf("seed %d: %s is missing without a gap: %+v, gaps %+v", seed, key, g, gaps)
			}
		}
	}
	if lost == 0 {
		t.Error("no event was lost")
	}
}

func TestTheGapOfAGateway(t *testing.T) {
	t.Parallel()
	w := newWorld()
	searcher, other := w.start("a", defaultLimits), w.start("b", defaultLimits)
	want := func(step string, q v1.AccessLogQuery, reasons ...string) {
		t.Helper()
		q.Types, q.Bucket, q.Operator = []string{v1.EventRead}, "unrelated", false
		var got []string
		_, gaps := searchAll(t, searcher, q)
		for _, gap := range gaps {
			got = append(got, gap.Reason+gap.Gateway) // tenants get no names
		}
		if !slices.Equal(got, reasons) {
			t.Errorf("%s: %+v, want %q", step, gaps, reasons)
		}
	}
	all := everything(physics, 10)
	want("running", all, v1.GapPending)
	w.pass(time.Hour)
	want("overdue", all, v1.GapSilent)
	mustFlush(t, other)
	want("back", all, v1.GapPending)
	w.pass(time.Minute)
	successor := w.start("b", defaultLimits)
	if err := successor.write(t.Context(), successor.stop); err != nil {
		t.Fatal(err)
	}
	want("replaced by a process that has stopped cleanly", all, v1.GapCrashed)
	all.Since = formatTime(w.pass(time.Minute))
	want("a later period", all)
}

func TestTheLogIsWrittenOnlyToADedicatedAccount(t *testing.T) {
	t.Parallel()
	w := newWorld()
	w.owner = physics
	l := w.start("a", defaultLimits)
	record := func(key string) { l.Record(requestOf(chemistry, v1.EventDelete, key, w.pass(time.Second))) }
	record("off")
	mustFlush(t, l)
	if _, err := l.Search(t.Context(), everything(chemistry, 10)); err != errDisabled || len(w.objects) > 0 || l.Warning() != "" || l.buffer.memory > 0 {
		t.Fatalf("a tenant owns the bucket: %v, %d objects, warning %q", err, len(w.objects), l.Warning())
	}
	w.owner = dedicated
	mustFlush(t, l)
	record("on")
	w.owner = physics
	record("taken")
	before := len(w.objects)
	if err := l.Flush(t.Context()); err == nil || len(w.objects) != before || !strings.Contains(l.Warning(), string(physics)) {
		t.Errorf("the bucket was given to a tenant: %v, warning %q", err, l.Warning())
	}
	if _, err := l.Search(t.Context(), everything(chemistry, 10)); err != errDisabled {
		t.Errorf("a search in a tenant's bucket: %v", err)
	}
	w.owner = dedicated
	mustFlush(t, l)
	if events, _ := searchAll(t, l, everything(chemistry, 10)); !slices.Equal(keysOf(events), []string{"taken", "on"}) || l.Warning() != "" {
		t.Errorf("found %q, warning %q", keysOf(events), l.Warning())
	}
}

func TestAFloodDoesNotDisplaceOtherDeletions(t *testing.T) {
	t.Parallel()
	w := newWorld()
	l := w.start("a", limits{total: 1 << 20, batch: 64 << 10, denials: 1 << 30})
	for _, kind := range []string{v1.EventRead, v1.EventDenied, v1.EventWrite} {
		for range 5000 {
			l.Record(requestOf(physics, kind, "flood", w.now))
		}
	}
	l.Record(requestOf(chemistry, v1.EventDelete, "evidence", w.now))
	capacity := 0
	for _, b := range append(l.buffer.pending(), slices.Collect(maps.Values(l.buffer.open))...) {
		for _, chunk := range b.chunks {
			capacity += cap(chunk)
		}
	}
	if capacity > 1<<20 {
		t.Errorf("the buffer has %d bytes", capacity)
	}
	if events, gaps := searchAll(t, l, everything(chemistry, 10)); len(events) != 1 || len(gaps) != 0 {
		t.Errorf("the other account has %+v and the gaps %+v", events, gaps)
	}
	mustFlush(t, l)
	if l.buffer.memory != 0 {
		t.Errorf("%d bytes after a flush", l.buffer.memory)
	}
}

// stalled is a bucket whose writes hang.
type stalled struct {
	*world
	entered chan struct{}
}

func (s stalled) Put(ctx context.Context, _ string, _ []byte) error {
	s.entered <- struct{}{}
	<-ctx.Done()
	return ctx.Err()
}

func TestRequestsDoNotWaitForTheBucket(t *testing.T) {
	t.Parallel()
	w := newWorld()
	l, bucket := w.start("a", limits{total: 64 << 10, batch: 1 << 10, denials: 10}), stalled{w, make(chan struct{}, parallelWrites)}
	l.objects = bucket
	go l.Flush(t.Context())
	<-bucket.entered
	for range 2000 {
		l.Record(requestOf(physics, v1.EventWrite, "key", w.pass(0)))
	}
}

func TestFilters(t *testing.T) {
	t.Parallel()
	w := newWorld()
	l := w.start("a", defaultLimits)
	const iamARN, stsARN = "arn:aws:iam::111111111111:", "arn:aws:sts::111111111111:"
	for _, row := range [][4]string{
		{"a.jpg", iamARN + "user/staff/Alice", "", "AKIA1"},
		{"a.jpg.bak", iamARN + "user/malice", "", "AKIA11"},
		{"dir/\"ü\"\n", "arn:aws:iam::222222222222:user/alice", "", "AKIA2"},
		{`","key":"a.jpg`, stsARN + "federated-user/bob", iamARN + "user/alice", "ASIA3"},
		{"framed", stsARN + "federated-user/alice", iamARN + "user/bob", "ASIA4"},
		{"role", stsARN + "assumed-role/backup/alice", iamARN + "role/backup", "ASIA5"},
	} {
		r := requestOf(physics, v1.EventWrite, row[0], w.pass(time.Hour))
		r.Decision.Principal, r.Decision.Parent, r.Decision.AccessKey = iam.ARN(row[1]), iam.ARN(row[2]), iam.AccessKeyID(row[3])
		l.Record(r)
	}
	for name, row := range map[string]struct {
		query v1.AccessLogQuery
		want  []string
	}{
		"a key is exact":                     {v1.AccessLogQuery{Key: "a.jpg"}, []string{"a.jpg"}},
		"a prefix with escapes":              {v1.AccessLogQuery{Prefix: `dir/"ü`}, []string{"dir/\"ü\"\n"}},
		"a bucket is exact":                  {v1.AccessLogQuery{Bucket: "photo"}, nil},
		"a user has its federated sessions":  {v1.AccessLogQuery{User: "alice"}, []string{`","key":"a.jpg`, "a.jpg"}},
		"a user of another account":          {v1.AccessLogQuery{Principal: "arn:aws:iam::222222222222:user/alice"}, []string{"dir/\"ü\"\n"}},
		"an SSO user is a session of a role": {v1.AccessLogQuery{User: "sso", Principal: stsARN + "assumed-role/backup/alice"}, []string{"role"}},
		"a role":                             {v1.AccessLogQuery{Role: "Backup"}, []string{"role"}},
		"an access key is exact":             {v1.AccessLogQuery{AccessKey: "AKIA1"}, []string{"a.jpg"}},
		"until is exclusive":                 {v1.AccessLogQuery{Until: "2026-12-02T00:00:00Z"}, []string{"a.jpg"}},
	} {
		q := row.query
		q.Account, q.Types, q.Since, q.Limit = physics, v1.AllEventTypes, "2026-12-01T23:00:00Z", 1
		if events, _ := searchAll(t, l, q); !slices.Equal(keysOf(events), row.want) {
			t.Errorf("%s: %q, want %q", name, keysOf(events), row.want)
		}
	}
}

func TestACorruptObjectIsAGap(t *testing.T) {
	t.Parallel()
	w := newWorld()
	l := w.start("a", defaultLimits)
	l.Record(requestOf(physics, v1.EventDelete, "a", w.now))
	mustFlush(t, l)
	keys, _ := w.List(t.Context(), accountPrefix, false)
	w.objects[keys[0]] = w.objects[keys[0]][:30]
	if _, gaps := searchAll(t, l, everything(physics, 10)); len(gaps) != 1 || gaps[0].Reason != v1.GapUnreadable {
		t.Errorf("gaps: %+v", gaps)
	}
	w.objects[statusKey("other")] = []byte("{")
	if _, gaps := searchAll(t, l, everything(physics, 10)); len(gaps) != 1 || gaps[0].To != "" {
		t.Errorf("with a corrupt status object, the gap must have no end: %+v", gaps)
	}
}

func TestOldDaysExpire(t *testing.T) {
	t.Parallel()
	w := newWorld()
	w.start("crashed", defaultLimits)
	l := w.start("a", defaultLimits)
	for _, key := range []string{"expired", "retained"} {
		l.Record(requestOf(physics, v1.EventDelete, key, w.pass(24*time.Hour)))
	}
	const foreign = "account=111111111111/type=delete/date=2026-12-02/notes.txt"
	w.objects[foreign] = nil
	w.pass(30 * 24 * time.Hour)
	mustFlush(t, l)
	if err := l.Expire(t.Context()); err != nil {
		t.Fatal(err)
	}
	page, err := l.Search(t.Context(), everything(physics, 10))
	if _, exists := w.objects[foreign]; err != nil || !exists || !slices.Equal(keysOf(page.Events), []string{"retained"}) || len(page.Gaps) != 1 || page.Gaps[0].Reason != v1.GapExpired || !strings.HasPrefix(page.Begins, "2026-12-03T00:00") {
		t.Errorf("%+v, %v", page, err)
	}
}
