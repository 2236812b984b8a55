package tools

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

// targetKind is a kind of bucket or access key.
type targetKind string

const (
	plainBucket     targetKind = "plain"
	versionedBucket targetKind = "versioned"
	sharedBucket    targetKind = "shared" // the user owns one folder of a shared file system
	folderKey       targetKind = "folder" // the key is for one folder of a plain bucket
)

var (
	wholeBuckets = []targetKind{plainBucket, versionedBucket, sharedBucket}
	allTargets   = []targetKind{plainBucket, versionedBucket, sharedBucket, folderKey}
)

const (
	targetBucket = "lake"
	posixID      = 2001 // the application's uid and gid in the shared mode
)

// target is a new site with a bucket, and an application's key.
type target struct {
	site
	kind      targetKind
	folder    string // where the application works: empty, or with a final slash
	directory string // of a shared bucket
	printed   settings
}

// forEachTarget runs a subtest for each kind. sharedFlags are further flags of `doorward dev` in the shared mode.
func forEachTarget(t *testing.T, kinds []targetKind, test func(*testing.T, target), sharedFlags ...string) {
	for _, kind := range kinds {
		t.Run(string(kind), func(t *testing.T) {
			if kind == sharedBucket {
				test(t, startSharedTarget(t, sharedFlags))
			} else {
				test(t, startBuiltInTarget(t, kind))
			}
		})
	}
}

const createUser = "doorward user create app --generate --bucket " + targetBucket + " --access read,write,delete --application"

func startBuiltInTarget(t *testing.T, kind targetKind) target {
	at := target{site: startSite(t), kind: kind}
	at.put(t, targetBucket, "")
	line := createUser
	switch kind {
	case versionedBucket:
		at.put(t, targetBucket+"?versioning", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
	case folderKey:
		at.folder = "sales/"
		line += " --prefix " + at.folder
	}
	at.printed = at.createApplication(t, line)
	return at
}

func startSharedTarget(t *testing.T, flags []string) target {
	root := t.TempDir()
	check(t, os.Chmod(filepath.Dir(root), 0o755))
	at := target{kind: sharedBucket, folder: "users/alice/", directory: filepath.Join(root, targetBucket)}
	home := filepath.Join(at.directory, at.folder)
	check(t, os.MkdirAll(home, 0o755))
	check(t, os.Chown(home, posixID, posixID))
	at.site = startSite(t, append([]string{"--s3-shared", "--s3-root", root}, flags...)...)
	at.printed = at.createApplication(t, fmt.Sprintf("%s --posix-uid %d --posix-gid %[2]d", createUser, posixID))
	return at
}
