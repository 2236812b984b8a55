package tools

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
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

// userCommand returns the manual's command that creates a key for targetBucket, for a user named app.
func userCommand(t *testing.T) string {
	return strings.TrimSpace(manualBlock(t, "applications.md", "user create spark", "spark", "app"))
}

func startBuiltInTarget(t *testing.T, kind targetKind) target {
	at := target{site: startSite(t), kind: kind}
	at.put(t, targetBucket, "")
	line := userCommand(t)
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
	at.printed = at.createApplication(t, userCommand(t)+at.posixFlags())
	return at
}

// placeEnv returns the variables that tell a script where to work.
func (at target) placeEnv() []string {
	return []string{"BUCKET=" + targetBucket, "FOLDER=" + at.folder}
}

// env returns placeEnv, the printed .env file and further variables.
func (at target) env(t *testing.T, more ...string) []string {
	return slices.Concat(at.placeEnv(), strings.Fields(at.printed.section(t, ".env")), more)
}

// applicationSettings returns a code block of docs/applications.md, with the gateway's address.
func (at target) applicationSettings(t *testing.T, contains string) string {
	return manualBlock(t, "applications.md", contains, "https://s3.example.org", at.s3URL())
}

// keyEnv is env without the address and region, for a program that must take them from the manual's settings.
func (at target) keyEnv(t *testing.T, more ...string) []string {
	env := at.placeEnv()
	for _, variable := range strings.Fields(at.printed.section(t, ".env")) {
		if strings.HasPrefix(variable, "AWS_ACCESS_KEY_ID=") || strings.HasPrefix(variable, "AWS_SECRET_ACCESS_KEY=") {
			env = append(env, variable)
		}
	}
	return append(env, more...)
}

// posixFlags returns the flags of `user create` that a user of a shared bucket needs.
func (at target) posixFlags() string {
	if at.kind != sharedBucket {
		return ""
	}
	return fmt.Sprintf(" --posix-uid %d --posix-gid %[1]d", posixID)
}
