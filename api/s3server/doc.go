// Package s3server implements the calls that name the S3 servers (backends) of a store, and place buckets on them.
package s3server
