//go:build linux

package shared

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/fault"
	"github.com/doorward/doorward/fileserver/internal/multipart"
)

// The content of an upload's parts is in its staging folder, which is beside the object and private to the caller. A shell
// can change that folder, so it is accessed only as the caller, and nothing in it is parsed: names, sizes and ETags are
// in the [state].
//
// Parts share a slot file, in which part N begins at (N-1) times the slot size. If all parts but the last have that size,
// the file becomes the object without a copy. A part uses its slot only until one upload of it has been accepted. Every
// other part gets a file of its own.

const (
	// slotUnit divides the size of slots, so that two hosts never write to the same cached page.
	slotUnit = 1 << 20
	// maxSlotFile is S3's classic limit for an object, and less than ext4's for a file.
	maxSlotFile = 5 << 40
)

// stagingFile in an upload's state exists before the staging folder does, so that no crash leaves a folder without a record.
const stagingFile = "staging"

// staging is the content of [stagingFile].
type staging struct {
	GID      int   // of the caller, for the removal of the folder
	SlotSize int64 // of the newest slot file. It only grows, so a purged file never returns with zeros in place of parts
}

func (u *upload) stagingName() string { return tempPrefix + u.id }

func (u *upload) stagingPath() string { return path.Join(path.Dir(u.request.path()), u.stagingName()) }

// filePrefix starts each name in the staging folder. It has the upload's ID, because a colleague can exchange two
// staging folders of the caller.
func (u *upload) filePrefix() string { return u.stagingName() + "-" }

func (u *upload) slotPrefix() string { return u.filePrefix() + "slots-" }

func (u *upload) slotFile(size int64) string { return fmt.Sprint(u.slotPrefix(), size) }

// readStaging returns nil for an upload without a staging folder. dir has the upload's state.
func (r *request) readStaging(dir string) (*staging, error) {
	data, err := r.state.ReadFile(path.Join(dir, stagingFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	s := new(staging)
	return s, json.Unmarshal(data, s)
}

func (u *upload) writeStaging(s *staging) error {
	data, err := json.Marshal(s)
	if err == nil {
		err = u.request.state.replace(path.Join(u.dir(), stagingFile), data)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return fault.NoSuchUpload(u.id)
	}
	return err
}

// partFile is where a request writes the content of a part.
type partFile struct {
	dir    folder
	name   string
	file   *os.File
	offset int64
}

func (f *partFile) close() {
	f.file.Close()
	f.dir.close()
}

// A last part costs more than a tenth of the upload to copy only if it has this size, and up to this number.
const (
	minCostlyPart       = multipart.MinPartSize / 10
	maxCostlyPartNumber = 10
)

// awaitSlotSize briefly holds back a part that has overtaken part 1. It could be the last part, whose size is not that of
// the slots. It polls, because part 1 can go to another host.
func (u *upload) awaitSlotSize(number int32, size int64) {
	if number == 1 || number > maxCostlyPartNumber || size < minCostlyPart {
		return
	}
	for deadline := time.Now().Add(u.request.firstPartTimeout); time.Now().Before(deadline); time.Sleep(10 * time.Millisecond) {
		if _, err := u.request.state.Stat(path.Join(u.dir(), stagingFile)); err == nil {
			return
		}
	}
}

// createPartFile opens the part's slot if the request can use it, and a new file otherwise. Its lock keeps it from
// creating anything after [upload.remove].
func (u *upload) createPartFile(number int32, size int64, canUseSlot bool) (f *partFile, _ error) {
	r := u.request
	err := r.withLock(u.dir(), func() error {
		recorded, err := r.readStaging(u.dir())
		if err == nil && recorded == nil {
			recorded = &staging{GID: r.caller.gid}
			err = u.writeStaging(recorded)
		}
		if err != nil {
			return err
		}
		slotSize := max(size, recorded.SlotSize)
		if !canUseSlot || slotSize == 0 || slotSize%slotUnit != 0 || slotSize > maxSlotFile/int64(number) {
			slotSize = 0
		}
		isNew := slotSize > recorded.SlotSize
		err = r.asCaller(func() (err error) {
			f, err = u.openPartFile(number, slotSize, isNew)
			return err
		})
		if err != nil || !isNew {
			return err
		}
		recorded.SlotSize = slotSize
		if err := u.writeStaging(recorded); err != nil {
			f.close()
			return err
		}
		return nil
	})
	return f, r.explain(err)
}

// openPartFile runs as the caller. With the slot size 0, or if the slot file is unusable, it creates a file for the part.
func (u *upload) openPartFile(number int32, slotSize int64, isNew bool) (f *partFile, err error) {
	f = &partFile{name: u.slotFile(slotSize), offset: int64(number-1) * slotSize}
	f.dir, err = u.makeStaging()
	if err != nil {
		return nil, err
	}
	flags := unix.O_WRONLY
	if isNew {
		flags |= unix.O_CREAT
	}
	if slotSize > 0 {
		f.file, _ = openStaged(f.dir, f.name, flags)
	}
	if f.file != nil && !isNew {
		return f, nil
	}
	if f.file == nil {
		f.name = u.filePrefix() + rand.Text()
		f.offset = 0
		f.file, err = openStaged(f.dir, f.name, unix.O_WRONLY|unix.O_CREAT|unix.O_EXCL)
	}
	if err == nil {
		// Not observable: ext4 and XFS commit the name of a new file together with its content.
		err = u.request.syncFolder(f.dir)
	}
	if err != nil {
		f.close()
		return nil, err
	}
	return f, nil
}

// removePartFile removes a file that held a single part. A leftover only takes space until the upload ends.
func (u *upload) removePartFile(dir folder, name string) {
	if name != "" && !strings.HasPrefix(name, u.slotPrefix()) {
		_ = u.request.asCaller(func() error { return unix.Unlinkat(dir.fd, name, 0) })
	}
}

// makeStaging runs as the caller. The folder passes on the group and the default ACL of the object's folder.
func (u *upload) makeStaging() (dir folder, err error) {
	for range createAttempts {
		var parent folder
		parent, _, err = u.request.openParent(true)
		if err == nil {
			dir, err = u.makeStagingIn(parent)
			parent.close()
		}
		if err != unix.ENOENT && err != unix.ESTALE {
			break
		}
	}
	return dir, err
}

func (u *upload) makeStagingIn(parent folder) (folder, error) {
	err := unix.Mkdirat(parent.fd, u.stagingName(), 0o700)
	if err == nil {
		// Not observable: ext4 and XFS commit a new folder together with the first file that is synced in it.
		err = u.request.syncFolder(parent)
	}
	if err != nil && err != unix.EEXIST {
		return folder{}, err
	}
	return u.openStaging(parent)
}

var errForeignStaging = fault.AccessDenied("The folder with the parts of this upload has another owner, or other users can write to it. Start the upload again.")

// openStaging runs as the caller. It rejects a folder that a colleague has put in its place, or can put files in.
func (u *upload) openStaging(parent folder) (folder, error) {
	return u.openStagingWithout(parent, 0o022)
}

func (u *upload) openStagingWithout(parent folder, forbiddenBits uint32) (folder, error) {
	dir, err := parent.enter(u.stagingName(), unix.O_PATH)
	if err != nil {
		return dir, err
	}
	dir.revalidate("")
	var stat unix.Stat_t
	if err := unix.Fstat(dir.fd, &stat); err != nil || !isCaller(stat.Uid) || stat.Mode&forbiddenBits != 0 {
		dir.close()
		return dir, cmp.Or(err, errForeignStaging)
	}
	return dir, nil
}

// openStaged opens a regular file of the caller that has no other name, so that no write can reach a finished object. It
// returns ENOENT for anything else.
func openStaged(dir folder, name string, flags int) (*os.File, error) {
	if stat, err := dir.stat(name); err == nil && !isFile(&stat) { // opening a FIFO or a device has effects
		return nil, unix.ENOENT
	}
	fd, err := dir.open(name, flags, 0o666)
	if err != nil {
		return nil, err
	}
	var stat unix.Stat_t
	if err := unix.Fstat(fd, &stat); err != nil || !isFile(&stat) || !isCaller(stat.Uid) || stat.Nlink != 1 {
		_ = unix.Close(fd)
		return nil, cmp.Or(err, error(unix.ENOENT))
	}
	return toFile(fd, name), nil
}
