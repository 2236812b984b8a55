// Package sidecar is the authorizer beside an S3 server: it answers who signed a
// request and whether they may do it, with the reason, from memory.
//
// Start with the steps in authorizer.go, which are the whole decision.
// caller.go turns records into somebody who may or may not do things, and ask.go asks
// the policy engine.
// Package sidecar/replica follows the store: the view of its records, and derived
// signing keys, the only secrets here, each good for one day.
//
// Its memory grows with the identities of the store by some 200 bytes each, which the
// garbage collector does not look into (iam/state/packed), and with the callers, bucket
// policies and signing keys in its caches, whose bounds are in DESIGN.md.
//
// S3 servers ask through packages of their own: sidecar/server (frames of
// sidecar/protocol on a unix socket) and sidecar/frontend (HTTP forward-auth).
//
// An Authorizer in a program of its own or inside an S3 server in Go is the same
// thing: [New], [Authorizer.Run] beside it, [Authorizer.Authorize].
package sidecar
