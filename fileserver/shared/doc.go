// Package shared is the S3 backend for a directory in which users also work from a shell.
//
// Each request accesses files with its caller's POSIX IDs, so the kernel sets owners and enforces permissions. Paths are
// resolved one name at a time from open directories, without symbolic links, so a request stays in its bucket whatever
// a user renames meanwhile. link.go has the rules for the links that can be read. There is no versioning and no Object Lock, because a shell bypasses both.
package shared

import (
	"log/slog"

	"github.com/doorward/doorward/fileserver/durable"
)

// Config configures the backend.
type Config struct {
	Dir    string   // its subdirectories are the buckets
	MinUID uint32   // the lowest uid and gid that requests can have
	GIDs   []uint32 // the allowed gids below MinUID
	// Buckets, if set, is the file that maps further buckets to directories.
	Buckets string
	// State, if set, replaces the directory .doorward in Dir, which can then be read-only.
	State string
	// ReadLinks makes objects of the links to files of the same bucket and owner.
	ReadLinks bool
	// FolderObjects makes an object of each folder that would outlast its content, so that clients can delete it.
	FolderObjects bool
	// SnapshotFolders has the names of the folders that are served only if a request has created them.
	SnapshotFolders []string

	Disk durable.Syncer
	Log  *slog.Logger // receives notices for the operator
}
