// Package history lists the changes of a store and undoes them.
//
// Start with [List] and [Undo]. A change is shown as its effects (show.go), which contain no secrets. It is undone by one command
// that holds the previous records (undo.go), after a three-way merge with later changes (merge.go). Credentials, references by
// name and buckets have their own rules (credential.go, reference.go, bucket.go).
package history
