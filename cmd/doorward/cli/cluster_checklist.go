package cli

import (
	"errors"
	"maps"
	"slices"

	"github.com/doorward/doorward/api/audit"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/cluster/recovery"
)

// showChecklist prints the steps to take after a command that can lose changes. The argument completes the sentence
// "Repeat all revocations".
func (a *app) showChecklist(revocations string) {
	a.say(`Once the store is running, complete this checklist:
  1. Assign the buckets without an owner:  aws s3 ls --endpoint-url S3_SERVER | doorward bucket unowned
  2. Check for missing usage before you bill:  doorward usage --month MONTH
  3. Repeat all revocations %s.
     A stopped node lists them:  doorward cluster lost-changes OLD_DATA_DIRECTORY
  4. Give a new join token to each sidecar that is rejected:  doorward status
  5. With several S3 servers, a bucket that was switched meanwhile is served from its old copy.
     Freeze it at once, and switch it again without copying. The command of step 3 names these buckets.
     Without a stopped node, check each bucket that has a second copy:  doorward status
  6. End the recovery:  aws s3 ls --endpoint-url S3_SERVER | doorward cluster finish-recovery`, revocations)
}

// showSwitchedBuckets names the buckets that lost changes have switched to another S3 server.
func (a *app) showSwitchedBuckets(lost []audit.Record) {
	servers := map[string]string{} // by bucket, after its last switch
	for _, call := range lost {
		if server := call.Parameters["backend"]; call.Action == v1.PlaceBucket.Pattern && server != "" {
			servers[call.Parameters[v1.BucketName.Name]] = server
		}
	}
	if len(servers) > 0 {
		a.say("Warning: these buckets were switched. If `doorward bucket list` shows another server, clients get the old copy.")
		a.say("Do not copy. Freeze such a bucket at once, and switch it again; accept the differences that the command reports:")
	}
	for _, bucket := range slices.Sorted(maps.Keys(servers)) {
		a.say("  doorward bucket freeze %s && doorward bucket switch %[1]s %s", word(bucket), word(servers[bucket]))
	}
}

// withQuorumHint adds the remedy to the error of a restore or recovery that found the store running.
func withQuorumHint(err error) error {
	if !errors.Is(err, recovery.ErrQuorum) {
		return err
	}
	return withHint(err, "To replace a lost node, remove it and join a new one. To roll the whole store back, stop all of its nodes first. For a drill, use `doorward backup restore --drill`.")
}
