package iam

// SidecarStatus is what a sidecar periodically reports about itself and its gateways, for `doorward status`.
type SidecarStatus struct {
	CertificateExpires Time // zero if it has no certificate
	Gateways           []GatewayStatus

	// Warning has the sidecar's own health conditions, in the format of [GatewayStatus.Warning].
	Warning string `since:"14"`
}

// GatewayStatus is a gateway's report on itself and its S3 server.
type GatewayStatus struct {
	Address string // at which it serves S3 clients; with Name, unique among the reports of a sidecar
	Backend string // HOST:PORT of the S3 server
	// Problem is why the S3 server cannot be used, and Warning has the gateway's other health conditions. Each has a line
	// "CODE: CAUSE" for each condition.
	Problem string
	Warning string

	// Requests counts the allowed requests of the last minute, and Failed those of them that ended with a server error.
	Requests, Failed uint32

	CertificateExpires Time   // zero without TLS
	Age                uint32 // seconds since the sidecar received the report

	// Name is that of the S3 server. A gateway with several servers sends a report for each. Empty: [MainBackend].
	Name string `since:"13"`
	// Buckets is 1 plus the sum of the xxHash of each bucket's name; zero if unknown. Every listing from BucketsSince to BucketsUntil
	// seconds before the report had it.
	Buckets      uint64 `since:"13"`
	BucketsSince uint32 `since:"13"`
	BucketsUntil uint32 `since:"13"`

	// Copies has buckets of this S3 server that another server served when the gateway last checked, separated by commas.
	Copies string `since:"14"`

	// IsBuiltIn is set for the built-in S3 server. DiskUsed and DiskFree are the bytes of its disk; both are zero if they are unknown.
	IsBuiltIn bool   `since:"15"`
	DiskUsed  uint64 `since:"15"`
	DiskFree  uint64 `since:"15"`

	// Settings has the gateway's site-wide settings as a URL query, without secrets.
	Settings string `since:"15"`
}

// MiddlewareBackend is the [GatewayStatus.Backend] of an S3 server that uses package middleware.
const MiddlewareBackend = "middleware"

// The limits of a [SidecarStatus]: the number of gateways, and the bytes of each text.
const (
	MaxGateways   = 16
	MaxStatusText = 1024
)
