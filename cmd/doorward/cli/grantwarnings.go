package cli

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// warnUnknownBucket warns if the store has neither a record nor a measurement of a bucket. A caller who is not allowed to look up
// buckets gets no warning.
func (a *app) warnUnknownBucket(ctx context.Context, c *client.Client, bucket string) {
	_, err := client.Get(ctx, c.Seeing(), v1.GetBucket, v1.BucketName.Is(bucket))
	if errors.Is(err, &client.Error{Code: iam.NoSuchEntity}) {
		a.say("Warning: no bucket named %[1]s is known in this account. Check the name. If the bucket does not exist yet, run `doorward bucket create %[1]s`.", bucket)
	}
}

// reportOtherGrants names the holder's other unexpired grants that cover the path of a new grant. A caller who is not allowed to
// list inline policies gets no report.
func (a *app) reportOtherGrants(ctx context.Context, c *client.Client, holder client.Holder, g policy.Grant) {
	inline, err := c.Seeing().ListInline(ctx, holder)
	if err != nil && !errors.Is(err, &client.Error{Code: iam.AccessDenied}) {
		a.say("Earlier grants still apply. They could not be listed: %v", err)
	}
	for _, other := range listCoveringGrants(g) {
		name := other.Inline()[0].Name
		if !slices.Contains(inline, name) {
			continue
		}
		document, _ := c.Seeing().GetInline(ctx, holder, name) // if it cannot be read, the grant may still apply
		if expires := policy.Ends(document); expires == "" || expires > time.Now().UTC().Format(time.RFC3339) {
			a.say("An earlier grant remains: %s access to %s%s.", other.Access[0], other.Path(), until(expires))
		}
	}
}

// listCoveringGrants returns each possible grant of one kind of access to the path of g or to a folder above it, except those of g.
func listCoveringGrants(g policy.Grant) (all []policy.Grant) {
	for end := range len(g.Prefix) + 1 {
		if end > 0 && g.Prefix[end-1] != '/' {
			continue
		}
		for _, access := range policy.Accesses {
			if end < len(g.Prefix) || !slices.Contains(g.Access, access.Name) {
				all = append(all, policy.Grant{Bucket: g.Bucket, Prefix: g.Prefix[:end], Access: []string{access.Name}})
			}
		}
	}
	return all
}

// warnRemainingAccess names each source from which a user, group or role still has the access of a revoked grant.
func (a *app) warnRemainingAccess(ctx context.Context, c *client.Client, kind, name string, g policy.Grant) {
	resource := "s3://" + g.Path()
	all, err := client.List(ctx, c.Seeing(), v1.ListAccess, v1.Resource.Is(resource), v1.KindOfHolder.Is(kind), v1.Search.Is(name))
	if err != nil {
		a.say("Other policies may still allow this access. They could not be checked: %v", err)
		return
	}
	for _, who := range all {
		if iam.Fold(who.Name) != iam.Fold(name) {
			continue
		}
		for _, source := range who.Sources {
			remaining := slices.DeleteFunc(slices.Clone(source.Access), func(access string) bool {
				return !isPartOfGrant(access, g) || cmp.Or(who.Access[access].Reach, "no") == "no"
			})
			if len(remaining) > 0 {
				a.say("Warning: %s %s still has %s access in %s through %s%s.", kind, name, strings.Join(remaining, ", "), g.Path(),
					strings.TrimSpace(source.Has+" "+source.What), until(source.Expires))
			}
		}
	}
}

// isPartOfGrant reports whether a grant includes a kind of access that `doorward access` reports. That report counts earlier
// versions as read access.
func isPartOfGrant(access string, g policy.Grant) bool {
	isReading := access == "read" || access == "list"
	return slices.Contains(g.Access, access) || isReading && (slices.Contains(g.Access, "read") || slices.Contains(g.Access, "versions"))
}
