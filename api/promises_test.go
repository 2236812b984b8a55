package api

import (
	"math"
	"time"

	"github.com/doorward/doorward/iam"
)

// What clients can rely on: the sizes of secrets, imports, policies, records, pages and headers, and how long a
// client that follows the audit log may stay away.
const (
	maxSecret       = 768
	maxIdentities   = 100_000
	maxObjects      = 5 * maxIdentities
	maxBucketPolicy = 20 << 10
	longestRecord   = 32 << 10
	mostRead        = 10_000
	maxWarnings     = 2000
	followGap       = time.Minute
	unlimited       = math.MaxInt32 // a quota that AWS has and a store has not
)

// The fields by which a gateway says what its S3 server has, and proves that it is one.
const (
	stateHeader   = "X-Doorward-Bucket"
	witnessHeader = "X-Doorward-Witness"
)

// hidden stands for a secret in the audit log.
const hidden = "(hidden)"

// sizeOf is that of the parameters in a record.
func sizeOf(parameters map[string]string) (size int) {
	for name, value := range parameters {
		size += len(name) + len(value)
	}
	return size
}

// dayOf is a day as answers have it.
func dayOf(d iam.Day) string { return d.Time().Go().Format(time.DateOnly) }

// personJSON is how a user signs in who stands for somebody of an identity provider.
type personJSON struct {
	Provider, Subject, Role, Last, Ends string
}
