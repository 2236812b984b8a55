package inspect

import (
	"maps"
	"regexp"
	"slices"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/access"
)

// withFilePermissions makes the access to the objects of a bucket conditional if a shared file system must allow it too.
func withFilePermissions(c *call.Call, bucket string, reaches map[string]v1.Reach) map[string]v1.Reach {
	if !c.IsOnSharedFiles(bucket) {
		return reaches
	}
	reaches = maps.Clone(reaches) // principals with the same policies share one
	for kind, r := range reaches {
		if kind == access.Administer.String() || r.Reach == access.No.String() {
			continue
		}
		if r.Reach == access.All.String() {
			r.Reach = access.Conditional.String()
		}
		r.Conditions = append(slices.Clip(r.Conditions), v1.FilePermissions)
		reaches[kind] = r
	}
	return reaches
}

// fileAction matches the actions that access files or folders. The settings of a bucket depend only on policies.
var fileAction = regexp.MustCompile(`(?i)^s3:(.*(Object|Multipart).*|ListBucket(Versions)?|CreateBucket|DeleteBucket)$`)

// noteFilePermissions marks a decision that a shared file system can still turn into a denial.
func noteFilePermissions(c *call.Call, x *v1.Explanation) {
	x.NeedsFilePermissions = x.Effect != authz.Deny.String() && fileAction.MatchString(x.Action) && c.IsOnSharedFiles(entity.BucketOf(x.Resource))
}
