// Package form parses the parameters of calls and writes their responses and errors, in XML and JSON. Errors use AWS's wording; only
// refusal.go maps them to HTTP statuses.
package form
