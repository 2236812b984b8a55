package lifecycle

// The headers between the gateway and the file server. Both have the value "true".
const (
	// OfferedHeader is in each response to ListBuckets of a file server that applies rules.
	// Until the floor is 21: a gateway of 0.23 rejects lifecycle rules without it.
	OfferedHeader = "X-Doorward-Lifecycle"
	// AuthorizedHeader declares that the gateway has authorized the [Rule.Actions] of a PutBucketLifecycleConfiguration. The file
	// server stores no rules without it, because a gateway can be set to forward them unchecked. No gateway forwards this header
	// from a client.
	AuthorizedHeader = "X-Amz-Doorward-Lifecycle-Authorized"
)
