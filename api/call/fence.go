package call

import (
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/doorward/doorward/iam"
)

// How long an answer waits for sidecars, unless the caller says otherwise, and at most.
const (
	FenceTime    = 5 * time.Second
	maxFenceTime = 30 * time.Second
)

// fenceLimit is how long the caller wants to wait: the header X-Doorward-Wait holds
// seconds, or a duration with its unit.
func fenceLimit(r *http.Request) (time.Duration, error) {
	text := r.Header.Get("X-Doorward-Wait")
	if text == "" {
		return FenceTime, nil
	}
	limit, err := time.ParseDuration(text)
	if seconds, plain := strconv.ParseFloat(text, 64); plain == nil && seconds >= 0 && seconds <= maxFenceTime.Seconds() {
		limit, err = time.Duration(seconds*float64(time.Second)), nil
	}
	if err != nil || limit < 0 || limit > maxFenceTime {
		return 0, iam.Errorf(iam.ValidationError, "The header X-Doorward-Wait is %q; it must be between 0 and %d seconds.", text, int(maxFenceTime.Seconds()))
	}
	return limit, nil
}

// mayRepeatRevocation reports whether a call that committed nothing may be the retry of a revocation whose response was
// lost. The client takes its response as confirmation that the access is revoked everywhere.
func (c *Call) mayRepeatRevocation() bool {
	return c.writes && !c.RevokesNothing && c.Caller.ARN != "" && c.View != nil
}

// finalIndex returns the index from which the call's change is complete. An earlier attempt, another call or the leader may have
// committed its follow-up steps.
func (c *Call) finalIndex() iam.Index { return max(c.Index, c.settledAt) }

// AwaitNewestChanges makes the response also wait until sidecars have the commands that the node has committed after the call's own.
func (c *Call) AwaitNewestChanges() {
	c.settledAt = c.Node.Store.View().Index()
	c.needsFence = true
}

// reportChange sets the response headers of a call that changed something, or found that there was nothing left to change.
func (c *Call) reportChange(header http.Header) {
	switch {
	case c.Index != 0:
		if c.needsFence {
			c.fence(header, c.finalIndex())
		}
		header.Set("X-Doorward-Index", fmt.Sprint(c.ResponseIndex()))
	case c.mayRepeatRevocation():
		c.fence(header, c.Node.Store.View().Index())
	}
}

// fence waits until every connected sidecar has applied an index. The headers report how many have confirmed it and how long that
// took, and name each sidecar that has not, with the time until which it may serve:
//
//	X-Doorward-Applied: 40/41; ms=5003
//	X-Doorward-Behind: s3-7; until=2026-11-24T10:00:00Z
//	X-Doorward-Silent: node-3
func (c *Call) fence(header http.Header, index iam.Index) {
	if c.wait == 0 {
		return
	}
	began := time.Now()
	all := c.Node.Sidecars.Fence(c.HTTP.Context(), index, c.wait)
	took := time.Since(began)
	applied, serving := 0, 0
	for _, s := range all.Sidecars {
		if !s.Serves {
			continue
		}
		serving++
		if s.Index >= index {
			applied++
			continue
		}
		header.Add("X-Doorward-Behind", url.PathEscape(s.Name)+"; until="+s.Until.UTC().Format(time.RFC3339))
	}
	for _, node := range c.NodeIDs(all.Silent) {
		header.Add("X-Doorward-Silent", node)
	}
	header.Set("X-Doorward-Applied", fmt.Sprintf("%d/%d; ms=%d", applied, serving, took.Milliseconds()))
}
