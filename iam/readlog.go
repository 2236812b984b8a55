package iam

// SetReadLogging turns the logging of a bucket's reads on or off. [PutBucket] never changes that. A bucket without a record gets one
// in the store's first account.
type SetReadLogging struct {
	Name string
	IsOn bool
}

func (SetReadLogging) command() {}

// ReadLogSupport is in the [GatewayStatus.Settings] of a gateway that logs reads by [Bucket.LogsReadsSince].
const ReadLogSupport = "read_log"
