//lint:file-ignore SA1019 the deprecated names of package iam make the released form

package released

import (
	"strings"

	"github.com/doorward/doorward/iam"
)

// Boundary returns the value that is encoded as a user's permissions boundary. It returns false for a user that would not
// round-trip: one with both a role and a boundary, or whose Role is not a role ARN.
func Boundary(u *iam.User) (iam.ARN, bool) {
	if u.Role == "" {
		return u.Boundary, true
	}
	return u.Role, u.Boundary == "" && isRole(u.Role)
}

// ReadBoundary reverses [Boundary].
func ReadBoundary(arn iam.ARN) (boundary, role iam.ARN) {
	if arn != "" && isRole(arn) {
		return "", arn
	}
	return arn, ""
}

func isRole(arn iam.ARN) bool {
	return strings.HasPrefix(arn.Resource(), "role/") && !strings.HasSuffix(string(arn), "/")
}

// Names returns one list for the permanent and the expiring groups or policies.
func Names[S ~string](lasting []S, ending []iam.Until[S]) []S { return iam.WithUntil(lasting, ending) }

// ReadNames reverses [Names]. The result shares the memory of the list.
func ReadNames[S ~string](all []S) (lasting []S, ending []iam.Until[S]) { return iam.CutUntil(all) }

// Index returns the number that encodes a freshness in responses and requests.
func Index(f iam.Freshness) iam.Index {
	if f.Newest {
		return iam.NewestIndex
	}
	return f.Index
}

// ReadIndex reverses [Index].
func ReadIndex(i iam.Index) iam.Freshness {
	if i == iam.NewestIndex {
		return iam.Freshness{Newest: true}
	}
	return iam.Freshness{Index: i}
}
