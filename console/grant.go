package console

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/doorward/doorward/authz/policy"
)

// placeholder stands for all buckets while a policy is written, because a grant takes the name of its bucket literally.
const placeholder = "all-buckets"

// writeGrant responds with the policy that grants access to a bucket or to all buckets, for the console's forms. It reads
// nothing from the store, so it needs no authentication.
func writeGrant(w http.ResponseWriter, given url.Values) {
	answer := struct {
		Accesses []policy.Access       `json:"accesses"` // the available access levels
		Problem  string                `json:"problem,omitempty"`
		Path     string                `json:"path,omitempty"`
		Document string                `json:"document,omitempty"`
		Inline   []policy.InlinePolicy `json:"inline,omitempty"` // the same grant as inline policies, for users, groups and roles
	}{Accesses: policy.Accesses}
	access := strings.FieldsFunc(given.Get("access"), func(r rune) bool { return r == ',' })
	bucket, hasAllBuckets := given.Get("bucket"), given.Has("all_buckets")
	if hasAllBuckets {
		bucket = placeholder
	}
	g, err := policy.NewGrant(bucket, given.Get("prefix"), access)
	if expires := given.Get("expires"); err == nil && expires != "" {
		g.Expires, err = parseExpiration(expires)
	}
	switch {
	case err != nil:
		answer.Problem = err.Error()
	case hasAllBuckets:
		answer.Document = strings.ReplaceAll(g.Document(), `"arn:aws:s3:::`+placeholder, `"arn:aws:s3:::*`)
	default:
		answer.Path, answer.Document, answer.Inline = g.Path(), g.Document(), g.Inline()
	}
	writeJSON(w, answer)
}

// parseExpiration parses the expiration of a grant, and returns it in the format of policies.
func parseExpiration(text string) (string, error) {
	at, err := time.Parse(time.RFC3339, text)
	if err != nil || !at.After(time.Now()) {
		return "", fmt.Errorf("the expiration %q is not a time in the future", text)
	}
	return at.UTC().Format(time.RFC3339), nil
}
