package access

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/compare"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
)

const bucketARN = "arn:aws:s3:::"

// Question asks about a bucket, about the objects under a prefix, or about one object. It keeps what
// it has read of policies, and is for one goroutine at a time.
type Question struct {
	bucket, key string
	owner       iam.AccountID
	policy      *authz.Policy
	named       map[iam.ARN]bool // by that policy
	reader      *authz.Reader
	sampled     map[string]samples
	shared      map[alike]*shared
	context     authz.Context // of the caller

	// The request under way.
	action  string
	differs []policy.Key // what is not known of the caller, see ofSession and ofMember
	open    map[opening]bool
	asked   []string // the condition keys that were looked up
	decided []decided
}

// opening asks whether a key is open for an action.
type opening struct {
	action, key string
	differs     int
}

type samples struct {
	paths    []string
	complete bool
}

// New asks about a resource: the ARN of a bucket, of an object or, with a slash at its end, of all
// objects under a prefix. The record is that of the bucket, nil if the store has none.
func New(resource string, record *iam.Bucket) (*Question, error) {
	return With(authz.NewReader(), resource, record)
}

// With is New with a reader, which may have read policies for other questions. These are answered no more.
func With(reader *authz.Reader, resource string, record *iam.Bucket) (*Question, error) {
	path, inS3 := strings.CutPrefix(resource, bucketARN)
	if !inS3 || path == "*" {
		return nil, fmt.Errorf("%q is not a bucket", resource)
	}
	q := &Question{reader: reader, sampled: map[string]samples{}, open: map[opening]bool{}, shared: map[alike]*shared{}}
	q.bucket, q.key, _ = strings.Cut(path, "/")
	q.reader.Open = q.isOpen
	if record != nil {
		q.owner = record.Account
		if record.Policy != "" {
			q.policy = &authz.Policy{Name: "policy of bucket " + record.Name, Document: record.Policy}
			q.named = namedBy(record.Policy)
		}
	}
	return q, nil
}

// Documents is how many policy documents were read.
func (q *Question) Documents() int { return q.reader.Documents() }

// ofSession are keys that the sessions of a role differ in.
var ofSession = []policy.Key{
	policy.UserID, policy.TokenIssueTime, policy.MultiFactorAuthPresent, policy.MultiFactorAuthAge, policy.FederatedProvider,
	policy.SourceIdentity, policy.RoleSessionName,
}

// ofMember are keys that the members of a group differ in, beside their tags.
var ofMember = []policy.Key{policy.Username, policy.UserID, policy.PrincipalARN}

// ofCaller are the keys that are known, or missing, once it is known who asks for which bucket.
var ofCaller = []policy.Key{
	policy.Username, policy.UserID, policy.TokenIssueTime, policy.MultiFactorAuthPresent, policy.MultiFactorAuthAge, policy.FederatedProvider,
	policy.SourceIdentity, policy.RoleSessionName, policy.PrincipalTypeKey, policy.PrincipalARN, policy.PrincipalAccount, policy.PrincipalOrgID, policy.PrincipalOrgPaths,
	policy.PrincipalIsAWSService, policy.PrincipalServiceName, policy.PrincipalServiceNamesList, policy.ResourceAccount, policy.S3ResourceAccount,
}

// isOpen reports whether only a request has a value for a key.
func (q *Question) isOpen(key string) bool {
	if !slices.Contains(q.asked, key) {
		q.asked = append(q.asked, key)
	}
	return q.opens(q.action, key)
}

func (q *Question) opens(action, key string) bool {
	at := opening{action, key, len(q.differs)}
	open, ok := q.open[at]
	if !ok {
		open = q.carries(action, key)
		q.open[at] = open
	}
	return open
}

func (q *Question) carries(action, key string) bool {
	k, known := policy.KeyOf(key)
	family, _, isTag := policy.TagOf(key)
	switch {
	case known && slices.Contains(q.differs, k):
		return true
	case isTag && family == policy.PrincipalTag:
		return slices.Equal(q.differs, ofMember)
	case known && (slices.Contains(ofCaller, k) || k == policy.S3Prefix && q.key != ""):
		return false
	}
	return s3.Carries(action, key)
}

// samplesFor returns objects that stand for all that the question is about.
func (q *Question) samplesFor(own authz.Bundle, r *authz.Request) samples {
	path := q.bucket + "/" + q.key
	if q.key != "" && !strings.HasSuffix(q.key, "/") {
		return samples{[]string{path}, true}
	}
	shape := policy.Pattern{{Kind: policy.Literal, Text: path}, {Kind: policy.Any}}
	if q.key == "" { // no object has an empty key
		shape = policy.Pattern{{Kind: policy.Literal, Text: path}, {Kind: policy.One}, {Kind: policy.Any}}
	}
	var telling []policy.Pattern
	for _, pattern := range own.Paths(r) {
		if pattern = joined(pattern); tells(pattern, path) {
			telling = append(telling, pattern)
		}
	}
	name := textOf(telling)
	found, ok := q.sampled[name]
	if !ok {
		if found.paths, found.complete = beginnings(path, telling); !found.complete {
			found.paths, found.complete = compare.Samples(shape, telling)
		}
		q.sampled[name] = found
	}
	return found
}

// joined has no two literal parts beside one another, as the value of a variable leaves them.
func joined(pattern policy.Pattern) (out policy.Pattern) {
	for _, part := range pattern {
		if last := len(out) - 1; last >= 0 && part.Kind == policy.Literal && out[last].Kind == policy.Literal {
			out[last].Text += part.Text
			continue
		}
		out = append(out, part)
	}
	return out
}

// beginnings are what [compare.Samples] finds, in less time, for patterns that are a text and "*" each: that text is the
// shortest that matches, and something else behind the path matches none. It is false for other patterns.
func beginnings(path string, patterns []policy.Pattern) (texts []string, ok bool) {
	for _, p := range patterns {
		if len(p) != 2 || p[0].Kind != policy.Literal || p[1].Kind != policy.Any {
			return nil, false
		}
		if !slices.Contains(texts, p[0].Text) {
			texts = append(texts, p[0].Text)
		}
	}
	other := 'a'
	for slices.Contains(texts, path+string(other)) {
		other++
	}
	return append(texts, path+string(other)), true
}

// textOf writes patterns as no others are written.
func textOf(patterns []policy.Pattern) string {
	var text []byte
	for _, pattern := range patterns {
		for _, part := range pattern {
			text = append(strconv.AppendInt(append(text, byte('a'+part.Kind)), int64(len(part.Text)), 10), ' ')
			text = append(text, part.Text...)
		}
		text = append(text, '\n')
	}
	return string(text)
}

// tells reports whether a pattern may match some texts that begin with path and not others.
func tells(pattern policy.Pattern, path string) bool {
	begin := ""
	if len(pattern) > 0 && pattern[0].Kind == policy.Literal {
		begin, pattern = pattern[0].Text, pattern[1:]
	}
	all := len(pattern) == 1 && pattern[0].Kind == policy.Any && strings.HasPrefix(path, begin)
	return !all && (strings.HasPrefix(path, begin) || strings.HasPrefix(begin, path))
}
