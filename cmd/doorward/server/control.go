package server

// A takeover creates a second store, and a rejoin abandons one. Like recover, both are available only to the host's
// operator, not through the API: without a quorum, a node cannot determine whether the caller's access key was
// revoked.

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"time"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/cluster/takeover"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/service"
	"github.com/doorward/doorward/sidecar"
)

// controlSocket is in the data directory of a running node. Only the directory's owner and root can connect.
const controlSocket = "control.sock"

// Member describes a node to the operator.
type Member struct {
	Address    string `json:"address"`
	Site       string `json:"site,omitempty"`
	NeverVotes bool   `json:"never_votes,omitempty"`
}

// Takeover is the plan or result of a takeover.
type Takeover struct {
	Nodes []Member `json:"nodes"` // the remaining nodes, which continue with the log of the first
	Lost  []Member `json:"lost"`
	Until string   `json:"changes_until"`
}

// Rejoin is the plan or result of a rejoin.
type Rejoin struct {
	Nodes    []Member      `json:"nodes"`
	Since    string        `json:"other_store_since"`
	Compared bool          `json:"compared"`     // if false, the lost changes cannot be determined
	Lost     []audit.Entry `json:"lost_changes"` // at most maxLostChanges
	More     int           `json:"more,omitempty"`
}

// maxLostChanges is the maximum number of lost changes that are listed.
const maxLostChanges = 10_000

// nodeStatus is a node's view of its store.
type nodeStatus struct {
	Began   iam.Time // when the store's history started
	Leader  bool
	Healthy []string // addresses of members
}

// serveControl serves `doorward cluster takeover` and `rejoin` until stop is called. GET is a dry run of POST.
func serveControl(node *cluster.Node, data string, log *slog.Logger) (stop func() error) {
	listener, err := sidecar.Socket{Path: filepath.Join(data, controlSocket), Group: -1}.Listen()
	if err != nil { // such as a path that is too long for a socket
		log.Info("takeover is unavailable on this node", "reason", err)
		return func() error { return nil }
	}
	routes := http.NewServeMux()
	route(routes, "GET /takeover", func(ctx context.Context) (Takeover, error) { return takeoverOf(node.Takeover.PlanTakeover(ctx)) })
	route(routes, "POST /takeover", func(ctx context.Context) (Takeover, error) { return takeoverOf(node.Takeover.TakeOver(ctx)) })
	route(routes, "GET /rejoin", func(ctx context.Context) (Rejoin, error) { return planRejoin(ctx, node) })
	route(routes, "POST /rejoin", func(ctx context.Context) (Rejoin, error) { return rejoinOf(node.Takeover.Rejoin(ctx)) })
	route(routes, "GET /standing", func(ctx context.Context) (nodeStatus, error) { return newNodeStatus(node.Survey(ctx)), nil })
	server := &http.Server{ReadHeaderTimeout: initTime, Handler: routes}
	part := service.Start("control", func(context.Context) error { return server.Serve(listener) })
	return func() error {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_ = server.Shutdown(ctx) // let the response to the request that stops the node finish
		return errors.Join(server.Close(), ignoreClosed(part.Stop()))
	}
}

func route[T any](routes *http.ServeMux, pattern string, answer func(context.Context) (T, error)) {
	routes.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		// An interrupted command must not leave the operation half done.
		result, err := answer(context.WithoutCancel(r.Context()))
		if err != nil {
			http.Error(w, err.Error(), http.StatusConflict)
			return
		}
		_ = json.NewEncoder(w).Encode(result) // the command reports a missing response
	})
}

func membersOf(all ...takeover.Member) []Member {
	members := []Member{}
	for _, m := range all {
		members = append(members, Member{m.Address, m.Site, m.NeverVotes})
	}
	return members
}

func takeoverOf(t takeover.Plan, err error) (Takeover, error) {
	return Takeover{append(membersOf(t.First), membersOf(t.Others...)...), membersOf(t.Lost...), t.Until.ISO()}, err
}

func rejoinOf(r takeover.Rejoin, err error) (Rejoin, error) {
	return Rejoin{Nodes: membersOf(r.Nodes...), Since: r.Since.ISO(), Compared: r.Compared}, err
}

func planRejoin(ctx context.Context, node *cluster.Node) (Rejoin, error) {
	lost, more := []audit.Entry{}, 0
	r, err := rejoinOf(node.Takeover.PlanRejoin(ctx, func(record iam.AuditRecord) {
		var call audit.Record
		switch {
		case json.Unmarshal(record.Text, &call) != nil || !call.Changes():
		case len(lost) == maxLostChanges:
			more++
		default:
			lost = append(lost, audit.Entry{Hash: audit.Hash(record.Hash).String(), Record: record.Text})
		}
	}))
	r.Lost, r.More = lost, more
	return r, err
}

func newNodeStatus(s cluster.Survey) (is nodeStatus) {
	is.Leader = s.Leader != ""
	for _, m := range s.Members {
		if m.Member.ID == s.Node {
			is.Began = m.Began
		}
		if m.Well() && m.Epoch == s.Epoch {
			is.Healthy = append(is.Healthy, m.Address)
		}
	}
	return is
}

// ErrNotRunning means that no node responds on the socket in a data directory.
var ErrNotRunning = errors.New("no node is responding")

// callControl calls the control socket of the node that uses a data directory.
func callControl[T any](ctx context.Context, data, method, path string) (result T, err error) {
	client := socketClient(filepath.Join(data, controlSocket))
	defer client.CloseIdleConnections()
	request, err := http.NewRequestWithContext(ctx, method, "http://node"+path, nil)
	if err != nil {
		return result, err
	}
	answer, err := client.Do(request)
	if failed, is := errors.AsType[*net.OpError](err); is && failed.Op == "dial" {
		return result, fmt.Errorf("%w: %w", ErrNotRunning, failed)
	}
	if err != nil {
		return result, err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(answer.Body)
		return result, errors.New(trimBody(text))
	}
	return result, json.NewDecoder(answer.Body).Decode(&result)
}

func socketClient(path string) *http.Client {
	return &http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", path)
	}}}
}
