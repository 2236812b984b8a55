// Package backends tests what happens at real S3 servers behind the gateway: a request changes and reveals only what was
// authorized, and whatever works directly works through the gateway.
//
// CI runs the tests at the built-in server and versitygw. The suite servers also runs them at Ceph, MinIO and SeaweedFS.
package backends
