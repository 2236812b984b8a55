package job

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// useNewHome returns the cache directory, which does not exist yet, and the temporary directory.
func useNewHome(t *testing.T) (cache, temporary string) {
	home, temporary := t.TempDir(), t.TempDir()
	t.Setenv("HOME", home)
	t.Setenv("XDG_CACHE_HOME", "")
	t.Setenv("TMPDIR", temporary)
	cache, err := os.UserCacheDir()
	check(t, err)
	return cache, temporary
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func mustCreateFiles(t *testing.T) *files {
	t.Helper()
	f, err := createFiles("token", "[default]")
	check(t, err)
	t.Cleanup(f.remove)
	return f
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func TestTheFilesAreInTheCacheUnlessItIsNotWritable(t *testing.T) {
	cache, temporary := useNewHome(t)
	wantIn := func(parent string) {
		t.Helper()
		f := mustCreateFiles(t)
		if token, err := os.ReadFile(filepath.Join(f.dir, tokenFile)); filepath.Dir(f.dir) != parent || string(token) != "token" {
			t.Errorf("the files are in %s, want %s: %v", f.dir, parent, err)
		}
		f.remove()
		check(t, os.Remove(parent)) // it is empty
		check(t, os.MkdirAll(temporary, 0o700))
	}
	wantIn(cache)
	check(t, os.WriteFile(cache, nil, 0o600))
	wantIn(temporary)
	t.Setenv("HOME", "")
	wantIn(temporary)
}

func TestAJobRemovesOnlyTheFilesOfThisHostsKilledJobs(t *testing.T) {
	cache, _ := useNewHome(t)
	running, killed, starting, remote := mustCreateFiles(t), mustCreateFiles(t), mustCreateFiles(t), mustCreateFiles(t)
	check(t, os.Remove(filepath.Join(starting.dir, tokenFile)))
	moved := filepath.Join(cache, strings.Replace(filepath.Base(remote.dir), "+", "-2+", 1))
	check(t, os.Rename(remote.dir, moved))
	for _, f := range []*files{killed, starting, remote} {
		check(t, f.lock.Close())
		f.lock = nil
	}
	mustCreateFiles(t)
	for dir, want := range map[string]bool{running.dir: true, killed.dir: false, starting.dir: true, moved: true} {
		if exists(dir) != want {
			t.Errorf("%s exists: %v, want %v", dir, !want, want)
		}
	}
}
