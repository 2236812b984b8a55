package accesslog

import (
	"bytes"

	v1 "github.com/doorward/doorward/api/v1"
)

// filter selects lines by everything in a query but type and time. It compares the encoded values.
type filter struct {
	parts [][]byte // a line must contain all of them

	user, principal, userPrefix []byte
	sessionPrefix               []byte // of the sessions of a role
}

func newFilter(q *v1.AccessLogQuery) *filter {
	f := &filter{user: appendEscaped(nil, q.User), principal: appendEscaped(nil, string(q.Principal)), userPrefix: []byte("arn:aws:iam::" + q.Account + ":user/")}
	if q.Key != "" {
		f.parts = append(f.parts, appendText(nil, keyField, q.Key))
	}
	if q.Prefix != "" {
		f.parts = append(f.parts, appendEscaped([]byte(keyField), q.Prefix))
	}
	if q.AccessKey != "" {
		f.parts = append(f.parts, appendText(nil, accessKeyField, string(q.AccessKey)))
	}
	if q.Bucket != "" {
		f.parts = append(f.parts, appendText(nil, bucketField, q.Bucket))
	}
	if q.Role != "" {
		f.sessionPrefix = appendEscaped(nil, "arn:aws:sts::"+string(q.Account)+":assumed-role/"+q.Role+"/")
	}
	return f
}

func (f *filter) matches(line []byte) bool {
	for _, part := range f.parts {
		if !bytes.Contains(line, part) {
			return false
		}
	}
	if n := len(f.sessionPrefix); n > 0 {
		if principal := findValue(line, principalField); len(principal) < n || !bytes.EqualFold(principal[:n], f.sessionPrefix) {
			return false
		}
	}
	return len(f.user)+len(f.principal) == 0 || f.isUser(findValue(line, principalField)) || f.isUser(findValue(line, parentField))
}

// isUser reports whether an ARN names the user of the query. A name does not match a namesake in another account.
func (f *filter) isUser(arn []byte) bool {
	if len(f.principal) > 0 && bytes.Equal(arn, f.principal) {
		return true
	}
	return bytes.HasPrefix(arn, f.userPrefix) && bytes.EqualFold(arn[bytes.LastIndexByte(arn, '/')+1:], f.user)
}
