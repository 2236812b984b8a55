package fileprotocol

import "github.com/doorward/doorward/internal/health"

// The codes in [FindingsHeader].
var (
	DirectoryUnavailable = declare(health.DirectoryUnavailable)
	DirectoriesUnserved  = declare(health.DirectoriesUnserved)
	ExpiryFailing        = declare(health.ExpiryFailing)
	ExpiryPaused         = declare(health.ExpiryPaused)
	FileAccessStalled    = declare(health.FileAccessStalled)
	FilesDamaged         = declare(health.FilesDamaged)
	GroupLookupFailed    = declare(health.GroupLookupFailed)
	PartsNotRemoved      = declare(health.PartsNotRemoved)
	StateOnOtherMount    = declare(health.StateOnOtherMount)
	VersionsMissing      = declare(health.VersionsMissing)

	DiskFailing  = declareAs("disk_failing", health.ObjectDiskFailing)
	DiskFull     = declareAs("disk_full", health.ObjectDiskFull)
	DiskSpaceLow = declareAs("disk_space_low", health.ObjectDiskLow)
)

// conditions begins with those of the process, which the command adds.
var conditions = map[string]*health.Condition{health.BinaryReplaced.Code: health.BinaryReplaced, health.LogBlocked.Code: health.LogBlocked}

func declare(c *health.Condition) string { return declareAs(c.Code, c) }

func declareAs(code string, c *health.Condition) string {
	conditions[code] = c
	return code
}

// FindCondition returns [health.Unrecognized] for a code of a later release.
func FindCondition(code string) *health.Condition {
	if c := conditions[code]; c != nil {
		return c
	}
	return health.Unrecognized
}
