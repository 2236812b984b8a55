// Package gateway runs a gateway in front of an S3 server from its settings.
//
// [Run] is the entry point. The function run shows the order in which the parts start and stop, with the reasons.
package gateway
