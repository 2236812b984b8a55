// Package used measures a store that is in use: one with bucket policies, usage, history and tenants. It opens every console page
// in a browser and runs every list command, and records the node's CPU time and the size of the responses. Start with [Measure].
//
// catalog.go lists what is opened. Its test fails if the console has a page, or the CLI a list command, that is not in the catalog.
package used
