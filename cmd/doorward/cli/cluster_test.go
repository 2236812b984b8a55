package cli

import (
	"context"
	"io"
	"math/bits"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
)

// TestWaitingAsksLessAndLessOften counts the questions of `cluster wait`, each of which is a record of the audit log.
func TestWaitingAsksLessAndLessOften(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var asked atomic.Int32
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if asked.Add(1) == 1 {
			time.AfterFunc(5*pollEvery, cancel)
		}
		w.Header().Set("X-Amzn-Requestid", "r")
		io.WriteString(w, `{"leader":"a","voters":1}`)
	}))
	defer node.Close()
	c, err := client.New(client.Config{Endpoint: node.URL})
	if err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	if _, missing := awaitCluster(ctx, c, 3); missing == nil {
		t.Error("one vote was enough for three")
	}
	most := bits.Len(uint(1 + time.Since(began)/pollEvery)) // at once, and after 1, 3, 7 and so on pauses
	if n := int(asked.Load()); n < 1 || n > most {
		t.Errorf("it asked %d times, want 1 to %d", n, most)
	}
}

func TestTheLastBackupIsUnknownWhileANodeIsSilent(t *testing.T) {
	t.Parallel()
	here, silent := v1.ClusterMember{ID: "a", Version: "v1"}, v1.ClusterMember{ID: "b"}
	for _, row := range []struct {
		name, last string
		members    []v1.ClusterMember
		want       string
	}{
		{"all nodes say none", "", []v1.ClusterMember{here, here}, "none"},
		{"one does not answer", "", []v1.ClusterMember{here, silent}, "unknown, because some nodes did not respond"},
		{"another one knows", "2026-12-22T03:00:00Z", []v1.ClusterMember{here, silent}, "2026-12-22T03:00:00Z"},
	} {
		if got := lastBackup(v1.ClusterStatus{Members: row.members, LastBackup: row.last}); got != row.want {
			t.Errorf("%s: %q, want %q", row.name, got, row.want)
		}
	}
}
