package clustertest

import (
	"fmt"
	"strings"
	"time"

	"github.com/doorward/doorward/iam"
)

// FillAuditLog adds 700 kB to the audit log, which only a copy can bring to a stopped node. It requires [ShortLogs].
func (w *World) FillAuditLog() {
	w.t.Helper()
	w.putRecords(100, 7000)
	w.compactLogs()
}

// compactLogs writes small entries until the running nodes have dropped the earlier ones from their Raft logs.
func (w *World) compactLogs() {
	w.putRecords(60, 0)
	time.Sleep(5 * time.Second)
}

// putRecords sends no request IDs, so that the state stays small.
func (w *World) putRecords(count, size int) {
	leader := w.Leader()
	put := iam.PutRecords{Records: [][]byte{fmt.Appendf(nil, `{"action":"Filler","agent":%q}`, strings.Repeat("x", size))}}
	for range count {
		_, err := leader.Propose(w.t.Context(), iam.Envelope{Command: put, Actor: iam.FirstAccount.Root(), Time: iam.At(time.Now())})
		leader.must(err)
	}
}
