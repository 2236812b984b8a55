// Package gateway is a reverse proxy that puts Doorward's identities in front of an S3 server with a single
// access key. It has the sidecar authorize each request, re-signs allowed requests with the server's key,
// and streams the bodies.
//
// The table in checks.go lists the steps of a request. The S3 server never receives the client's original request,
// only one rebuilt from the authorized values (forward.go), so the gateway and the server cannot parse it
// differently. Chunk signatures and trailing checksums are verified before the last byte of a body is
// forwarded (body.go). A slow request is checked again at the end of its body (slowbody.go).
package gateway
