// Package record describes the fields of every stored record: their order, the feature level that introduced them, and
// whether they are replicated to sidecars. The log, snapshots, the feed, checksums and the packed records of sidecars all
// use the same descriptions.
package record
