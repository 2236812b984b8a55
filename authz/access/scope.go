package access

import (
	"slices"
	"strings"

	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// Scope summarizes a policy document, so that a list of many principals or buckets can skip the documents that cannot change an
// answer. It errs on one side only: a document may be irrelevant although its scope covers a bucket.
type Scope struct {
	allowed, denied buckets
	// Uniform is set if the document treats all users of an account alike, apart from the principals that it names.
	Uniform bool
	// Principals are the users, roles and sessions that a bucket policy names.
	Principals []iam.ARN
	// Sessions are the sessions among them.
	Sessions []iam.ARN
	// Open is set if a bucket policy has an Allow for principals that it does not name.
	Open bool
	// General is set if a bucket policy has any statement for principals that it does not name, or for a whole account.
	General bool
}

// buckets is a set of bucket names.
type buckets struct{ names, prefixes []string }

func (b *buckets) has(bucket string) bool {
	return slices.Contains(b.names, bucket) || slices.ContainsFunc(b.prefixes, func(prefix string) bool { return strings.HasPrefix(bucket, prefix) })
}

// add adds the buckets that a statement may apply to.
func (b *buckets) add(st *policy.Statement) {
	if !st.Resources.Present() || st.Resources.Not || st.Unknown != nil {
		b.prefixes = append(b.prefixes, "")
		return
	}
	for _, entry := range st.Resources.List {
		parts := strings.SplitN(entry.Value, ":", 6)
		if len(parts) < 6 || strings.Contains(entry.Value[:len(entry.Value)-len(parts[5])], "$") {
			b.prefixes = append(b.prefixes, "")
			continue
		}
		name, _, _ := strings.Cut(parts[5], "/")
		if at := strings.IndexAny(name, "*?$"); at >= 0 {
			b.prefixes = append(b.prefixes, name[:at])
		} else {
			b.names = append(b.names, name)
		}
	}
}

// ScopeOf returns the scope of a stored document.
func ScopeOf(kind policy.Kind, document string) *Scope {
	d := policy.ParseStored([]byte(document), kind)
	s := &Scope{Uniform: true}
	for i := range d.Statements {
		st := &d.Statements[i]
		if st.Effect == policy.Deny {
			s.denied.add(st)
		} else if allowsSomeKind(st) {
			s.allowed.add(st)
		} else {
			continue
		}
		s.Uniform = s.Uniform && isUniform(st)
		if kind == policy.Resource {
			s.addPrincipals(st)
		}
	}
	return s
}

// Allows reports whether the document may allow some kind of access to a bucket.
func (s *Scope) Allows(bucket string) bool { return s.allowed.has(bucket) }

// Covers reports whether the document may allow or deny some kind of access to a bucket.
func (s *Scope) Covers(bucket string) bool { return s.allowed.has(bucket) || s.denied.has(bucket) }

func allowsSomeKind(st *policy.Statement) bool {
	alone := policy.Document{Statements: []policy.Statement{*st}}
	return slices.ContainsFunc(actions[:], func(of []string) bool { return slices.ContainsFunc(of, alone.MayAllow) })
}

// uniformKeys are the common condition keys whose values do not depend on which user of an account makes a request.
var uniformKeys = []policy.Key{
	policy.CurrentTime, policy.SourceIP, policy.SecureTransport, policy.S3Prefix, policy.PrincipalAccount, policy.ResourceAccount, policy.S3ResourceAccount,
}

func isUniform(st *policy.Statement) bool {
	hasVariable := func(t policy.Text) bool { return strings.Contains(t.Value, "$") }
	return st.Unknown == nil && !slices.ContainsFunc(st.Resources.List, hasVariable) && !slices.ContainsFunc(st.Conditions, func(c policy.Condition) bool {
		key, known := policy.KeyOf(c.Key.Value)
		return !known || !slices.Contains(uniformKeys, key) || slices.ContainsFunc(c.Values, hasVariable)
	})
}

func (s *Scope) addPrincipals(st *policy.Statement) {
	anyone := !st.Principals.Present() || st.Principals.Not || st.Unknown != nil
	for _, p := range st.Principals.List {
		arn := iam.ARN(p.Value)
		switch {
		case p.Type == policy.Everyone:
			anyone = true
		case p.Type == policy.CanonicalUser, iam.AccountID(p.Value).Valid(), strings.HasSuffix(p.Value, ":root"):
			s.General = true
		}
		if !slices.Contains(s.Principals, arn) {
			s.Principals = append(s.Principals, arn)
			if strings.HasPrefix(p.Value, "arn:aws:sts:") {
				s.Sessions = append(s.Sessions, arn)
			}
		}
	}
	s.Open, s.General = s.Open || anyone && st.Effect == policy.Allow, s.General || anyone
}
