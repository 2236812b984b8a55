package backend

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/doorward/doorward/api/bucket"
	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// moveTimeout is the maximum time for a preparation, or for one page of a comparison.
const moveTimeout = 2 * time.Minute

// CompareBucket has a gateway compare a page of a bucket with its copy.
func CompareBucket(c *call.Call) (*v1.Comparison, error) {
	move, err := describeMove(c, c.Form[v1.TargetBackend.Name])
	if err != nil {
		return nil, err
	}
	page := &v1.Comparison{Move: move, Differences: []v1.Difference{}, Page: v1.Page{Marker: c.Form[v1.Marker.Name]}}
	for _, flag := range []v1.Flag{v1.WithTags, v1.WithLocks} {
		if flag.In(c.Form) {
			page.Protections = append(page.Protections, flag.Name)
		}
	}
	result, err := runTask(c, v1.GatewayTask{Compare: page})
	return result.Compare, err
}

// PrepareBucket has a gateway prepare the target of a move.
func PrepareBucket(c *call.Call, in *v1.NewPreparation) (*v1.Preparation, error) {
	move, err := describeMove(c, in.Backend)
	if err != nil {
		return nil, err
	}
	if (in.Rules || in.Protection != "") && !move.Frozen {
		return nil, iam.Errorf(iam.InvalidInput, "The bucket %s is not frozen. Its rules would lock or expire objects that are still being copied. "+
			"Run `doorward bucket freeze %[1]s` first.", move.Bucket)
	}
	preparation := &v1.Preparation{Move: move, Rules: in.Rules, Applied: []string{}, Deferred: []string{}, Failed: []v1.Difference{}}
	if in.Protection == "" && len(in.Keys) == 0 {
		result, err := runTask(c, v1.GatewayTask{Prepare: preparation})
		return result.Prepare, err
	}
	if in.Rules || !slices.Contains([]string{v1.DiffersFolder, v1.DiffersTags, v1.DiffersLocks}, in.Protection) || len(in.Keys) > v1.MaxProtectedKeys {
		return nil, iam.Errorf(iam.InvalidInput, "Specify the protection folder, tags or locks, at most %d keys, and no rules.", v1.MaxProtectedKeys)
	}
	result, err := runTask(c, v1.GatewayTask{Protect: &v1.ProtectionCopy{Move: move, Protection: in.Protection, Keys: in.Keys}})
	if err != nil {
		return nil, err
	}
	preparation.Failed = append(preparation.Failed, result.Protect.Failed...)
	return preparation, nil
}

// runTask runs a comparison or a preparation at the gateway that the call names.
func runTask(c *call.Call, task v1.GatewayTask) (none v1.GatewayTask, err error) {
	id := c.Form[v1.GatewayID.Name]
	if id == "" {
		return none, iam.Errorf(iam.InvalidInput, "The parameter gateway is missing. Use the id of a gateway from the bucket's location.")
	}
	text, err := json.Marshal(task)
	if err != nil {
		return none, err
	}
	for _, host := range c.Node.Gateways.AskGateways(c.HTTP.Context(), id, string(text), moveTimeout) {
		for _, r := range host.Results {
			var result v1.GatewayTask
			switch err := json.Unmarshal([]byte(r.Body), &result); {
			case err != nil:
			case result.Error != "":
				return none, iam.Errorf(v1.MoveFailed, "%s", result.Error)
			case task.Compare != nil && result.Compare != nil, task.Prepare != nil && result.Prepare != nil, task.Protect != nil && result.Protect != nil:
				return result, nil
			}
		}
	}
	return none, iam.Errorf(v1.MoveFailed, "The gateway did not respond in time, or has disconnected. Try again.")
}

// describeMove never returns the server that serves the bucket as its target, so a gateway changes only buckets that are not served.
func describeMove(c *call.Call, target string) (v1.Move, error) {
	if err := c.View.Store().Backends.CheckListed(target); err != nil {
		return v1.Move{}, err
	}
	b := bucket.BucketNamed(c, c.Form["Bucket"])
	switch {
	case !b.Recorded:
		return v1.Move{}, iam.Errorf(iam.NoSuchEntity, "The store has no record of bucket %s. `doorward bucket assign` creates one.", b.Name)
	case b.BackendName() == target:
		return v1.Move{}, iam.Errorf(iam.InvalidInput, "The bucket %s is already served from %s. Do not copy to it: that would overwrite newer objects.", b.Name, target)
	}
	return v1.Move{Bucket: b.Name, Source: b.BackendName(), Target: target, Frozen: b.Frozen}, nil
}
