package remote

import (
	"time"

	"github.com/doorward/doorward/iam/wire"
)

// reportSummaries reports the access summary periodically, when the node requests it, and when the sidecar stops. It runs beside
// acknowledge, so that no revocation waits for a report to be prepared.
func (c *session) reportSummaries() {
	if c.source.config.AccessSummary == nil {
		return
	}
	tick := time.NewTicker(reportEvery)
	defer tick.Stop()
	var cursor uint64
	for end := (wire.AccessReported{}); !end.IsLast; {
		select {
		case <-c.done:
			return
		case <-tick.C:
			end.Nonce = 0
		case end.Nonce = <-c.flushes:
		case <-c.stopping:
			end.IsLast = true
		}
		if !c.sendChanges(&cursor) || !c.say(end) {
			return
		}
	}
}

// sendChanges sends the changes after a cursor, and advances it. It returns false if the session has ended.
func (c *session) sendChanges(cursor *uint64) bool {
	for {
		part, next := c.source.config.AccessSummary(*cursor)
		if len(part.Principals) == 0 {
			return true
		}
		*cursor = next
		if !c.say(wire.AccessSummary(part)) {
			return false
		}
	}
}

// requestReport never waits. A response to a nonce also covers the earlier ones.
func (c *session) requestReport(nonce uint64) {
	select {
	case <-c.flushes:
	default:
	}
	c.flushes <- nonce
}
