// Package backups tests that backups at the built-in S3 server survive the misuse of their own access key.
package backups
