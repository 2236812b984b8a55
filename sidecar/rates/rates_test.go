package rates

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/subprocess"
)

func physics(l iam.Limits) []Limit { return []Limit{{"physics", l}} }

// granted counts the requests that are let through of many in each millisecond of some seconds.
func granted(t *Table, from iam.Time, seconds int, limits []Limit) (n int) {
	for now := from; now < from+iam.Time(seconds)*1000; now++ {
		for range 3 {
			if take(t, now, limits, Use{Requests: 1}) < 0 {
				n++
			}
		}
	}
	return n
}

func TestALimitHolds(t *testing.T) {
	table, limits := New(), physics(iam.Limits{Requests: 200})
	if n := granted(table, 1e12, 10, limits); n < 2000 || n > 2201 {
		t.Errorf("%d requests in ten seconds at 200 a second", n)
	}
	// the clock goes back: nobody gets more, and nobody is shut out once it is where it was
	if n := granted(table, 1e12, 1, limits); n > 1 {
		t.Errorf("%d requests while the clock is behind", n)
	}
	if n := granted(table, 1e12+10_000, 1, limits); n < 199 || n > 201 {
		t.Errorf("%d requests in a second afterwards", n)
	}
}

func TestQueryingBalanceTakesNoTokens(t *testing.T) {
	table, now := New(), iam.Time(1e12)
	one := physics(iam.Limits{Requests: 1})
	for range 2 {
		if table.Spent(now, one) {
			t.Error("nothing is left although nothing was taken")
		}
	}
	if take(table, now, one, Use{Requests: 1}) >= 0 {
		t.Error("who asked what is left has less")
	}
	if !table.Spent(now, one) {
		t.Error("something is left although all was taken")
	}
	if unlimited := []Limit{{"chemistry", iam.Limits{Upload: 1}}}; table.Spent(now, unlimited) {
		t.Error("who has no limit of requests has none left")
	}
}

func TestBytesReportedLaterBecomeDebt(t *testing.T) {
	table, limits, now := New(), physics(iam.Limits{Download: 100}), iam.Time(1e12)
	read := func() bool { return take(table, now, limits, Use{Requests: 1, Download: 1}) < 0 }
	if !read() {
		t.Fatal("the first is refused")
	}
	table.Spend(now, limits, Use{Download: 1099}) // ten seconds' worth beyond the first
	now += 9_900
	if read() {
		t.Error("let through before the debt is paid")
	}
	if take(table, now, limits, Use{Requests: 1, Upload: 5}) >= 0 {
		t.Error("an upload pays for downloads")
	}
	now += 200
	if !read() {
		t.Error("refused although the debt is paid")
	}
	table.Spend(now, limits, Use{Download: 1 << 60})
	now += maxDebt*1000 + 10
	if !read() {
		t.Error("shut out for longer than the longest debt")
	}
}

// TestARefusedRequestCostsNobody: one of two who pay for it has nothing left.
func TestARefusedRequestCostsNobody(t *testing.T) {
	table, now := New(), iam.Time(1e12)
	both := []Limit{{"physics", iam.Limits{Requests: 10}}, {"alice", iam.Limits{Requests: 1}}}
	for range 100 {
		take(table, now, both, Use{Requests: 1})
	}
	if refused := take(table, now, both, Use{Requests: 1}); refused != 1 {
		t.Errorf("%d refuses, want the second", refused)
	}
	left := 0
	for take(table, now, both[:1], Use{Requests: 1}) < 0 {
		left++
	}
	if left != 9 {
		t.Errorf("%d requests are left to the account, want 9", left)
	}
}

// TestHostsShareALimit: once each host was told what all tried, they let through together what one would.
func TestHostsShareALimit(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 20 {
		hosts, weight := make([]*Table, 2+random.IntN(4)), 0
		weights := make([]int, len(hosts))
		for h := range hosts {
			hosts[h], weights[h] = New(), 1+random.IntN(9)
			weight += weights[h]
		}
		limits, now := physics(iam.Limits{Requests: 1000}), iam.Time(1e12)
		passed := 0
		for round := range 6 { // of five seconds
			for ms := range iam.Time(5000) {
				for h, table := range hosts {
					for range weights[h] {
						if take(table, now+ms, limits, Use{Requests: 1}) < 0 && round > 1 {
							passed++
						}
					}
				}
			}
			now += 5000
			total := iam.Tried{Of: "physics"}
			for _, table := range hosts {
				for _, one := range table.Report(now) {
					total.Requests += one.Requests
				}
			}
			for _, table := range hosts {
				table.Share([]iam.Tried{total})
			}
		}
		if weight <= 1 || passed < 4*5000*95/100 || passed > 4*5000*13/10 {
			t.Errorf("%d hosts with the weights %v let %d requests a second through, want 1000", len(hosts), weights, passed/20)
		}
	}
}

// TestAnAccountCostsLittle: ten thousand accounts at their limits take at most 1 KB each, and nothing once they
// are idle.
func TestAnAccountCostsLittle(t *testing.T) {
	if subprocess.Delegate(t) {
		return
	}
	const accounts = 10_000
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	table, now := New(), iam.Time(1e12)
	for n := range accounts {
		take(table, now, []Limit{{fmt.Sprintf("limits-account-%012d", n), iam.Limits{Requests: 5}}}, Use{Requests: 1})
	}
	runtime.GC()
	runtime.ReadMemStats(&after)
	if each := int64(after.HeapAlloc-before.HeapAlloc) / accounts; each > 1024 {
		t.Errorf("an account takes %d bytes", each)
	}
	if n := len(table.Report(now)); n != accounts {
		t.Errorf("%d accounts in the report", n)
	}
	table.Report(now + idle + 1)
	if len(table.meters) != 0 {
		t.Errorf("%d idle accounts are remembered", len(table.meters))
	}
}

// take is [Table.Take] without what has reached its limit.
func take(t *Table, now iam.Time, from []Limit, use Use) int {
	refused, _ := t.Take(now, from, use)
	return refused
}

// TestRequestsTakeTurns has a thousand requests at once, 50 of which may pass in a second: those that may wait pass one
// after the other at that rate, and the others are refused at once.
func TestRequestsTakeTurns(t *testing.T) {
	table, now, alice := New(), iam.Time(1e12), Limit{"alice", iam.Limits{Requests: 50}}
	var last iam.Time
	passed := 0
	for range 1000 {
		wait, full := table.Queue(now, alice, Use{Requests: 1})
		if full != None {
			continue
		}
		passed++
		if wait < last || wait > maxWait*1000 {
			t.Fatalf("number %d waits %d ms, the one before %d", passed, wait, last)
		}
		last = wait
	}
	if rate := float64(passed-50) / float64(last) * 1000; passed != 50+maxQueueLength || rate < 45 || rate > 55 {
		t.Errorf("%d pass, %.1f a second", passed, rate)
	}
	if wait, full := table.Queue(now+last, alice, Use{Requests: 1}); full != None || wait > 40 {
		t.Errorf("after those that waited, the next waits %d ms", wait)
	}
	bob := Limit{"bob", iam.Limits{Requests: 50}}
	if wait, _ := table.Queue(now, bob, Use{Requests: 1}); wait != 0 {
		t.Error("another one waits, too")
	}
}

// TestListsFollowOneAnother: whoever deletes a thousand objects at a time always gets a turn, however low the limit is.
func TestListsFollowOneAnother(t *testing.T) {
	for _, limit := range []uint64{1, 10, 50, 5000} {
		table, now, alice := New(), iam.Time(1e12), Limit{"alice", iam.Limits{Requests: limit}}
		for n := range 20 {
			wait, full := table.Queue(now, alice, Use{Requests: 1000})
			if full != None {
				t.Fatalf("number %d is refused at %d a second", n, limit)
			}
			now += wait
		}
	}
}

// TestBodiesFlowAtTheLimit of all who move some at the same time, however many they are.
func TestBodiesFlowAtTheLimit(t *testing.T) {
	const limit, piece, seconds = 20_000_000, 64 << 10, 20
	for _, bodies := range []int{1, 10, 1000} {
		table, alice := New(), []Limit{{"alice", iam.Limits{Upload: limit}}, {"physics", iam.Limits{Upload: 5 * limit}}}
		next, moved := make([]iam.Time, bodies), 0
		for now := iam.Time(1e12); now < 1e12+seconds*1000; now++ {
			for n := range next {
				if now >= next[n] {
					rest := table.Flow(now, alice, Use{Upload: piece})
					moved += piece
					if rest > 10_000 {
						t.Fatalf("one of %d bodies rests for %d ms: clients give up", bodies, rest)
					}
					next[n] = now + max(rest, 1)
				}
			}
		}
		if most := limit*(seconds+1) + bodies*piece; moved > most || moved < limit*seconds*9/10 && bodies > 1 { // with one, a millisecond counts
			t.Errorf("%d bodies move %d bytes, want up to %d", bodies, moved, most)
		}
	}
}

// TestCancellationReturnsTokens at the limits that had their turn.
func TestCancellationReturnsTokens(t *testing.T) {
	table, now := New(), iam.Time(1e12)
	alice := physics(iam.Limits{Requests: 1})
	for range 100 {
		wait, full := table.Queue(now, alice[0], Use{Requests: 1})
		if full != None || wait > 1001 {
			t.Fatalf("the next waits %d ms after others have left", wait)
		}
		if wait > 0 {
			table.Return(now, alice, Use{Requests: 1})
			table.Dequeue(alice[0])
		}
	}
}

// A request that passed one limit and is rejected at the next has no place in the queue of the first.
func TestARefundFreesNoPlaceOfAnotherRequest(t *testing.T) {
	table, now := New(), iam.Time(1e12)
	alice, one := physics(iam.Limits{Requests: 100}), Use{Requests: 1}
	for full := None; full == None; {
		_, full = table.Queue(now, alice[0], one)
	}
	table.Return(now, alice, one)
	if _, full := table.Queue(now, alice[0], one); full == None {
		t.Errorf("more than %d requests are queued", maxQueueLength)
	}
	table.Dequeue(alice[0])
	if _, full := table.Queue(now, alice[0], one); full != None {
		t.Error("the place of a request that has left is not free")
	}
}
