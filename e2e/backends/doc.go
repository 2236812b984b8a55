// Package backends tests what happens at real S3 servers behind the gateway: a request changes and reveals only what was
// authorized, and whatever works directly works through the gateway.
//
// `make test-e2e` runs the tests at the built-in server, versitygw and Ceph. `make test-servers` runs them at MinIO and
// SeaweedFS, which take minutes to build.
package backends
