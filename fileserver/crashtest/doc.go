// Package crashtest cuts the power of a file server during random operations, and compares what remains with what the server
// has acknowledged. It has only tests, which need Linux and root.
package crashtest
