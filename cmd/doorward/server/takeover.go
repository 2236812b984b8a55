package server

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/iam"
)

// PlanTakeover is a dry run of [TakeOver].
func PlanTakeover(ctx context.Context, data string) (Takeover, error) {
	return callControl[Takeover](ctx, data, http.MethodGet, "/takeover")
}

// TakeOver makes the node that uses a data directory, and the nodes that it can reach, continue without the others. It
// returns when they form one store.
func TakeOver(ctx context.Context, data string) (Takeover, error) {
	return switchStore(ctx, data, "/takeover", func(t Takeover) []Member { return t.Nodes })
}

// PlanRejoin is a dry run of [JoinAgain].
func PlanRejoin(ctx context.Context, data string) (Rejoin, error) {
	return callControl[Rejoin](ctx, data, http.MethodGet, "/rejoin")
}

// JoinAgain makes the node that uses a data directory, and the nodes of its store that it can reach, join the store
// that replaced theirs. It returns when they are members.
func JoinAgain(ctx context.Context, data string) (Rejoin, error) {
	return switchStore(ctx, data, "/rejoin", func(r Rejoin) []Member { return r.Nodes })
}

// switchStore moves nodes to a newer store, and waits until they are healthy there.
func switchStore[T any](ctx context.Context, data, path string, nodes func(T) []Member) (result T, err error) {
	before, err := callControl[nodeStatus](ctx, data, http.MethodGet, "/standing")
	if err == nil {
		result, err = callControl[T](ctx, data, http.MethodPost, path)
	}
	if err != nil {
		return result, err
	}
	missing := errors.New("this node is not running in the new store yet")
	for {
		select {
		case <-time.After(startPause):
		case <-ctx.Done():
			return result, fmt.Errorf("the operation has started and continues, but %w: see the logs of the nodes, and doorward cluster status", missing)
		}
		if now, err := callControl[nodeStatus](ctx, data, http.MethodGet, "/standing"); err == nil { // errors are expected while the node restarts
			if missing = now.checkMembers(before.Began, nodes(result)); missing == nil {
				return result, nil
			}
		}
	}
}

// checkMembers returns an error unless all nodes are healthy members of a store that started after the given time.
func (s nodeStatus) checkMembers(after iam.Time, nodes []Member) error {
	if s.Began <= after || !s.Leader {
		return errors.New("this node is not running in the new store yet")
	}
	var missing []string
	for _, m := range nodes {
		if !slices.Contains(s.Healthy, m.Address) {
			missing = append(missing, m.Address)
		}
	}
	if len(missing) > 0 {
		return fmt.Errorf("not all nodes are healthy members yet (%s)", strings.Join(missing, ", "))
	}
	return nil
}

// auditTakeover writes an audit record if the node has taken over or rejoined a store, because either can lose
// changes. It returns when the store has accepted the record, or ctx is done.
func auditTakeover(ctx context.Context, node *cluster.Node) {
	o := node.Takeover.Begun
	if o == nil {
		return
	}
	r := audit.Record{Time: time.Now().UTC().Format(time.RFC3339Nano), Node: node.ID(), Outcome: "ok"}
	r.Action, r.Parameters = "Rejoin", map[string]string{"address": node.Address(), "former_node": o.Node, "former_data": o.Aside}
	if o.Recover {
		r.Action, r.Parameters = "Takeover", map[string]string{"address": node.Address(), "changes_until": o.Until.ISO()}
	}
	text, _ := json.Marshal(r) // cannot fail: r contains only strings
	for node.PutRecords(ctx, [][]byte{text}) != nil {
		select {
		case <-time.After(startPause):
		case <-ctx.Done():
			return
		}
	}
}
