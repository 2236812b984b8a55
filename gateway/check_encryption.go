package gateway

import (
	"fmt"
	"net/http"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/gateway/compat"
)

const (
	encryptionHeader = "X-Amz-Server-Side-Encryption"
	aes256           = "AES256"
)

// AES256Mode is what happens to a write that requests AES256 (SSE-S3) from a backend that ignores it. The zero value is [AES256Reject].
type AES256Mode string

const (
	// AES256DisksEncrypted forwards the write: the operator declares that the backend's disks are encrypted.
	AES256DisksEncrypted AES256Mode = "disks_encrypted"
	// AES256Reject rejects the write with status 501.
	AES256Reject AES256Mode = "reject"
)

// Validate returns an error for an unknown mode.
func (m AES256Mode) Validate() error {
	switch m {
	case "", AES256DisksEncrypted, AES256Reject:
		return nil
	}
	return fmt.Errorf("%q is unknown: want %s if the S3 server's disks are encrypted, or else %s", string(m), AES256DisksEncrypted, AES256Reject)
}

// checkAES256 applies the mode to a write. Other kinds of encryption have been checked before.
func (x *exchange) checkAES256() error {
	s := x.backend
	if !x.operation.Has(s3.StoresMetadata) || x.server.Capabilities.Has(x.operation, compat.SSES3) || s.config.AES256 == AES256DisksEncrypted || !x.fields().HasValue(encryptionHeader, aes256) {
		return nil
	}
	remedy := "encrypt the server's disks, and set the gateway's aes256_requests: " + string(AES256DisksEncrypted)
	if s != x.gateway.first { // each server has its own value
		remedy = fmt.Sprintf("encrypt the server's disks, and set aes256_requests: %s in %s.yaml of the gateway's more_backends", AES256DisksEncrypted, s.config.Name)
	}
	if x.server.Product == compat.Middleware {
		remedy = x.server.Product.DescribeRemedy(compat.SSES3.Group()) + " if the objects are encrypted"
	}
	return newS3Error(s3.NotImplemented, http.StatusNotImplemented,
		"The S3 server is not known to apply "+encryptionHeader+": "+aes256+". Omit it, or ask the operator to "+remedy+".")
}
