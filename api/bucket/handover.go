package bucket

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/nodeapi"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// The S3 server applies a bucket's lifecycle rules, replication, logging and notifications regardless of its owner. So those of a
// tenant must not reach the next owner unnoticed. Only a gateway can read them.

const (
	surveyTimeout = 8 * time.Second
	// maxNamedBuckets limits the buckets whose rules a message has.
	maxNamedBuckets = 3
)

// CheckHandover precedes the transfer of a tenant's buckets. It fails if one has rules, unless the caller has decided about them,
// and if their S3 server or all gateways are unavailable, unless they are to stay.
func CheckHandover(c *call.Call, buckets []string) error {
	switch keeps, deletes := v1.KeepRules.In(c.Form), v1.DeleteRules.In(c.Form); {
	case keeps && deletes:
		return iam.Errorf(iam.ValidationError, "Specify either keep_rules or delete_rules.")
	case keeps:
		return nil
	}
	results := surveyRules(c, buckets)
	if down := listUnavailable(results); down != "" {
		return iam.Errorf(iam.InvalidInput, "Nothing was changed, because the rules of the present owner cannot be read: %s. "+
			"Try again when the gateway and the S3 server are available, or add --keep-rules (in the API, keep_rules=true).", down)
	}
	if found := describeRules(results); found != "" && !v1.DeleteRules.In(c.Form) {
		return iam.Errorf(iam.InvalidInput, "These rules of the present owner would apply to the new owner's objects: %s. "+
			"Add --delete-rules or --keep-rules (in the API, delete_rules=true or keep_rules=true).", found)
	}
	return nil
}

// MayHaveRules reports whether a gateway finds rules in a bucket, or an outage hides them. It is the check of a call that
// cannot decide about them.
func MayHaveRules(c *call.Call, bucket string) bool {
	return surveyRules(c, []string{bucket})[0].mayHaveRules()
}

// FinishHandover follows the transfer of buckets to an owner. It reads their rules when the former owner can no longer change them,
// and deletes them or warns.
func FinishHandover(c *call.Call, buckets []string, owner iam.AccountID) error {
	if !v1.DeleteRules.In(c.Form) {
		WarnOfRules(c, buckets, owner)
		return nil
	}
	results := surveyAfterTransfer(c, buckets)
	if err := deleteRules(c, results, owner); err != nil {
		return err
	}
	warnOfUnread(c, results, owner)
	return nil
}

// WarnOfRules is [FinishHandover] for a call that deletes no rules.
func WarnOfRules(c *call.Call, buckets []string, owner iam.AccountID) {
	results := surveyAfterTransfer(c, buckets)
	if found := describeRules(results); found != "" {
		c.Warnings = append(c.Warnings, fmt.Sprintf("These rules of the former owner stay in effect: %s. %s", found, adviseDeletion(owner)))
	}
	warnOfUnread(c, results, owner)
}

func surveyAfterTransfer(c *call.Call, buckets []string) []surveyResult {
	if len(buckets) > 0 && !awaitOwner(c) {
		c.Warnings = append(c.Warnings, "Not all gateways have confirmed the new owner, so the former owner can still set rules.")
	}
	return surveyRules(c, buckets)
}

func warnOfUnread(c *call.Call, results []surveyResult, owner iam.AccountID) {
	unread := slices.DeleteFunc(results, func(r surveyResult) bool { return r.Error == "" })
	if len(unread) > 0 {
		c.Warnings = append(c.Warnings, fmt.Sprintf("No gateway could read the lifecycle rules, replication, logging and notifications of %s, so those of the former owner may stay in effect. %s",
			listResults(unread, func(r surveyResult) string { return r.Bucket + " (" + r.Error + ")" }), adviseDeletion(owner)))
	}
}

func adviseDeletion(owner iam.AccountID) string {
	return fmt.Sprintf("To delete them, run `doorward bucket assign BUCKET %s --delete-rules`.", owner)
}

// awaitOwner reports whether all sidecars have the call's change.
func awaitOwner(c *call.Call) bool {
	index := c.View.Index()
	all := c.Node.Sidecars.Fence(c.HTTP.Context(), index, call.FenceTime)
	return len(all.Silent) == 0 && !slices.ContainsFunc(all.Sidecars, func(s nodeapi.Sidecar) bool { return s.Serves && s.Index < index })
}

// deleteRules uses one gateway for each bucket, so that no slower one deletes a rule of the new owner.
func deleteRules(c *call.Call, results []surveyResult, owner iam.AccountID) error {
	byGateway := map[string][]string{}
	for _, r := range results {
		if r.Found != nil {
			byGateway[r.gateway] = append(byGateway[r.gateway], r.Bucket)
		}
	}
	failed := slices.DeleteFunc(slices.Clone(results), func(r surveyResult) bool { return !r.IsUnavailable || r.Found != nil })
	for gateway, buckets := range byGateway {
		for _, r := range runSurvey(c, gateway, buckets, owner) {
			if r.Found != nil || r.Error != "" {
				failed = append(failed, r)
			}
		}
	}
	if len(failed) == 0 {
		return nil
	}
	return iam.Errorf(v1.MoveFailed, "The new owner is in effect, but rules may remain in %s. %s", listResults(failed, func(r surveyResult) string {
		return r.Bucket + " (" + cmp.Or(r.Error, "the S3 server has retained them") + ")"
	}), adviseDeletion(owner))
}

// surveyResult is the most telling result that a gateway has for a bucket.
type surveyResult struct {
	v1.BucketRules
	gateway string // its ID; empty if none has responded
}

func (r surveyResult) mayHaveRules() bool { return r.Found != nil || r.IsUnavailable }

func (r surveyResult) isBetterThan(other surveyResult) bool {
	if len(r.Found) != len(other.Found) {
		return len(r.Found) > len(other.Found)
	}
	return other.gateway == "" || other.Error != "" && (r.Error == "" || r.IsUnavailable)
}

func surveyRules(c *call.Call, buckets []string) []surveyResult { return runSurvey(c, "", buckets, "") }

// runSurvey runs at one gateway, or with "" at all.
func runSurvey(c *call.Call, gateway string, buckets []string, deleteFor iam.AccountID) (best []surveyResult) {
	if len(buckets) == 0 {
		return nil
	}
	task := v1.RuleSurvey{DeleteFor: deleteFor}
	for _, name := range buckets {
		task.Buckets = append(task.Buckets, v1.BucketRules{Bucket: name})
		best = append(best, surveyResult{Bucket: name, Error: "no gateway that supports this has responded"})
	}
	text, _ := json.Marshal(v1.GatewayTask{Rules: &task}) // it has only strings
	for _, host := range c.Node.Gateways.AskGateways(c.HTTP.Context(), gateway, string(text), surveyTimeout) {
		for _, response := range host.Results {
			var done v1.GatewayTask
			if json.Unmarshal([]byte(response.Body), &done) != nil || done.Rules == nil || len(done.Rules.Buckets) != len(best) {
				continue
			}
			for n, rules := range done.Rules.Buckets {
				if r := (surveyResult{rules, response.ID}); r.isBetterThan(best[n]) {
					best[n] = r
				}
			}
		}
	}
	if best[0].gateway == "" && mayHaveGateways(c) {
		for n := range best {
			best[n].IsUnavailable = true
		}
	}
	return best
}

// mayHaveGateways distinguishes gateways that are down from a site that has only sidecars. Only a connected host reports its gateways.
func mayHaveGateways(c *call.Call) bool {
	ctx, cancel := context.WithTimeout(c.HTTP.Context(), call.FenceTime)
	defer cancel()
	all := c.Node.Sidecars.Sidecars(ctx)
	isConnected := map[string]bool{}
	for _, s := range all.Sidecars {
		if s.Connected && len(s.Status.Gateways) > 0 {
			return true
		}
		isConnected[s.Enrolment] = isConnected[s.Enrolment] || s.Connected
	}
	for e := range c.View.Enrolments() {
		if e.Kind == iam.MemberSidecar && e.Used != 0 && !isConnected[e.ID] {
			return true
		}
	}
	return len(all.Silent) > 0
}

// listUnavailable returns "" if the S3 servers of all buckets have responded.
func listUnavailable(results []surveyResult) string {
	down := slices.DeleteFunc(slices.Clone(results), func(r surveyResult) bool { return !r.IsUnavailable })
	return listResults(down, func(r surveyResult) string { return r.Bucket + " (" + r.Error + ")" })
}

// describeRules returns "" if no bucket has rules.
func describeRules(results []surveyResult) string {
	ruled := slices.DeleteFunc(slices.Clone(results), func(r surveyResult) bool { return r.Found == nil })
	return listResults(ruled, func(r surveyResult) string { return "bucket " + r.Bucket + " has " + strings.Join(r.Found, ", and ") })
}

func listResults(results []surveyResult, describe func(surveyResult) string) string {
	var texts []string
	for _, r := range results[:min(len(results), maxNamedBuckets)] {
		texts = append(texts, describe(r))
	}
	if more := len(results) - maxNamedBuckets; more > 0 {
		texts = append(texts, fmt.Sprint("and ", more, " more"))
	}
	return strings.Join(texts, "; ")
}
