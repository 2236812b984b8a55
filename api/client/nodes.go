package client

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
)

// connectTime is how long a node may take to accept a connection if there is another one to ask.
const connectTime = 5 * time.Second

// nodes are the addresses of one store. The one that answered last is asked first.
type nodes struct {
	all []*url.URL
	at  atomic.Uint32
}

// parseNodes reads the URLs of nodes, with commas between them.
func parseNodes(list string) (*nodes, error) {
	n := &nodes{}
	for text := range strings.SplitSeq(list, ",") {
		node, err := url.Parse(strings.TrimSpace(text))
		if err != nil || (node.Scheme != "http" && node.Scheme != "https") || node.Host == "" {
			return nil, fmt.Errorf("endpoint %q: want a URL such as http://127.0.0.1:8470, or a comma-separated list of URLs", text)
		}
		n.all = append(n.all, node)
	}
	return n, nil
}

func (n *nodes) current() *url.URL { return n.all[int(n.at.Load())%len(n.all)] }

// each has do ask one node after the other, until it reports that another cannot do better.
func (n *nodes) each(ctx context.Context, do func(node *url.URL) (final bool, err error)) error {
	var failed []error
	for {
		at := n.at.Load()
		final, err := do(n.all[int(at)%len(n.all)])
		failed = append(failed, err)
		switch last := len(failed) == len(n.all); {
		case final, last && err == nil, len(n.all) == 1, ctx.Err() != nil:
			return err
		case last:
			return &Unavailable{Endpoint: "none of the nodes responded", Cause: errors.Join(failed...)}
		}
		n.at.CompareAndSwap(at, at+1)
	}
}

// dialing sets the time for a connection, so that a node that is switched off does not take all the
// time there is.
func (n *nodes) dialing(t *http.Transport) {
	if len(n.all) > 1 {
		t.DialContext = (&net.Dialer{Timeout: connectTime, KeepAlive: 30 * time.Second}).DialContext
	}
}

// unsent reports whether a request failed before the node could get any of it.
func unsent(err error) bool {
	failed, ok := errors.AsType[*net.OpError](err)
	return ok && failed.Op == "dial"
}

// reads reports whether a request changes nothing, so that it can be repeated whatever became of it.
func (m message) reads() bool {
	if m.method == http.MethodGet {
		return true
	}
	form, err := url.ParseQuery(string(m.body))
	action := form.Get("Action")
	return err == nil && m.service == iamService.name && (strings.HasPrefix(action, "Get") || strings.HasPrefix(action, "List"))
}

// LeaveCluster takes the node that is asked out for good.
func (c *Client) LeaveCluster(ctx context.Context, force bool) error {
	if len(c.nodes.all) > 1 {
		return errors.New("several endpoints are given: specify only the node that should leave")
	}
	_, err := Change(ctx, c, v1.LeaveCluster, v1.Force{Force: force})
	return err
}
