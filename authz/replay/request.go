package replay

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/access"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
)

const bucketARN = "arn:aws:s3:::"

// describe makes a request of the row the current request.
func (e *evaluation) describe(path string, source iam.AccessSource, isNow bool) {
	e.source, e.isNow = source, isNow
	ctx := &e.context
	ctx.Reset()
	if e.identity != nil {
		e.identity.Describe(ctx)
	} else {
		ctx.Set(policy.PrincipalTypeKey, "Anonymous")
		ctx.Set(policy.UserID, "anonymous")
	}
	ctx.SetMoment(e.Now)
	ctx.SetOwner(e.owner)
	ctx.Set(policy.ViaAWSService, "false")
	ctx.Set(policy.SourceIP, netip.AddrFrom16(source.Address).Unmap().String())
	ctx.Set(policy.SecureTransport, strconv.FormatBool(source.Transport == iam.TransportTLS))
	switch e.request.Resource = bucketARN + e.row.Bucket; e.row.Target {
	case iam.TargetObject:
		e.request.Resource += "/" + path
	case iam.TargetListing:
		ctx.Set(policy.S3Prefix, path)
	case iam.TargetVisibleBuckets:
		e.request.Resource = "*"
	case iam.TargetOther:
		e.request.Resource = path
	}
}

// isOpen reports whether the current request's value for a condition key is unknown. That holds for every key that is not listed
// here, unless requests for the action cannot have it.
func (e *evaluation) isOpen(key string) bool {
	if family, _, isTag := policy.TagOf(key); isTag && family == policy.PrincipalTag {
		return e.traits&iam.TraitTags != 0 || e.isForeign
	}
	isSession, who := e.traits&iam.TraitSession != 0, e.request.Principal.Type
	if k, isKnown := policy.KeyOf(key); isKnown {
		switch k {
		case policy.PrincipalTypeKey, policy.PrincipalAccount, policy.PrincipalIsAWSService, policy.ViaAWSService,
			policy.ResourceAccount, policy.S3ResourceAccount:
			return false
		case policy.CurrentTime, policy.EpochTime:
			return !e.isNow
		case policy.SourceIP:
			return e.source.Address == [16]byte{}
		case policy.SecureTransport:
			return e.source.Transport != iam.TransportPlain && e.source.Transport != iam.TransportTLS
		case policy.S3Prefix:
			return e.isPrefixOpen
		case policy.Username: // other federated users have none, which differs from any value
			return e.traits&iam.TraitLDAP != 0
		case policy.PrincipalARN:
			return who == authz.FederatedUser
		case policy.UserID, policy.HomeFolder:
			return who == authz.FederatedUser || who == authz.AssumedRole
		case policy.TokenIssueTime, policy.MultiFactorAuthPresent, policy.MultiFactorAuthAge, policy.FederatedProvider, policy.SourceIdentity,
			policy.RoleSessionName:
			return isSession
		}
	}
	return s3.Carries(e.row.Action, key)
}

// weigh evaluates the current request. Like a sidecar, it allows a filtered list of buckets if any bucket may be listed.
func (e *evaluation) weigh(policies authz.Bundle) authz.Balance {
	best := policies.Weigh(&e.request)
	if e.row.Target != iam.TargetVisibleBuckets || best.Effect != authz.Deny || best.Explicit {
		return best
	}
	named := e.request
	for _, path := range policies.Paths(&e.request) {
		name := ""
		for _, part := range path {
			if part.Kind == policy.Literal {
				name += part.Text
			} else {
				name += "*"
			}
		}
		named.Resource = bucketARN + name
		if name == "" || strings.Contains(name, "/") {
			continue
		}
		if one := policies.Weigh(&named); one.Effect == authz.Allow {
			return one
		} else if one.Effect == authz.Need {
			best = one
		}
	}
	return best
}

// listClasses returns one path for each class of the row's paths that the policies distinguish, before or after the change. It returns
// false if there may be more classes.
func (e *evaluation) listClasses() (paths []string, isComplete bool) {
	row := e.row
	if !row.IsPrefix {
		return []string{row.Path}, true
	}
	e.describe(row.Path, iam.AccessSource{}, false)
	if row.Target == iam.TargetListing {
		if patterns, ok := e.listPrefixPatterns(); ok {
			return access.Classes(row.Path, false, patterns)
		}
		e.isPrefixOpen = true
		return []string{row.Path}, true
	}
	v := e.variants[0] // it has every document of the other variant
	patterns := slices.Concat(e.read(v.before).Paths(&e.request), e.read(v.after).Paths(&e.request))
	paths, isComplete = access.Classes(row.Bucket+"/"+row.Path, row.Path == "", patterns)
	for i := range paths {
		paths[i] = paths[i][len(row.Bucket)+1:]
	}
	return paths, isComplete
}

// listPrefixPatterns returns the patterns that conditions compare s3:prefix with. It returns false if the policies use the key in any
// other way.
func (e *evaluation) listPrefixPatterns() (patterns []policy.Pattern, ok bool) {
	v := e.variants[0]
	var documents []*policy.Document
	for _, p := range []authz.Policies{v.before, v.after} {
		for _, d := range e.listDocuments(p) {
			documents = append(documents, d)
		}
	}
	for _, p := range slices.Concat(v.before.ServiceControl...) {
		documents = append(documents, e.parse(policy.ServiceControl, p.Document))
	}
	for _, d := range documents {
		for _, s := range d.Statements {
			if slices.ContainsFunc(s.Resources.List, hasPrefixVariable) {
				return nil, false
			}
			for _, c := range s.Conditions {
				more, ok := e.readPrefixCondition(d, &c)
				if !ok {
					return nil, false
				}
				patterns = append(patterns, more...)
			}
		}
	}
	return patterns, true
}

func hasPrefixVariable(t policy.Text) bool {
	return strings.Contains(strings.ToLower(t.Value), "${s3:prefix")
}

func (e *evaluation) readPrefixCondition(d *policy.Document, c *policy.Condition) (patterns []policy.Pattern, ok bool) {
	if slices.ContainsFunc(c.Values, hasPrefixVariable) {
		return nil, false
	}
	comparison := c.Operator.Comparison
	if !strings.EqualFold(c.Key.Value, policy.S3Prefix.String()) || comparison == policy.Null {
		return nil, true
	}
	hasWildcards := comparison == policy.StringLike || comparison == policy.StringNotLike
	if !hasWildcards && comparison != policy.StringEquals && comparison != policy.StringNotEquals {
		return nil, false
	}
	for _, value := range c.Values {
		pattern := policy.ParsePattern(value.Value, hasWildcards, d.HasVariables())
		for i, part := range pattern {
			if part.Kind != policy.Variable {
				continue
			}
			v, _ := e.context.Lookup(part.Text)
			if e.isOpen(part.Text) || len(v.Values) != 1 {
				return nil, false
			}
			pattern[i] = policy.Part{Kind: policy.Literal, Text: v.Values[0]}
		}
		patterns = append(patterns, pattern)
	}
	return patterns, true
}
