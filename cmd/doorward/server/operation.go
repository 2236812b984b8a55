package server

import (
	"encoding/json"
	"strconv"
	"time"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/cluster"
)

// encodeOperation returns the audit record of an operation on this host. It has no caller, because no access key is involved.
func encodeOperation(o cluster.Operation) []byte {
	r := audit.Record{
		Sequence: o.Sequence, Time: time.Now().UTC().Format(time.RFC3339Nano), Node: o.Node,
		Action: o.Action, Issued: o.Issued, Parameters: map[string]string{}, Outcome: "ok",
	}
	if o.Until != 0 {
		r.Parameters["changes_until"] = o.Until.ISO()
	}
	if o.Covered > 0 {
		r.Parameters[audit.RestoredSequence] = strconv.FormatUint(o.Covered, 10)
	}
	if o.Missing > 0 {
		r.Parameters["missing_records"] = strconv.FormatUint(o.Missing, 10)
	}
	text, _ := json.Marshal(r) // cannot fail: r contains only strings and numbers
	return text
}
