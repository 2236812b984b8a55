package compat

import (
	"slices"
	"strings"

	"github.com/doorward/doorward/authz/s3"
)

// Demand is a header by which a write demands a feature. The gateway rejects the write where the backend would ignore the
// header: it cannot emulate a precondition, because it does not see concurrent writers.
type Demand struct {
	Header string // in canonical form
	needs  support
	except string // a value that does not demand the feature, in any case of letters
}

// Feature returns the feature that the header demands at an operation, zero if the header has no meaning there.
func (d *Demand) Feature(operation s3.Operation) Feature {
	if !slices.Contains(d.needs.operations, operation) {
		return 0
	}
	return d.needs.features
}

// IsMadeBy reports whether a value of the header demands the feature.
func (d *Demand) IsMadeBy(value string) bool {
	return strings.Trim(value, " \t") != "" && !strings.EqualFold(value, d.except)
}

// LockedBucket demands Object Lock for a new bucket.
var LockedBucket = Demand{Header: "X-Amz-Bucket-Object-Lock-Enabled", needs: honors(ObjectLock, s3.OpCreateBucket), except: "false"}

// Demands lists every such header.
var Demands = []Demand{
	{Header: "If-Match", needs: honors(Preconditions, append(Forwarded(s3.StoresObject), s3.OpDeleteObject)...)},
	{Header: "If-None-Match", needs: honors(Preconditions, Forwarded(s3.StoresObject)...)},
	{Header: "If-Unmodified-Since", needs: allUnmodified},
	{Header: "X-Amz-If-Match-Initiated-Time", needs: allSizeAndTime},
	{Header: "X-Amz-If-Match-Last-Modified-Time", needs: allSizeAndTime},
	{Header: "X-Amz-If-Match-Size", needs: allSizeAndTime},
	{Header: "X-Amz-Write-Offset-Bytes", needs: allAppends},
	{Header: "X-Amz-Tagging", needs: allTags},
	LockedBucket,
	{Header: "X-Amz-Object-Lock-Legal-Hold", needs: allLocks, except: "OFF"},
	{Header: "X-Amz-Object-Lock-Mode", needs: allLocks},
	{Header: "X-Amz-Object-Lock-Retain-Until-Date", needs: allLocks},
	{Header: "X-Amz-Object-Lock-Event-Hold", needs: allEventHolds, except: "OFF"},
	{Header: "X-Amz-Object-Lock-Event-Hold-Duration-Days", needs: allEventHolds},
	{Header: "X-Amz-Server-Side-Encryption", needs: allSSEKMS, except: "AES256"},
	{Header: "X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id", needs: allSSEKMS},
	{Header: "X-Amz-Server-Side-Encryption-Context", needs: allSSEKMS},
	{Header: "X-Amz-Server-Side-Encryption-Customer-Algorithm", needs: allSSEC},
	{Header: "X-Amz-Server-Side-Encryption-Customer-Key", needs: allSSEC},
}
