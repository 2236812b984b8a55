//go:build linux

package shared

import (
	"cmp"
	"encoding/binary"
	"errors"
	"maps"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"
)

// aclAttribute holds a file's POSIX ACL: a version, and then a tag, permission bits and an ID for each entry.
const aclAttribute = "system.posix_acl_access"

const (
	aclVersion    = 2
	aclHeaderSize = 4
	aclEntrySize  = 8
)

// grantee identifies an entry of an ACL.
type grantee struct {
	tag uint16
	id  uint32
}

// The tags of the entries that have an ID.
const (
	namedUser  = 0x02
	namedGroup = 0x08
)

// The entries without an ID.
var (
	fileOwner = grantee{0x01, unchanged}
	fileGroup = grantee{0x04, unchanged}
	aclMask   = grantee{0x10, unchanged}
	others    = grantee{0x20, unchanged}
)

// acl holds the bits rwx of each entry. It cannot represent set-ID bits.
type acl map[grantee]uint16

// access is everything that decides who can use a file.
type access struct {
	uid, gid uint32
	acl      acl    // for a file without an ACL, the three entries of its mode
	nfs4     []byte // the NFSv4 ACL, if the file system has those
}

func (a *access) equals(b *access) bool {
	return b != nil && a.uid == b.uid && a.gid == b.gid && maps.Equal(a.acl, b.acl) && slices.Equal(a.nfs4, b.nfs4)
}

// readAccess returns the access of a file in parent, or nil if the name is not a file. It needs no permission for the file.
func readAccess(parent folder, name string) (*access, error) {
	fd, err := parent.open(name, unix.O_PATH, 0)
	if err == unix.ENOENT {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer unix.Close(fd)
	return accessOf(fd)
}

func accessOf(fd int) (*access, error) {
	var stat unix.Stat_t
	if err := unix.Fstat(fd, &stat); err != nil || !isFile(&stat) {
		return nil, err
	}
	return readAnyAccess(fd)
}

// readAnyAccess is [accessOf] for a file or a folder.
func readAnyAccess(fd int) (*access, error) {
	var stat unix.Stat_t
	if err := unix.Fstat(fd, &stat); err != nil {
		return nil, err
	}
	a := &access{uid: stat.Uid, gid: stat.Gid, acl: aclOfMode(stat.Mode)}
	data, err := readACL(fd, aclAttribute)
	if err != nil {
		return nil, err
	}
	if data != nil {
		a.acl, err = parseACL(data)
	} else {
		a.nfs4, err = readACL(fd, nfs4Attribute)
	}
	return a, err
}

// readACL returns nil if the file has no ACL of that kind.
func readACL(fd int, attribute string) ([]byte, error) {
	name := descriptors + strconv.Itoa(fd) // fgetxattr rejects O_PATH
	size, err := unix.Getxattr(name, attribute, nil)
	if err == unix.ENODATA || err == unix.ENOTSUP || err == nil && size <= aclHeaderSize {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	data := make([]byte, size)
	size, err = unix.Getxattr(name, attribute, data)
	if err == unix.ERANGE || err == unix.ENODATA { // the ACL has just changed
		return nil, unix.EWOULDBLOCK
	}
	if err != nil {
		return nil, err
	}
	return data[:size], nil
}

// applyTo gives a file of the caller this access, as far as the caller is able to.
func (a *access) applyTo(fd int) error {
	var stat unix.Stat_t
	if err := unix.Fstat(fd, &stat); err != nil {
		return err
	}
	if stat.Gid != a.gid {
		if err := tryGroup(fd, a.gid, &stat); err != nil {
			return err
		}
	}
	if a.nfs4 != nil {
		return a.applyNFS4(fd, stat.Gid)
	}
	entries := a.aclFor(stat.Uid, stat.Gid)
	mode := entries.mode()
	err := unix.Fsetxattr(fd, aclAttribute, entries.encode(), 0) // this also replaces an inherited ACL
	if err == unix.ENOTSUP && !a.acl.isExtended() {
		mode = a.modeFor(stat.Gid)
	} else if err != nil {
		return err
	}
	if err := unix.Fstat(fd, &stat); err != nil || stat.Mode&^unix.S_IFMT == mode { // an ACL usually sets the mode
		return err
	}
	return unix.Fchmod(fd, mode)
}

// tryGroup changes the group of a file if the caller is a member, and updates stat.
func tryGroup(fd int, gid uint32, stat *unix.Stat_t) error {
	if err := unix.Fchmod(fd, 0o600); err != nil { // so that the group's bits never apply to another group
		return err
	}
	if err := unix.Fchown(fd, -1, int(gid)); err != nil && err != unix.EPERM && err != unix.EINVAL {
		return err
	}
	return unix.Fstat(fd, stat)
}

// aclFor returns the ACL that gives no user more access to a file with another owner or group. The previous owner is
// the exception: if she had given herself less than others, she can get what they have.
func (a *access) aclFor(uid, gid uint32) acl {
	if uid == a.uid && gid == a.gid {
		return a.acl
	}
	entries := a.acl.withoutMask()
	if uid != a.uid && a.uid != 0 {
		entries.nameOwner(a.uid)
	}
	if gid != a.gid && (a.acl.isExtended() || entries[fileGroup] != entries[others]) {
		entries.changeGroup(a.gid, gid)
	}
	if entries.isExtended() {
		entries.addMask()
	}
	return entries
}

// modeFor is [access.aclFor] on a file system without ACLs.
func (a *access) modeFor(gid uint32) uint32 {
	entries := maps.Clone(a.acl)
	if gid != a.gid {
		common := entries[fileGroup] & entries[others]
		entries[fileGroup], entries[others] = common, common
	}
	return entries.mode()
}

// withoutMask returns a copy in which each entry has only its effective bits, so that a wider mask grants nothing.
func (l acl) withoutMask() acl {
	entries := maps.Clone(l)
	mask, hasMask := entries[aclMask]
	delete(entries, aclMask)
	for g := range entries {
		if hasMask && g != fileOwner && g != others {
			entries[g] &= mask
		}
	}
	return entries
}

// nameOwner adds an entry for the previous owner, unless the group's bits cover hers. A team's file would otherwise
// collect an entry for each of its writers.
func (l acl) nameOwner(uid uint32) {
	owner := grantee{namedUser, uid}
	if _, isNamed := l[owner]; isNamed || l[fileOwner]&^l[fileGroup] != 0 {
		l[owner] = l[fileOwner]
	}
}

// changeGroup adds an entry for the previous group, and gives the new group only the bits that each of its members had.
func (l acl) changeGroup(previous, gid uint32) {
	common := l[others]
	for g, bits := range l {
		if g == fileGroup || g.tag == namedGroup {
			common &= bits
		}
	}
	if bits, isNamed := l[grantee{namedGroup, gid}]; isNamed {
		common = bits
	}
	l[grantee{namedGroup, previous}] |= l[fileGroup]
	l[fileGroup] = common
}

// addMask adds a mask that limits no entry. It includes the bits of others, because the kernel ignores an ACL whose mask
// is empty.
func (l acl) addMask() {
	var mask uint16
	for g, bits := range l {
		if g != fileOwner {
			mask |= bits
		}
	}
	l[aclMask] = mask
}

func aclOfMode(mode uint32) acl {
	return acl{fileOwner: uint16(mode >> 6 & 7), fileGroup: uint16(mode >> 3 & 7), others: uint16(mode & 7)}
}

// isExtended reports whether the ACL has more entries than a mode.
func (l acl) isExtended() bool { return len(l) > 3 }

func (l acl) mode() uint32 {
	group, hasMask := l[aclMask]
	if !hasMask {
		group = l[fileGroup]
	}
	return uint32(l[fileOwner]<<6 | group<<3 | l[others])
}

func parseACL(data []byte) (acl, error) {
	if len(data)%aclEntrySize != aclHeaderSize || binary.LittleEndian.Uint32(data) != aclVersion {
		return nil, errors.New("the file system has returned an ACL in an unknown format")
	}
	entries := acl{}
	for e := range slices.Chunk(data[aclHeaderSize:], aclEntrySize) {
		g := grantee{tag: binary.LittleEndian.Uint16(e), id: unchanged}
		if g.tag == namedUser || g.tag == namedGroup {
			g.id = binary.LittleEndian.Uint32(e[4:])
		}
		bits := binary.LittleEndian.Uint16(e[2:]) & 7
		if first, isRepeated := entries[g]; isRepeated { // the kernel accepts that, and uses a user's first entry
			bits &= first
		}
		entries[g] = bits
	}
	return entries, nil
}

// sorted returns the entries in the kernel's order.
func (l acl) sorted() []grantee {
	return slices.SortedFunc(maps.Keys(l), func(a, b grantee) int { return cmp.Or(cmp.Compare(a.tag, b.tag), cmp.Compare(a.id, b.id)) })
}

func (l acl) encode() []byte {
	data := binary.LittleEndian.AppendUint32(nil, aclVersion)
	for _, g := range l.sorted() {
		data = binary.LittleEndian.AppendUint16(data, g.tag)
		data = binary.LittleEndian.AppendUint16(data, l[g])
		data = binary.LittleEndian.AppendUint32(data, g.id)
	}
	return data
}
