package accesslog

import (
	"bytes"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/sidecar/protocol"
)

// filter selects lines by everything in a query but type and time. It compares the encoded values.
type filter struct {
	parts [][]byte // a line must contain all of them

	prefix    string
	keyPrefix []byte // a line must contain it, unless it is a listing of such keys

	user, userID, userPrefix, userCreated []byte
	principal                             []byte
	sessionPrefix                         []byte // of the sessions of a role
	accessKey                             []byte // matches the credentials that it has issued, too
}

func newFilter(q *v1.AccessLogQuery) *filter {
	f := &filter{
		user: appendEscaped(nil, q.User), userID: appendEscaped(nil, string(q.UserID)), userPrefix: []byte("arn:aws:iam::" + q.Account + ":user/"),
		principal: appendEscaped(nil, string(q.Principal)),
	}
	if created, err := time.Parse(time.RFC3339, q.UserCreated); err == nil {
		f.userCreated = appendTime(nil, created)
	}
	if q.Key != "" {
		f.parts = append(f.parts, appendText(nil, keyField, q.Key))
	}
	if q.Prefix != "" {
		f.prefix, f.keyPrefix = q.Prefix, appendEscaped([]byte(keyField), q.Prefix)
	}
	if q.AccessKey != "" && q.SignedOnly {
		f.parts = append(f.parts, appendText(nil, accessKeyField, string(q.AccessKey)))
	} else {
		f.accessKey = appendEscaped(nil, string(q.AccessKey))
	}
	if q.Bucket != "" {
		f.parts = append(f.parts, appendText(nil, bucketField, q.Bucket))
	}
	if q.Role != "" {
		f.sessionPrefix = appendEscaped(nil, "arn:aws:sts::"+string(q.Account)+":assumed-role/"+q.Role+"/")
	}
	return f
}

// matches reports whether a line is selected. If it is not, doubt may be the reason of a gap that the search must report.
func (f *filter) matches(line []byte) (ok bool, doubt string) {
	for _, part := range f.parts {
		if !bytes.Contains(line, part) {
			return false, ""
		}
	}
	if f.prefix == "" || bytes.Contains(line, f.keyPrefix) {
		return f.matchesCaller(line)
	}
	isListed, isUnknown := matchListing(line, f.prefix)
	if !isListed && !isUnknown {
		return false, ""
	}
	if ok, doubt = f.matchesCaller(line); ok && isUnknown {
		return false, v1.GapUnprefixed
	}
	return ok, doubt
}

func (f *filter) matchesCaller(line []byte) (ok bool, doubt string) {
	if n := len(f.sessionPrefix); n > 0 {
		if principal := findValue(line, principalField); len(principal) < n || !bytes.EqualFold(principal[:n], f.sessionPrefix) {
			return false, ""
		}
	}
	if ok, doubt = f.matchesKey(line); ok {
		return f.matchesUser(line)
	}
	return false, doubt
}

func (f *filter) matchesKey(line []byte) (ok bool, doubt string) {
	if len(f.accessKey) == 0 || bytes.Equal(findValue(line, accessKeyField), f.accessKey) {
		return true, ""
	}
	issuers := findValue(line, issuersField)
	for issuer := range bytes.SplitSeq(issuers, []byte(" ")) {
		if bytes.Equal(issuer, f.accessKey) {
			return true, ""
		}
	}
	if lacksProvenance(line) || bytes.HasPrefix(issuers, []byte(protocol.UnknownIssuers)) {
		return false, v1.GapUnattributed
	}
	return false, ""
}

func (f *filter) matchesUser(line []byte) (ok bool, doubt string) {
	if len(f.user)+len(f.principal) == 0 {
		return true, ""
	}
	principal, parent, origin := findValue(line, principalField), findValue(line, parentField), findValue(line, originField)
	isNamed, isOld := f.isUser(principal) || f.isUser(parent) || f.isUser(origin), lacksProvenance(line)
	switch {
	case len(f.user) == 0: // by ARN
		ok = bytes.Equal(principal, f.principal) || bytes.Equal(parent, f.principal) || bytes.Equal(origin, f.principal)
	case len(f.principal) > 0 && (bytes.Equal(origin, f.principal) || origin == nil && bytes.Equal(principal, f.principal)):
		ok = true // a sign-in. A session with another origin has only chosen the same name
	case bytes.ContainsRune(f.userID, ':'): // the ID of an SSO user contains a session name, which is not unique
		ok = f.isUser(origin)
	case len(f.userID) == 0:
		ok = isNamed
	case isOld:
		ok = isNamed && bytes.Compare(findTime(line), f.userCreated) >= 0
	default:
		ok = bytes.Equal(findValue(line, principalIDField), f.userID) || bytes.Equal(findValue(line, originIDField), f.userID)
	}
	switch {
	case ok:
		return true, ""
	case isNamed:
		return false, v1.GapNamesake
	case isOld || origin == nil && bytes.HasPrefix(findValue(line, issuersField), []byte(protocol.UnknownIssuers)):
		return false, v1.GapUnattributed
	}
	return false, ""
}

// lacksProvenance reports whether a line is about a signed request that an older gateway or sidecar has served.
func lacksProvenance(line []byte) bool {
	return !bytes.Contains(line, []byte(principalIDField)) && len(findValue(line, accessKeyField)) > 0
}

// isUser reports whether an ARN has the name of the query's user. A name does not match a namesake in another account.
func (f *filter) isUser(arn []byte) bool {
	return len(f.user) > 0 && bytes.HasPrefix(arn, f.userPrefix) && bytes.EqualFold(arn[bytes.LastIndexByte(arn, '/')+1:], f.user)
}
