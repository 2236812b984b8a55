package job

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/doorward/doorward/internal/filelock"
)

// The files in a job's directory.
const (
	lockFile   = "lock"
	tokenFile  = "token"
	configFile = "config"
	emptyFile  = "empty"
)

const dirPrefix = "doorward-exec-"

// files is the private directory of a job.
type files struct {
	dir  string
	lock *filelock.Lock // held while the job runs; nil in the temporary directory
}

// createFiles prefers the user's cache directory, because jobs empty TMPDIR, and a logout removes the runtime directory.
func createFiles(token, config string) (*files, error) {
	f, err := createCacheDir()
	if err == nil {
		err = f.write(token, config)
	}
	if err == nil {
		return f, nil
	}
	f, err = createDir(os.TempDir(), dirPrefix)
	if err != nil {
		return nil, err
	}
	return f, f.write(token, config)
}

// createCacheDir creates a locked directory. Its name has the host's, because a lock may not reach the other hosts of a shared home.
func createCacheDir() (*files, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return nil, err
	}
	host, err := os.Hostname()
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(cache, 0o700); err != nil {
		return nil, err
	}
	prefix := dirPrefix + host + "+"
	removeAbandoned(cache, prefix)
	f, err := createDir(cache, prefix)
	if err != nil {
		return nil, err
	}
	f.lock, err = filelock.Try(filepath.Join(f.dir, lockFile))
	if err != nil {
		f.remove()
	}
	return f, err
}

func createDir(parent, prefix string) (*files, error) {
	parent, err := filepath.Abs(parent)
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(parent, prefix)
	return &files{dir: dir}, err
}

// write removes the directory if it fails.
func (f *files) write(token, config string) error {
	for name, content := range map[string]string{tokenFile: token, configFile: config, emptyFile: ""} {
		if err := os.WriteFile(filepath.Join(f.dir, name), []byte(content), 0o600); err != nil {
			f.remove()
			return err
		}
	}
	return nil
}

func (f *files) remove() {
	_ = f.lock.Close() // first, because NFS and Windows do not remove an open file
	_ = os.RemoveAll(f.dir)
}

// removeAbandoned removes the directories of killed jobs. A job writes its token after it has the lock, so a token and a free lock
// prove that the job has exited.
func removeAbandoned(cache, prefix string) {
	entries, _ := os.ReadDir(cache) // the next job tries again
	for _, entry := range entries {
		if !strings.HasPrefix(entry.Name(), prefix) {
			continue
		}
		dir := filepath.Join(cache, entry.Name())
		if _, err := os.Stat(filepath.Join(dir, tokenFile)); err != nil {
			continue
		}
		if lock, err := filelock.Try(filepath.Join(dir, lockFile)); err == nil {
			(&files{dir, lock}).remove()
		}
	}
}
