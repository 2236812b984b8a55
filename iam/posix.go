package iam

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// maxPOSIXID is the highest usable id. chown takes the next one, -1, to mean "unchanged".
const maxPOSIXID = math.MaxUint32 - 1

// IDRange is an inclusive range of POSIX user or group ids.
type IDRange struct{ Min, Max uint32 }

// ParseIDRange parses MIN-MAX, or a single id.
func ParseIDRange(text string) (IDRange, error) {
	from, to, isPair := strings.Cut(text, "-")
	if !isPair {
		to = from
	}
	low, lowOK := parseID(from)
	high, highOK := parseID(to)
	if r := (IDRange{low, high}); lowOK && highOK && r.IsValid() {
		return r, nil
	}
	return IDRange{}, fmt.Errorf("%.40q is not a range of POSIX IDs: specify MIN-MAX between 1 and %d, such as 10000-59999", text, uint32(maxPOSIXID))
}

func parseID(text string) (uint32, bool) {
	id, err := strconv.ParseUint(text, 10, 32)
	return uint32(id), err == nil
}

// IsValid reports whether the range has at least one id, and excludes 0, which is root's.
func (r IDRange) IsValid() bool { return 0 < r.Min && r.Min <= r.Max && r.Max <= maxPOSIXID }

// String returns the form that [ParseIDRange] parses.
func (r IDRange) String() string { return fmt.Sprintf("%d-%d", r.Min, r.Max) }

// MarshalText returns the same as String.
func (r IDRange) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

// POSIXRange holds the POSIX ids that an account, an identity provider or an LDAP directory can assign.
type POSIXRange struct{ UIDs, GIDs IDRange }

// ParsePOSIXRange parses the ranges of user and group ids. If gids is empty, it is the same as uids.
func ParsePOSIXRange(uids, gids string) (r POSIXRange, err error) {
	if r.UIDs, err = ParseIDRange(uids); err != nil {
		return POSIXRange{}, err
	}
	r.GIDs = r.UIDs
	if gids != "" {
		if r.GIDs, err = ParseIDRange(gids); err != nil {
			return POSIXRange{}, err
		}
	}
	return r, nil
}

// Allows reports whether ids are within the range. A nil range allows all ids, and every range allows nil.
func (r *POSIXRange) Allows(ids *POSIX) bool {
	return r == nil || ids == nil || r.UIDs.Min <= ids.UID && ids.UID <= r.UIDs.Max && r.GIDs.Min <= ids.GID && ids.GID <= r.GIDs.Max
}

// String describes the range for messages.
func (r POSIXRange) String() string { return "uid " + r.UIDs.String() + " and gid " + r.GIDs.String() }

// POSIXSource names the token claims or LDAP attributes that hold a user's POSIX ids, and the ids that they can assign.
type POSIXSource struct {
	UID, GID string
	Range    POSIXRange
}

// The default names of a [POSIXSource], from RFC 2307.
const (
	DefaultUIDName = "uidNumber"
	DefaultGIDName = "gidNumber"
)

// Read returns a user's ids from the values of the user's claims or attributes. It returns nil and no error if the user has
// neither id. An error means that the user gets no ids.
func (s *POSIXSource) Read(values func(name string) []string) (*POSIX, error) {
	uids, gids := values(s.UID), values(s.GID)
	if len(uids)+len(gids) == 0 {
		return nil, nil
	}
	if len(uids) != 1 || len(gids) != 1 {
		return nil, fmt.Errorf("%s has %d values and %s has %d, but each needs exactly one", s.UID, len(uids), s.GID, len(gids))
	}
	uid, uidOK := parseID(uids[0])
	gid, gidOK := parseID(gids[0])
	ids := &POSIX{uid, gid}
	if !uidOK || !gidOK || !s.Range.Allows(ids) {
		return nil, fmt.Errorf("%s is %.20q and %s is %.20q, but only %s are allowed", s.UID, uids[0], s.GID, gids[0], s.Range)
	}
	return ids, nil
}

// Tags returns the ids as a [POSIXTag], or nothing if p is nil.
func (p *POSIX) Tags() []Tag {
	if p == nil {
		return nil
	}
	return []Tag{{POSIXTag, p.Text()}}
}

// POSIXOfTag returns the ids in the value of a [POSIXTag], or nil if the value is empty or invalid.
func POSIXOfTag(value string) *POSIX {
	user, group, isPair := strings.Cut(value, ":")
	if !isPair {
		return nil
	}
	uid, uidOK := parseID(user)
	gid, gidOK := parseID(group)
	if !uidOK || !gidOK || uid == 0 || gid == 0 {
		return nil
	}
	return &POSIX{uid, gid}
}

// Text returns UID:GID, or "" if p is nil.
func (p *POSIX) Text() string {
	if p == nil {
		return ""
	}
	return strconv.FormatUint(uint64(p.UID), 10) + ":" + strconv.FormatUint(uint64(p.GID), 10)
}

// IsApprovable reports whether a user of an account can have these ids approved. A tenant needs a range from the operator.
func (p *POSIX) IsApprovable(isOperator bool, a *Account) bool {
	return isOperator || a != nil && a.POSIX != nil && a.POSIX.Allows(p)
}

// HasApprovedPOSIX reports whether the user has ids that were set by hand and that a file server can apply.
func (u *User) HasApprovedPOSIX() bool {
	return u.POSIX != nil && u.ApprovedPOSIX != nil && *u.POSIX == *u.ApprovedPOSIX
}

// SharedFilesBackend is the [GatewayStatus.Backend] of a gateway whose S3 server applies POSIX ids.
const SharedFilesBackend = "doorward-s3-shared"
