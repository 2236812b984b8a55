// Package record declares the fields of every stored record: their feature level, their aspect for the guard, the copies that
// include them, and their use by sidecars. It also encodes them for the log, snapshots, the feed, checksums and the packed
// records of sidecars.
//
// To add a field, start with declarations.go.
package record
