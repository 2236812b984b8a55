package iam

// SidecarStatus is what a sidecar periodically reports about itself and its gateways, for `doorward status`.
type SidecarStatus struct {
	CertificateExpires Time // zero if it has no certificate
	Gateways           []GatewayStatus
}

// GatewayStatus is a gateway's report on itself and its S3 server.
type GatewayStatus struct {
	Address string // at which it serves S3 clients; unique among the gateways of a sidecar
	Backend string // HOST:PORT of the S3 server
	Problem string // why the S3 server cannot be used; empty if it can
	Warning string // problems that do not prevent the gateway from serving objects

	// Requests counts the allowed requests of the last minute, and Failed those of them that ended with a server error.
	Requests, Failed uint32

	CertificateExpires Time   // zero without TLS
	Age                uint32 // seconds since the sidecar received the report
}

// The limits of a [SidecarStatus]: the number of gateways, and the bytes of each text.
const (
	MaxGateways   = 16
	MaxStatusText = 1024
)
