//go:build linux

package shared

import (
	"encoding/binary"
	"fmt"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/fault"
)

// nfs4Attribute holds an ACL as in RFC 7530, section 6.2.1: the number of entries, and then for each a type, flags, permissions, and the
// length and padded text of a principal.
const nfs4Attribute = "system.nfs4_acl"

const nfs4EntryHeaderSize = 16

// applyNFS4 is [access.applyTo] for a file with the group gid. It copies the ACL unchanged, unless GROUP@ would then name other users.
func (a *access) applyNFS4(fd int, gid uint32) error {
	if gid == a.gid {
		return unix.Fsetxattr(fd, nfs4Attribute, a.nfs4, 0)
	}
	private, isMode := reduceToOwner(a.nfs4)
	if !isMode {
		return fault.AccessDenied(fmt.Sprintf("The file has an NFSv4 ACL and the group %d, which you cannot assign, so an overwrite or a rename would change who has access. "+
			"Delete the object first, or write to another folder.", a.gid))
	}
	if err := unix.Fsetxattr(fd, nfs4Attribute, private, 0); err != nil { // this replaces an inherited ACL
		return err
	}
	return unix.Fchmod(fd, a.modeFor(gid))
}

// reduceToOwner returns an NFSv4 ACL with only the owner's entries. isMode is false if the ACL names a principal that a mode cannot.
func reduceToOwner(data []byte) (private []byte, isMode bool) {
	private = make([]byte, aclHeaderSize)
	rest := data[min(len(data), aclHeaderSize):]
	for len(rest) >= nfs4EntryHeaderSize {
		length := int64(binary.BigEndian.Uint32(rest[nfs4EntryHeaderSize-4:]))
		size := nfs4EntryHeaderSize + (length+3)&^3
		if size > int64(len(rest)) {
			return nil, false
		}
		switch string(rest[nfs4EntryHeaderSize:][:length]) {
		case "OWNER@":
			private = append(private, rest[:size]...)
			binary.BigEndian.PutUint32(private, binary.BigEndian.Uint32(private)+1)
		case "GROUP@", "EVERYONE@":
		default:
			return nil, false
		}
		rest = rest[size:]
	}
	return private, len(rest) == 0
}
