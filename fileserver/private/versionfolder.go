package private

import (
	"io/fs"
	"time"

	"golang.org/x/sys/unix"
)

// versionFolder reads the noncurrent versions of one key for a listing. It resolves their long path once, instead of twice for
// each version.
type versionFolder struct {
	*Backend
	dir location
	fd  int // negative if each version is read by its path
}

func (b *Backend) openVersions(dir location, count int) versionFolder {
	f := versionFolder{b, dir, -1}
	if _, hasXattrs := b.store.(xattrStore); hasXattrs && count > 1 {
		f.fd, _ = unix.Open(dir.path(), unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	}
	return f
}

func (f versionFolder) close() {
	if f.fd >= 0 {
		_ = unix.Close(f.fd) // nothing was written
	}
}

// load is [Backend.loadFile] for the [noncurrentAttributes] of a version.
func (f versionFolder) load(id string) (*file, error) {
	at := f.dir.with(f.dir.key + "/" + id)
	if f.fd >= 0 {
		if version := f.loadOpened(at, id); version != nil {
			return version, nil
		}
	}
	return f.loadFile(at, noncurrentAttributes...)
}

// loadOpened returns nil after any obstacle, which the calls with the path then report.
func (f versionFolder) loadOpened(at location, id string) *file {
	fd, err := unix.Openat(f.fd, id, unix.O_RDONLY|unix.O_CLOEXEC|unix.O_NONBLOCK|unix.O_NOFOLLOW, 0)
	if err != nil {
		return nil
	}
	source := attributeSource{at.bucket + "/" + at.key, fd}
	defer source.close()
	info := new(openedInfo)
	if unix.Fstat(fd, &info.stat) != nil || info.stat.Mode&unix.S_IFMT != unix.S_IFREG {
		return nil
	}
	all, err := f.store.(xattrStore).loadFrom(source, noncurrentAttributes)
	if err != nil {
		return nil
	}
	version := &file{location: at, slot: slot{at, info}, attributes: all}
	version.applyEdits()
	return version
}

// openedInfo describes a regular file. Package os would add the file to its poller first.
type openedInfo struct{ stat unix.Stat_t }

func (i *openedInfo) Name() string       { return "" }
func (i *openedInfo) Size() int64        { return i.stat.Size }
func (i *openedInfo) Mode() fs.FileMode  { return fs.FileMode(i.stat.Mode).Perm() }
func (i *openedInfo) ModTime() time.Time { return time.Unix(i.stat.Mtim.Unix()) }
func (i *openedInfo) IsDir() bool        { return false }
func (i *openedInfo) Sys() any           { return nil }
