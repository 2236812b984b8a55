// Package nodeapi defines the interfaces that the API requires of its node: the replicated store,
// secret encryption, cluster membership, sidecars and user authentication. The cluster implements
// these interfaces.
package nodeapi
