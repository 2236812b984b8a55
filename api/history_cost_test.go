package api

import (
	"context"
	"fmt"
	"iter"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state/topic"
)

// counting counts the items of a sequence that are read.
func counting[T any](read *int, all iter.Seq2[T, error]) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		for item, err := range all {
			*read++
			if !yield(item, err) {
				return
			}
		}
	}
}

func (c *countedAudit) Backward(ctx context.Context, before uint64, accounts []iam.AccountID) iter.Seq2[audit.Line, error] {
	return counting(&c.read, c.Auditor.Backward(ctx, before, accounts))
}

type countedHistory struct {
	nodeapi.History
	read int
}

func (c *countedHistory) Backward(before iam.Index) iter.Seq2[iam.HistoryEntry, error] {
	return counting(&c.read, c.History.Backward(before))
}

func (c *countedHistory) Select(ctx context.Context, before iam.Index, q topic.Query) iter.Seq2[iam.HistoryEntry, error] {
	return counting(&c.read, c.History.Select(ctx, before, q))
}

func TestAListReadsOnlyWhatItCanShow(t *testing.T) {
	t.Parallel()
	const others = 100
	w, _ := audited(t)
	tenant := w.tenant("ann", allow("*", "*"))
	for n := range others {
		w.must(w.root, "CreateUser", "UserName", fmt.Sprint("user", n))
	}
	log, history := &countedAudit{Auditor: w.server.node.Audit}, &countedHistory{History: w.server.node.History}
	w.server.node.Audit, w.server.node.History = log, history
	for _, row := range []struct {
		caller     credentials
		path, want string
	}{
		{tenant, "/v1/account/audit", `"ann"`},
		{tenant, "/v1/history", "ann"},
		{w.root, "/v1/history?about=user%2FUSER7", "user7"},
		{w.root, "/v1/history?change=" + w.newest(), "user99"},
	} {
		log.read, history.read = 0, 0
		a := w.json(row.caller, "GET", row.path, "")
		if read := log.read + history.read; a.status != 200 || !strings.Contains(a.body, row.want) || read == 0 || read > others/10 {
			t.Errorf("%s read %d records: %d %.300s", row.path, read, a.status, a.body)
		}
	}
}

func TestAListOfOldChangesSkipsTheNewOnes(t *testing.T) {
	t.Parallel()
	const later = 200
	w, _ := audited(t)
	w.must(w.root, "CreateUser", "UserName", "early")
	created := w.mustJSON(w.root, "GET", "/v1/history", "")["changes"].([]any)[0].(map[string]any)["time"].(string)
	w.pass(time.Hour)
	for n := range later {
		w.must(w.root, "CreateUser", "UserName", fmt.Sprint("late", n))
	}
	history := &countedHistory{History: w.server.node.History}
	w.server.node.History = history
	a := w.json(w.root, "GET", "/v1/history?to="+created, "")
	if !strings.Contains(a.body, "user/early") || strings.Contains(a.body, "user/late") || history.read > later/10 {
		t.Errorf("read %d records: %d %.300s", history.read, a.status, a.body)
	}
}
