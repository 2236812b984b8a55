package wire

// AskGateways has the gateways of a follower run a task, such as the comparison of a bucket with its copy. Followers below feature
// level 14 skip it.
type AskGateways struct {
	Nonce   uint64
	Gateway string // the address of one gateway; empty for all
	Task    string // opaque to the follower
	Timeout uint32 // in milliseconds
}

// GatewayResults is the response to [AskGateways]. It has a result for each gateway that is running.
type GatewayResults struct {
	Nonce   uint64
	Results []GatewayResult
}

// GatewayResult is the result of a task at one gateway.
type GatewayResult struct {
	Gateway    string // its address
	Body       string // empty if the gateway did not respond
	IsOutdated bool   // never set; it is a field of the released frame
}

func (AskGateways) frame()    {}
func (GatewayResults) frame() {}
