// Package minio asks a real MinIO and a Doorward that took over its identities the
// same questions, and has real clients talk to a MinIO that asks Doorward's webhook.
//
// It is a module of its own because MinIO is under the AGPL: nothing ships, imports
// or links what is here, and nothing here imports Doorward. Both servers are
// programs, which `make test-long SUITE=servers` builds and runs. The files in internal are symbolic links to
// test helpers of the root module: requiring that module would change the versions of MinIO's dependencies.
package minio
