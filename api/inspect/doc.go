// Package inspect implements read-only queries about permissions: simulations, explanations, bucket access,
// denied requests, unused permissions and account reports.
package inspect
