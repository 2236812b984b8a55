// Package recovery has the safeguards of restoring a backup and of recovering a node: the check for a live quorum, the index at
// which the new generation of the cluster continues, and the data that a backup carries beside the replicated state.
package recovery
