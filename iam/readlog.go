package iam

// SetReadLogging turns the logging of a bucket's reads on or off. [PutBucket] never changes that. A bucket without a record gets one
// in the store's first account.
type SetReadLogging struct {
	Name string
	IsOn bool
}

func (SetReadLogging) command() {}

// TakenOver returns the record of a bucket after an account has taken it from a deleted owner.
func (b *Bucket) TakenOver(by AccountID) *Bucket {
	return &Bucket{
		Name: b.Name, Account: by, Backend: b.Backend, Frozen: b.Frozen,
		LogsReadsSince: b.LogsReadsSince, LoggedReadsFrom: b.LoggedReadsFrom, LoggedReadsUntil: b.LoggedReadsUntil,
	}
}

// ReadLogSupport is in the [GatewayStatus.Settings] of a gateway that logs reads by [Bucket.LogsReadsSince].
const ReadLogSupport = "read_log"
