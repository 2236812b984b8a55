// Package activity tests and measures the access log with real programs: a store, gateways, versitygw and S3 clients.
package activity
