package lifecycle

// The headers between the gateway and the file server. Both have the value "true".
const (
	// OfferedHeader is in each response to ListBuckets of a file server that applies rules. The shared mode and 0.22 omit it.
	OfferedHeader = "X-Doorward-Lifecycle"
	// AuthorizedHeader declares that the gateway has authorized the [Rule.Actions] of a PutBucketLifecycleConfiguration. The file
	// server stores no rules without it, because a gateway of 0.22 can be set to forward them unchecked. No gateway forwards this
	// header from a client.
	AuthorizedHeader = "X-Amz-Doorward-Lifecycle-Authorized"
)
