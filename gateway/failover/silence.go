package failover

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// A call that has waited for silenceInterval fails if its node then ignores a liveness check for silenceTimeout.
const (
	silenceInterval = 2 * time.Second
	silenceTimeout  = 4 * time.Second
)

var errSilent = errors.New("it does not respond to a liveness check")

// isLongChange reports whether r can be an import, a restore or a similar change, which may keep a node too busy for a liveness check.
func isLongChange(r *http.Request) bool {
	target := r.URL.RequestURI()
	return r.Method != http.MethodGet && (strings.HasPrefix(target, "/v1/") || strings.HasPrefix(target, "/minio/admin/"))
}

// createsKey reports a call that is not aborted once it has reached a node. After a 503, an SDK would repeat that call, and leave an
// active key whose secret no client has received.
func createsKey(actions []string) bool { return slices.Contains(actions, "CreateAccessKey") }

// abortIfSilent watches a call until ctx is done. It checks the node that has the call, or all nodes while none has. So a slow call
// has no time limit while its node responds.
func (n *Transport) abortIfSilent(ctx context.Context, connected *atomic.Pointer[endpoint], abort context.CancelCauseFunc) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(silenceInterval):
		}
		var nodes []endpoint
		if node := connected.Load(); node != nil {
			nodes = []endpoint{*node}
		} else {
			nodes = slices.Collect(n.candidates(ctx))
		}
		if n.shareLivenessCheck(nodes) && !slices.ContainsFunc(nodes, n.isBusy) && ctx.Err() == nil {
			abort(errSilent)
		}
	}
}

// livenessCheck has its result once done is closed.
type livenessCheck struct {
	done     chan struct{}
	isSilent bool
}

// shareLivenessCheck returns the result of [areSilent], from the check that is running for the same nodes, or else from a new one.
func (n *Transport) shareLivenessCheck(nodes []endpoint) bool {
	hosts := ""
	for _, node := range nodes {
		hosts += node.url.Host + " "
	}
	stored, isRunning := n.liveness.LoadOrStore(hosts, &livenessCheck{done: make(chan struct{})})
	check := stored.(*livenessCheck)
	if !isRunning {
		check.isSilent = areSilent(nodes)
		n.liveness.Delete(hosts)
		close(check.done)
	}
	<-check.done
	return check.isSilent
}

// isBusy reports whether a node has responded to a call during a liveness check. In a burst, the check waits behind the calls.
func (n *Transport) isBusy(node endpoint) bool {
	at, ok := n.responded.Load(node.url.Host)
	return ok && time.Since(at.(time.Time)) < silenceTimeout
}

// areSilent requires a timeout, because a node that shuts down refuses new connections while it finishes its calls.
func areSilent(nodes []endpoint) bool {
	ctx, cancel := context.WithTimeout(context.Background(), silenceTimeout)
	defer cancel()
	var checks sync.WaitGroup
	for _, node := range nodes {
		checks.Go(func() {
			request := &http.Request{Method: http.MethodGet, URL: &url.URL{Path: "/livez"}, Header: http.Header{}}
			if response, _, err := node.send(request.WithContext(ctx)); err == nil {
				response.Body.Close()
				cancel()
			}
		})
	}
	checks.Wait()
	return errors.Is(ctx.Err(), context.DeadlineExceeded)
}
