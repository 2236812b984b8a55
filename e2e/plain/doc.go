// Package plain is a small S3 server that tests the released packages sidecar and sigv4 with real clients. It has the store, the
// API and the authorizer in its process, and stores exactly the bytes and keys that were verified. A real server uses package
// middleware instead.
package plain
