package fileserver

import (
	"strconv"
	"strings"

	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/internal/fileprotocol"
)

// readCaller sets what the gateway reports about the caller.
func (x *exchange) readCaller() {
	x.Owner = x.get(fileprotocol.OwnerHeader)
	x.BypassesGovernance = strings.EqualFold(x.get("X-Amz-Bypass-Governance-Retention"), "true")
	switch x.get(fileprotocol.MeasureHeader) {
	case "":
	case fileprotocol.Compare:
		x.Purpose = call.ForComparison
	default:
		x.Purpose = call.ForMeasurement
	}
}

func (x *exchange) writeRemarks() {
	if x.Remarks.IsShared {
		x.set(fileprotocol.SharedHeader, "true")
	}
	if x.Remarks.IsIncomplete {
		x.set(fileprotocol.IncompleteHeader, "true")
	}
	if uid := x.Remarks.DeniedUID; uid != nil {
		x.set(fileprotocol.DeniedHeader, strconv.Itoa(*uid))
	}
}
