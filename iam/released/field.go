//lint:file-ignore SA1019 the deprecated names of package iam make the released form

package released

import (
	"strings"

	"github.com/doorward/doorward/iam"
)

// Boundary returns what stands in the place of a user's permissions boundary. It is false for a user that would be read
// as another: one with both a role and a boundary, or whose role is none.
func Boundary(u *iam.User) (iam.ARN, bool) {
	if u.Role == "" {
		return u.Boundary, true
	}
	return u.Role, u.Boundary == "" && isRole(u.Role)
}

// ReadBoundary undoes [Boundary].
func ReadBoundary(arn iam.ARN) (boundary, role iam.ARN) {
	if arn != "" && isRole(arn) {
		return "", arn
	}
	return arn, ""
}

func isRole(arn iam.ARN) bool {
	return strings.HasPrefix(arn.Resource(), "role/") && !strings.HasSuffix(string(arn), "/")
}

// Names returns one list for the groups or policies that last and those that end.
func Names[S ~string](lasting []S, ending []iam.Until[S]) []S { return iam.WithUntil(lasting, ending) }

// ReadNames undoes [Names], in the memory of the list.
func ReadNames[S ~string](all []S) (lasting []S, ending []iam.Until[S]) { return iam.CutUntil(all) }

// Index returns the number that answers and requests have for a freshness.
func Index(f iam.Freshness) iam.Index {
	if f.Newest {
		return iam.NewestIndex
	}
	return f.Index
}

// ReadIndex undoes [Index].
func ReadIndex(i iam.Index) iam.Freshness {
	if i == iam.NewestIndex {
		return iam.Freshness{Newest: true}
	}
	return iam.Freshness{Index: i}
}
