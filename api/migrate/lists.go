package migrate

import (
	"encoding/json"
	"strings"

	"github.com/doorward/doorward/api/portable"
)

// listsBuckets lets somebody list buckets. MinIO and Ceph show users those that they may use without such a right, and most programs
// begin with it.
var listsBuckets = portable.Inline{Name: "list-buckets", Document: allowed([]string{listing}, []string{"*"})}

const listing = "s3:ListAllMyBuckets"

// noteLists says who may list buckets, and where that shows more than before.
func (r *Result) noteLists(who string) {
	r.note("user", "all", "%s can still list buckets, through the inline policy %s. The gateway lists only each user's own buckets. versitygw and servers behind a proxy list all bucket names: delete the policy if you do not want that", who, listsBuckets.Name)
}

// withLists is a policy of a service account with the right to list buckets, which the user has: it limits the user's rights.
func withLists(document string) string {
	var in struct {
		Version   string
		Statement []json.RawMessage
	}
	statement, err := json.Marshal(map[string]any{"Effect": "Allow", "Action": []string{listing}, "Resource": []string{"*"}})
	if err != nil || json.Unmarshal([]byte(document), &in) != nil || strings.Contains(document, listing) {
		return document
	}
	in.Statement = append(in.Statement, statement)
	out, err := json.Marshal(in)
	if err != nil {
		return document
	}
	return string(out)
}
