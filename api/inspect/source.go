package inspect

import (
	"cmp"
	"slices"
	"strings"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/access"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// sources finds where a principal's access to a bucket comes from.
type sources struct {
	*call.Call
	bucket     string
	scopes     scopes
	own, whole *access.Question // without and with the bucket policy; whole is nil if there is none
}

func newSources(c *call.Call, reader *authz.Reader, known scopes, resource string, bucket *iam.Bucket) (*sources, error) {
	s := &sources{Call: c, scopes: known}
	s.bucket, _, _ = strings.Cut(strings.TrimPrefix(resource, bucketARN), "/")
	var err error
	if bucket != nil && bucket.Policy != "" {
		if s.whole, err = access.With(reader, resource, bucket); err != nil {
			return nil, err
		}
		bucket = &iam.Bucket{Name: bucket.Name, Account: bucket.Account}
	}
	s.own, err = access.With(reader, resource, bucket)
	return s, err
}

// list returns the sources of access of a user, group, role or service account. For a group, who has only the group's policies.
func (s *sources) list(ref iam.Ref, who *authz.Identity) []v1.Source {
	found := []v1.Source{}
	if account, ok := s.View.ServiceAccount(iam.AccessKeyID(ref.Name)); ok && ref.Kind == iam.KindServiceAccount {
		return append(found, v1.Source{Has: "user", What: account.Parent})
	}
	if ref.Kind < iam.KindUser {
		return found
	}
	for _, r := range s.listGrants(ref) {
		if !slices.ContainsFunc(r.documents, func(document string) bool { return s.scopes.of(document).Allows(s.bucket) }) {
			continue
		}
		x := v1.Source{Has: r.Has, What: r.What, ARN: r.ARN, Expires: r.Expires}
		one := *who
		one.Policies.Identity = nil
		for _, document := range r.documents {
			one.Policies.Identity = append(one.Policies.Identity, authz.Policy{Name: r.What, Document: document})
		}
		if x.Access = accessKinds(evaluateQuestion(s.own, ref, &one)); len(x.Access) == 0 || r.expires != 0 && r.expires <= s.Now {
			continue
		}
		for n, document := range r.documents {
			d := s.Node.Document(policy.Identity, document)
			places, alone := entity.PlacesIn(d, s.bucket)
			x.FolderMarkers = append(x.FolderMarkers, listFolderMarkers(d, s.bucket, places)...)
			if slices.Equal(x.Access, []string{access.List.String()}) {
				places = listPrefixes(d)
			}
			x.Grant = alone && r.Has == "inline policy"
			if len(places) == 0 && (alone || len(r.documents) == 1) {
				x.Places = nil // the whole bucket
				break
			}
			x.Places = append(x.Places, places...)
			if n > 0 {
				x.Grant = false
			}
		}
		found = append(found, x)
	}
	if s.whole != nil {
		one := *who
		one.Policies.Identity = nil
		if ways := accessKinds(evaluateQuestion(s.whole, ref, &one)); len(ways) > 0 {
			found = append(found, v1.Source{Has: "bucket policy", Access: ways})
		}
	}
	return found
}

// listFolderMarkers returns the places that look like folders, but are single objects in a policy.
func listFolderMarkers(d *policy.Document, bucket string, places []string) []string {
	folders := map[string]bool{}
	for _, s := range d.Statements {
		for _, r := range s.Resources.List {
			if text, isExact := entity.LiteralPrefix(policy.ParsePattern(r.Value, true, d.HasVariables())); !isExact {
				folders[text] = true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(places), func(place string) bool {
		return !strings.HasSuffix(place, "/") || folders[bucketARN+bucket+"/"+place]
	})
}

// listPrefixes returns the prefixes to which a policy restricts listings, or nil unless each statement is such an Allow.
func listPrefixes(d *policy.Document) (prefixes []string) {
	for _, s := range d.Statements {
		i := slices.IndexFunc(s.Conditions, func(c policy.Condition) bool {
			isMatch := c.Operator == policy.Operator{Comparison: policy.StringEquals} || c.Operator == policy.Operator{Comparison: policy.StringLike}
			return isMatch && strings.EqualFold(c.Key.Value, policy.S3Prefix.String())
		})
		if i < 0 || s.Effect != policy.Allow {
			return nil
		}
		for _, value := range s.Conditions[i].Values {
			prefix, _ := entity.LiteralPrefix(policy.ParsePattern(value.Value, true, d.HasVariables()))
			prefixes = append(prefixes, cmp.Or(prefix, "/"))
		}
	}
	return prefixes
}

// listGrants returns the policies and memberships of a user, group or role, and the sign-in role of an SSO user.
func (s *sources) listGrants(ref iam.Ref) []reviewRow {
	rows := listReviewRows(s.Call, ref)
	u, ok := s.View.User(ref.Account, ref.Name)
	if !ok || ref.Kind != iam.KindUser {
		return rows
	}
	if role, ok := entity.SignInRole(s.Call, u); ok {
		policies, _ := entity.PoliciesOf(s.Call, entity.OfRole(role))
		r := reviewRow{Held: v1.Held{Has: "role", What: role.Name}}
		for _, p := range policies.Identity {
			r.documents = append(r.documents, p.Document)
		}
		rows = append(rows, r)
	}
	return rows
}

// evaluateQuestion evaluates q for a principal.
func evaluateQuestion(q *access.Question, ref iam.Ref, who *authz.Identity) [access.Kinds]access.Answer {
	if ref.Kind == iam.KindGroup {
		return q.OfGroup(ref.Account, who.Policies)
	}
	return q.Of(who)
}

// accessKinds returns the kinds of access that are at least partly allowed.
func accessKinds(answers [access.Kinds]access.Answer) (ways []string) {
	for kind, a := range answers {
		if a.Reach != access.No {
			ways = append(ways, access.Kind(kind).String())
		}
	}
	return ways
}

// groupIdentity returns an identity that represents a group's members and has only the group's policies.
func groupIdentity(c *call.Call, e entity.Holder) *authz.Identity {
	return &authz.Identity{Principal: authz.Principal{Type: authz.User, Account: e.Ref.Account, ARN: e.ARN}, Policies: groupPolicies(c, e)}
}
