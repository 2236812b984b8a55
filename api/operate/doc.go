// Package operate implements the calls for operating a cluster: members, sidecars, accounts, usage and the audit log.
package operate
