// Package clusteradmin implements the calls that administer a cluster: members, join tokens, backups, recovery, and the rotation
// of keys and certificate authorities.
package clusteradmin
