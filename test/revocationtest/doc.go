// Package revocationtest tests which credentials work at a gateway after access was revoked. It has only tests.
//
// They run a node, its API, a sidecar and a gateway in one process, with slapd and a small OpenID Connect provider.
package revocationtest
