package gateway

import (
	"net/http"

	"github.com/doorward/doorward/authz/sigv4"
)

var errLogBudget = newS3Error(sigv4.SlowDown, http.StatusServiceUnavailable,
	"Please reduce your request rate: the account's changes have used up its budget in the access log, which grows with its storage quota.")

// checkLogBudget throttles a change for which the account's budget in the access log has no room.
func (x *exchange) checkLogBudget() error {
	if x.decision.StorageQuota == 0 || x.record.Refused || !x.isAllowed() {
		return nil
	}
	keyBytes := len(x.decision.Key) + len(x.decision.CopySource) + len(x.document)
	var ok bool
	x.logReservation, ok = x.gateway.accessLog.Reserve(&x.decision, x.operation, max(1, len(x.listed)), keyBytes)
	if !ok {
		x.record.setDecision(&x.decision, x.operation, false)
		return errLogBudget
	}
	return nil
}
