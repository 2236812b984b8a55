package call

import (
	"errors"

	"github.com/doorward/doorward/api/form"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// clusterDetail marks the cause of an error whose text may contain the IDs and addresses of nodes.
type clusterDetail struct{ error }

func (d clusterDetail) Unwrap() error { return d.error }

// hideClusterDetail replaces the message of such an error, unless the caller is allowed to see the status of the cluster.
func (c *Call) hideClusterDetail(err error, told *form.Refusal) {
	if _, is := errors.AsType[clusterDetail](err); !is || c.canDescribeCluster() {
		return
	}
	told.Message = "The store did not respond in time. Try again."
	if errors.Is(err, iam.ErrUnchanged) {
		told.Message = "The store cannot process the request now: " + iam.ErrUnchanged.Error() + ". Try again shortly."
	}
}

// NodeIDs returns the IDs of nodes for a response. For a caller who is not allowed to see the status of the cluster, one placeholder
// stands for all of them.
func (c *Call) NodeIDs(ids []string) []string {
	if len(ids) == 0 || c.canDescribeCluster() {
		return ids
	}
	return []string{"(hidden)"}
}

func (c *Call) canDescribeCluster() bool {
	if c.Caller.Identity == nil {
		return false
	}
	probe := Authorization{Request: c.Request}
	if probe.View == nil { // the call failed before it had a consistent view
		probe.View = c.Node.Store.View()
	}
	return probe.decideFor(c.Caller.Identity, v1.DescribeCluster.Permission, Target{ARN: "*"}, nil).Allowed()
}

// hasTimedOutElsewhere reports whether a service other than the store, such as a directory, has used up the call's time. A retry would
// fail at once, and blame the store.
func (c *Call) hasTimedOutElsewhere(err error) bool {
	_, isOfStore := errors.AsType[clusterDetail](err)
	return c.Context.Err() != nil && !isOfStore && errors.Is(err, &iam.Error{Code: iam.ServiceUnavailable})
}
