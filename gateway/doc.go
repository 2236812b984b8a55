// Package gateway is a reverse proxy that puts Doorward's identities in front of an S3 server with a single
// access key. It has the sidecar authorize each request, re-signs allowed requests with the server's key,
// and streams the bodies.
//
// The S3 server never receives the client's original request, only one rebuilt from the authorized values, so the
// gateway and the server cannot parse it differently. DESIGN.md lists the stages of a request, and the checks of each.
package gateway
