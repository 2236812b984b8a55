// Package mc tests the management of Doorward's identities with mc, MinIO's command line. It also makes the calls that consoles
// make, with MinIO's client library.
//
// It is a separate module because both are licensed under the AGPL: nothing ships, imports or links this code, and this code does
// not import Doorward. Doorward and mc are separate programs, which `make test-long SUITE=servers` builds and runs. The files in internal are symbolic links to test helpers of the
// root module: requiring that module would change the versions of mc's dependencies.
package mc
