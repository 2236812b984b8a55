package bucket

import (
	"cmp"
	"strconv"

	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// SetReadLogging turns the logging of a bucket's reads on or off.
func SetReadLogging(c *call.Call, in *v1.ReadLogging) (*v1.LoggedReads, error) {
	if in.Enabled == nil {
		return nil, iam.Errorf(iam.ValidationError, "The field enabled is missing; it must be true or false.")
	}
	if c.View.Level() < iam.ReadLogLevel { // Until the floor is 21: a bucket has no such setting.
		return nil, iam.Errorf(iam.InvalidInput, "A bucket can log its reads from cluster version %d. Upgrade the nodes, sidecars and gateways that "+
			"`doorward status` names, or add the bucket to access_log.reads at each gateway.", iam.ReadLogLevel)
	}
	name := c.Form["Bucket"]
	if err := AboutBucket(c, name); err != nil {
		return nil, err
	}
	err := c.ProposeAsSeen(func() (iam.Command, error) {
		return GuardBucket(c, name, iam.SetReadLogging{Name: name, IsOn: *in.Enabled}), checkReadLogging(c, BucketNamed(c, name), *in.Enabled)
	})
	if err != nil || !*in.Enabled {
		return &v1.LoggedReads{}, err
	}
	b := BucketNamed(c, name)
	hosts := surveyLogHosts(c)
	hosts.warn(c)
	return &v1.LoggedReads{Since: formatReadLogStart(c, &b.Bucket), KeepDays: hosts.keepDays}, nil
}

func checkReadLogging(c *call.Call, b Bucket, isOn bool) error {
	switch {
	case !b.Recorded && SeesAllBuckets(c) && !canBeRecorded(c, &b.Bucket):
		return iam.Errorf(iam.NoSuchEntity, "The store has no record of bucket %s. If the S3 server has it, first run `doorward bucket assign %[1]s ACCOUNT`.", b.Name)
	case !SeesBucket(c, &b.Bucket):
		return iam.Errorf(iam.NoSuchEntity, "The store has no record of bucket %s.", b.Name)
	case isOn && len(listLogBuckets(c.View)) == 0:
		return iam.Errorf(iam.InvalidInput, "The access log is off, so no reads can be logged. The operator can turn it on with `doorward activity enable`.")
	}
	return nil
}

// canBeRecorded reports whether a bucket without a record exists, and whether a record in the first account changes no access to it.
func canBeRecorded(c *call.Call, b *iam.Bucket) bool {
	mayBeClosed := c.Node.Forked != nil && state.ClosesBuckets(c.View, c.Node.Forked())
	return isReported(c, b) && !mayBeClosed && !c.View.Has(iam.FlagSharedBuckets) && c.View.Store().Backends == nil
}

// listLogBuckets returns the buckets to which gateways can write an access log.
func listLogBuckets(v *state.View) (names []string) {
	for n := range 10 {
		for b := range v.BucketsWithin(iam.AccountID(v1.AccessLogAccounts+strconv.Itoa(n)), "") {
			names = append(names, b.Name)
		}
	}
	return names
}

// FindReadLogPeriod returns the last period in which the reads of a bucket were logged without interruption. since is zero if there is
// none, and until is zero while the logging is on. It may have been off in the part of the history that a restore of the store has
// discarded, so since can be after until.
func FindReadLogPeriod(v *state.View, b *iam.Bucket) (since, until iam.Time) {
	since = cmp.Or(b.LogsReadsSince, b.LoggedReadsFrom)
	if since == 0 {
		return 0, 0
	}
	return max(since, v.Store().Began), b.LoggedReadsUntil
}

func formatReadLogStart(c *call.Call, b *iam.Bucket) string {
	if since, until := FindReadLogPeriod(c.View, b); since != 0 && until == 0 {
		return since.ISO()
	}
	return ""
}
