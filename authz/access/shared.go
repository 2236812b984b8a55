package access

import (
	"slices"
	"strconv"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// Most callers have the same few policies, so answers are memoized. Callers share an answer if they have the same policies,
// the bucket policy does not distinguish them, and they have the same values for the condition keys that the evaluation
// looked up.

// callerGroup identifies callers whose answers differ only by condition keys.
type callerGroup struct {
	set     int // of policies
	unknown callerFacts
	who     authz.Principal // without ARNs that the bucket's policy does not name
}

// shared holds the answers for a callerGroup, indexed by the callers' values for the keys.
type shared struct {
	keys    []string
	answers map[string][Kinds]Answer
}

// answerShared returns a memoized answer, or computes and stores one.
func (q *Question) answerShared(who authz.Principal, own authz.Bundle, find func() [Kinds]Answer) [Kinds]Answer {
	group := callerGroup{own.Set(), q.unknown, q.reducePrincipal(who)}
	s := q.shared[group]
	if s == nil {
		s = &shared{answers: map[string][Kinds]Answer{}}
		q.shared[group] = s
	}
	if found, ok := s.answers[q.encodeValues(s.keys)]; ok {
		return found
	}
	q.asked = slices.Clone(s.keys)
	answers := find()
	s.keys = q.asked // a superset; answers that were stored under fewer keys no longer match
	s.answers[q.encodeValues(s.keys)] = answers
	return answers
}

// encodeValues returns a string that is unique to the caller's values for keys.
func (q *Question) encodeValues(keys []string) string {
	text := strconv.AppendInt(nil, int64(len(keys)), 10)
	for _, key := range keys {
		value, _ := q.context.Lookup(key)
		text = strconv.AppendBool(text, value.Present)
		for _, v := range value.Values {
			text = strconv.AppendQuote(text, v)
		}
	}
	return string(text)
}

// reducePrincipal clears the ARNs of a caller that the bucket policy does not name.
func (q *Question) reducePrincipal(who authz.Principal) authz.Principal {
	if !who.Provisioned.ContainsFunc(func(arn iam.ARN) bool { return q.named[arn] }) {
		who.Provisioned = ""
	}
	if !q.named[who.ARN] && !q.named[who.RoleARN] && !q.named[who.UserARN] && !q.named[who.SignInARN] {
		who.ARN, who.RoleARN, who.UserARN, who.SignInARN = "", "", "", ""
	}
	return who
}

// listPrincipals returns the principals that a bucket policy names.
func listPrincipals(document string) map[iam.ARN]bool {
	named := map[iam.ARN]bool{}
	for _, statement := range policy.ParseStored([]byte(document), policy.Resource).Statements {
		for _, entry := range statement.Principals.List {
			named[iam.ARN(entry.Value)] = true
		}
	}
	return named
}
