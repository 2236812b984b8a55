// Package seaweedfs pins the SeaweedFS that `make test-long SUITE=servers` builds and runs behind the gateway. It is a separate
// module, so that nothing else depends on SeaweedFS.
package seaweedfs
