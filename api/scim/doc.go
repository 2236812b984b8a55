// Package scim parses and writes the messages of SCIM 2.0 (RFC 7643, RFC 7644): filters, PATCH operations
// and resources as JSON objects. It does not depend on the identity store.
package scim
