// Package healthtest holds the status to the truth. Its test runs nodes with their APIs, gateways and an S3 server in virtual time,
// causes an accident for each health condition, and compares what clients experience with what the status and the gauge report.
package healthtest
