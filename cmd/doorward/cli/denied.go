package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// maxDeniedRequests is the maximum number of denied requests that the store returns.
const maxDeniedRequests = 1000

func newDenied(a *app) *cobra.Command {
	var user, bucket, explain, allow string
	var limit int
	cmd := &cobra.Command{
		Use:     "denied",
		Aliases: []string{"refused"},
		Short:   "List recently denied S3 requests, explain one, or draft a policy that allows it",
		Long: `List the S3 requests that were denied most recently. Each sidecar retains the newest requests
of each account. Callers without the permission doorward:ListRefusedRequests see their own.

Requests with disabled, expired or unknown keys are listed only for the administrators of the
operator's account. Other accounts (tenants) do not see them.`,
		Example: `  doorward denied
  doorward denied --user alice --bucket photos
  doorward denied --explain 5b1f0c9e7d3a2468
  doorward denied --allow 5b1f0c9e7d3a2468 > photos.json`,
		RunE: a.call(func(ctx context.Context, c *client.Client, _ []string) error {
			caller := findCaller(ctx, c)
			switch {
			case explain+allow != "":
				return a.showDenied(ctx, c, explain, allow, allow == "" && seesOnlyOwnDenials(caller))
			case seesOnlyOwnDenials(caller) && (user == "" || isUser(caller, user)):
				return a.listOwnDenied(ctx, c, caller, bucket, limit)
			}
			refused, err := client.Get(ctx, c, v1.ListRefused, v1.Limit.Is(limit), v1.OfUser.Is(user), v1.OfBucket.Is(bucket))
			if err != nil {
				return err
			}
			a.reportMissingDenials(&refused)
			if !caller.Operator || a.account != "" {
				a.say("Requests with disabled, expired or unknown keys are listed only in the operator's account.")
			}
			return a.list(refused, a.tabulateDenied(refused.Requests, caller.Account))
		}),
	}
	flags := cmd.Flags()
	flags.StringVar(&user, "user", "", "only requests of the user `NAME`")
	flags.StringVar(&bucket, "bucket", "", "only requests for the bucket `NAME`")
	flags.IntVar(&limit, "limit", 100, "`NUMBER` of requests, at most 1000")
	flags.StringVar(&explain, "explain", "", "explain the denied request `ID`")
	flags.StringVar(&allow, "allow", "", "print a policy that allows only the denied request `ID`, to be reviewed")
	cmd.MarkFlagsMutuallyExclusive("explain", "allow")
	return cmd
}

// tabulateDenied names the callers of other accounts than the viewer's by their ARNs, because user names repeat across accounts.
func (a *app) tabulateDenied(requests []v1.RefusedRequest, viewer iam.AccountID) *table {
	t := &table{
		header:    []string{"ID", "TIME", "CALLER", "ACTION", "RESOURCE", "CLIENT", "REQUEST ID", "REASON"},
		csvHeader: []string{"ID", "TIME", "WHO", "ACTION", "RESOURCE", "CLIENT", "REQUEST", "REASON"},
	}
	width := a.terminalWidth()
	isFitted := width > 0 && a.output == outputTable
	for _, r := range requests {
		if isFitted {
			r.Resource = strings.TrimPrefix(r.Resource, "arn:aws:s3:::")
		}
		name := callerName(&r)
		reason := correctReason(&r) + describePrefix(&r) + describeSigner(&r)
		if a.output == outputCSV {
			reason = r.Reason + describePrefix(&r)
		} else if r.Principal != "" && r.Principal.Account() != viewer {
			name = string(r.Principal)
		}
		t.add(r.ID, r.Time, name, orDash(r.Action), r.Resource, orDash(r.Client), orDash(r.RequestID), reason)
	}
	if isFitted && t.fit(width, "REQUEST ID", "CLIENT", "TIME") {
		a.say("The list is shortened to fit the terminal. To see all of it, add `| cat`.")
	}
	return t
}

// reportMissingDenials reports which denied requests the list may lack.
func (a *app) reportMissingDenials(refused *v1.Refused) {
	if len(refused.SilentNodes) > 0 {
		a.say("Nodes that did not respond: %s. Requests that their sidecars denied are not listed.", strings.Join(refused.SilentNodes, ", "))
	}
	if len(refused.SilentSidecars) > 0 {
		a.say("Sidecars that did not respond: %s.", strings.Join(refused.SilentSidecars, ", "))
	}
	if refused.CompleteSince != "" {
		a.say("The connected sidecars have recorded all denied requests of this account's users since %s.", refused.CompleteSince)
	} else {
		a.say("Requests may be missing: the period that the list fully covers is unknown.")
	}
}

// callerName returns a short name for the caller of a denied request.
func callerName(r *v1.RefusedRequest) string {
	switch {
	case r.User != "":
		return "user/" + r.User
	case r.Principal != "":
		_, name, _ := strings.Cut(string(r.Principal), "::")
		_, name, _ = strings.Cut(name, ":")
		return name
	case r.AccessKey != "":
		return string(r.AccessKey)
	}
	return "anonymous"
}

// searchDenied returns denied requests of the account or of the caller, which include the one with the ID if it is retained.
func searchDenied(ctx context.Context, c *client.Client, id string, onlyOwn bool) ([]v1.RefusedRequest, error) {
	if onlyOwn {
		own, err := client.Get(ctx, c, v1.ListCallerRefused, v1.Limit.Is(maxDeniedRequests))
		return own.Requests, err
	}
	all, err := client.Get(ctx, c, v1.ListRefused, v1.Limit.Is(maxDeniedRequests))
	if len(all.Requests) == maxDeniedRequests && !slices.ContainsFunc(all.Requests, func(r v1.RefusedRequest) bool { return r.ID == id }) {
		all, err = client.Get(ctx, c, v1.ListRefused, v1.OfID.Is(id))
	}
	return all.Requests, err
}

// showDenied explains a denied request, or prints a policy that would allow it.
func (a *app) showDenied(ctx context.Context, c *client.Client, explain, allow string, onlyOwn bool) error {
	id := explain + allow
	requests, err := searchDenied(ctx, c, id, onlyOwn)
	if err != nil {
		return err
	}
	for _, r := range requests {
		switch {
		case r.ID != id:
		case allow != "":
			return a.printAllowPolicy(ctx, c, &r)
		case r.Explain == nil:
			if r.Code == iam.AccessDenied {
				a.say("The policies that decided this request of %s are not available for an explanation. The recorded reason:", callerName(&r))
			}
			return a.print("%s: %s", r.Code, describeDenialReason(&r))
		default:
			x, err := a.requestExplanation(ctx, c, *r.Explain)
			if isDenied(err) {
				return withHint(err, "Ask an administrator for this permission. The recorded reason: %s.", describeDenialReason(&r))
			}
			if err != nil {
				return err
			}
			if r.Credential != nil && r.Credential.State == v1.CredentialDeleted {
				a.say("The credential is deleted, so the result is that of its user or role.")
			}
			a.say("Denied at %s: %s. With the recorded condition values and the current policies:", r.Time, describeDenialReason(&r))
			if err := a.explained(x); err != nil || x.Effect != authz.Need.String() {
				return err
			}
			a.say("Cannot tell whether the request is allowed now. Not recorded: %s.", strings.Join(x.Missing, ", "))
			return nil
		}
	}
	return withHint(fmt.Errorf("no denied request has the id %q", id), "Sidecars retain only the newest requests, and users see other IDs than administrators. See `doorward denied`.")
}

func describeDenialReason(r *v1.RefusedRequest) string {
	if r.Policy == "" {
		return correctReason(r) + describePrefix(r) + describeSigner(r)
	}
	return fmt.Sprintf("%s (%s, statement %s)", r.Reason, r.Policy, orDash(r.Statement)) + describePrefix(r) + describeSigner(r)
}

// describePrefix returns a suffix with the recorded prefix of a denied listing, or "".
func describePrefix(r *v1.RefusedRequest) string {
	prefix, isRecorded := r.Conditions[policy.S3Prefix.String()]
	if !isRecorded || r.Action != "s3:ListBucket" && r.Action != "s3:ListBucketVersions" && len(prefix) == 0 {
		return ""
	}
	return fmt.Sprintf(" (prefix %q)", strings.Join(prefix, ""))
}

func (a *app) printAllowPolicy(ctx context.Context, c *client.Client, r *v1.RefusedRequest) error {
	if r.Principal == "" && r.AccessKey == "" {
		return fmt.Errorf("the request %s is anonymous, so only a bucket policy can allow it", r.ID)
	}
	if lacksLDAPPolicy(r) {
		return withHint(fmt.Errorf("the request %s is that of an LDAP session, which gets its policies from the directory's users and groups", r.ID), "See `doorward ldap attach --help`.")
	}
	if len(r.Allow) == 0 {
		return withHint(fmt.Errorf("adding an Allow statement would not allow the request %s: %s", r.ID, correctReason(r)), "See `doorward denied --explain %s`.", r.ID)
	}
	isWhole, err := a.draftWholeRequest(ctx, c, r)
	if err != nil {
		return err
	}
	if len(r.Undetermined) > 0 {
		a.say("Cannot tell whether this policy would allow the request of %s. Not recorded: %s.", callerName(r), strings.Join(r.Undetermined, ", "))
	} else if isWhole {
		a.say("This policy would allow the request of %s. Review it, then save it with `doorward policy create` and attach it.", callerName(r))
	}
	if r.SharedRole != "" {
		a.adviseGroups(ctx, c, r)
	} else if r.User != "" && strings.Contains(string(r.Principal), ":assumed-role/") {
		a.say("The user made the request as %s. A policy of that role applies to all its sessions.", r.Principal)
	}
	if strings.HasPrefix(r.Action, "s3:ListBucket") {
		a.warnOfListing(r)
	}
	a.warnOfDroppedConditions(ctx, c, r)
	return a.text(indented(string(r.Allow)))
}

// draftWholeRequest extends r.Allow to the further permissions of the request, and reports those that it leaves out.
func (a *app) draftWholeRequest(ctx context.Context, c *client.Client, r *v1.RefusedRequest) (isWhole bool, _ error) {
	lacks := append([]v1.Lack{{Action: r.Action, VersionID: strings.Join(r.Conditions[policy.S3VersionID.String()], "")}}, r.Further...)
	if slices.ContainsFunc(lacks, func(l v1.Lack) bool {
		return l.Action == r.Action && strings.Contains(l.Action, "ObjectVersion") && (l.VersionID == "" || l.VersionID == "null")
	}) {
		a.say("Warning: a version is null or not recorded, so the policy can apply to every version, including the current one.")
	}
	if r.Incomplete {
		a.say("Warning: the record is incomplete, so the request may need other objects or actions too.")
	}
	if len(r.Further) == 0 {
		return !r.Incomplete, nil
	}
	drafts, _, err := client.Do(ctx, c, v1.DraftPolicies, v1.DeniedIDs{IDs: []string{r.ID}})
	if err != nil {
		return false, err
	}
	if len(drafts.Exact) == 0 {
		a.say("Warning: a policy for all objects of the request would be too large. This policy allows only the first.")
		return false, nil
	}
	r.Allow, r.Undetermined = drafts.Exact, drafts.Undetermined
	isWhole = drafts.Complete
	for _, part := range drafts.Parts {
		if !part.InExact {
			a.say("Warning: the request also lacked %s on %q, which this policy does not allow.", part.Action, part.Resource)
			isWhole = false
		}
	}
	return isWhole, nil
}

// warnOfListing reports if the drafted policy allows listing more than one folder.
func (a *app) warnOfListing(r *v1.RefusedRequest) {
	values, isRecorded := r.Conditions[policy.S3Prefix.String()]
	switch prefix := strings.Join(values, ""); {
	case !isRecorded:
		a.say("Warning: the folder is not recorded, so the policy allows listing the whole bucket.")
	case slices.Equal(r.Conditions[policy.S3Delimiter.String()], []string{"/"}):
	case prefix == "":
		a.say("Warning: the request had no prefix, so the policy allows listing the whole bucket.")
	default:
		a.say("Warning: the policy allows listing all keys that begin with %q, in any folder.", prefix)
	}
}

// adviseGroups names the groups that can get the policy for an SSO user.
func (a *app) adviseGroups(ctx context.Context, c *client.Client, r *v1.RefusedRequest) {
	a.say("Attach it to one of the user's groups. A policy of role %s would apply to all its SSO users.", r.SharedRole)
	found, err := client.Get(ctx, c, v1.ListRefused, v1.OfID.Is(r.ID))
	if err != nil || len(found.Requests) == 0 || len(found.Requests[0].Groups) == 0 {
		a.say("The user's groups are not available.")
		return
	}
	for _, g := range found.Requests[0].Groups {
		a.say("  group %s, members: %d", g.Name, g.Members)
	}
}

// warnOfDroppedConditions names the conditions that a denied request failed, because the drafted policy does not have them.
func (a *app) warnOfDroppedConditions(ctx context.Context, c *client.Client, r *v1.RefusedRequest) {
	named := map[string]bool{policy.S3Prefix.String(): true} // the drafted policy has its own prefix, or a warning
	misses, isKnown := findFailedConditions(ctx, c, r)
	for _, miss := range misses {
		if !named[miss.Key] {
			a.say("Warning: the request failed the condition %s on %s in %s, with the value %s. This policy drops that condition.",
				miss.Element, miss.Key, miss.Statement.Policy, orDash(strings.Join(miss.Got, ", ")))
		}
		named[miss.Key] = true
	}
	if !isKnown {
		a.say("Cannot tell whether the request failed a condition, such as the source address. This policy would drop it.")
	}
}

// findFailedConditions returns the Allow statements that match a denied request except for a condition. isKnown is false if the
// caller cannot have the request explained.
func findFailedConditions(ctx context.Context, c *client.Client, r *v1.RefusedRequest) (misses []authz.Miss, isKnown bool) {
	if r.Explain == nil {
		return nil, false
	}
	x, _, err := client.Do(ctx, c, v1.Explain, *r.Explain)
	for _, layer := range x.Layers {
		for _, miss := range layer.Near {
			if miss.Key != "" && miss.Statement.Effect == "Allow" && layer.Verdict != authz.Allows {
				misses = append(misses, miss)
			}
		}
	}
	return misses, err == nil
}
