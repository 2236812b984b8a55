// Package mc manages the identities of a Doorward with MinIO's command line, mc. It also asks what
// consoles ask, with MinIO's client library.
//
// It is a module of its own because both are under the AGPL: nothing ships, imports or links
// what is here, and nothing here imports Doorward. Doorward and mc are programs, which
// `make mc-test` builds and runs. The files in internal are symbolic links to test helpers of the
// root module: requiring that module would change the versions of mc's dependencies.
package mc
