package changes

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/fsm"
	"github.com/doorward/doorward/iam"
)

// BenchmarkRemember measures what the history adds to a write: a policy is attached to a user, by a call with a usual audit record.
func BenchmarkRemember(b *testing.B) {
	l := New(b.TempDir(), Retention{})
	if err := l.Open(); err != nil {
		b.Fatal(err)
	}
	defer l.Close()
	now := iam.At(time.Now())
	was := iam.User{Account: iam.FirstAccount, Name: "alice", Path: "/", ID: "AIDAT4D5ESMC7423GBB4F", Created: now, Status: iam.Active}
	is := was
	is.Attached = []iam.ARN{"arn:aws:iam::000000000000:policy/readonly"}
	e := iam.HistoryEntry{
		Time: now, Actor: "arn:aws:iam::000000000000:user/admin", Call: []byte(strings.Repeat("x", 450)),
		Changed: []iam.Changed{{Was: iam.Change{User: &was}, Is: iam.Change{User: &is}, Owner: was.ID}},
	}
	w := &Writer{History: l, Logger: slog.New(slog.DiscardHandler)}
	b.ReportAllocs()
	for b.Loop() {
		e.Index++
		w.Record([]fsm.Applied{{Prev: e.Index - 1, Index: e.Index, History: []iam.HistoryEntry{e}}})
	}
	size := int64(0)
	for _, f := range l.segments {
		size += f.size
	}
	if w.Err() != nil || size == 0 {
		b.Fatal("nothing was written")
	}
	b.ReportMetric(float64(size)/float64(b.N), "disk-B/op")
}
