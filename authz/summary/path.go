package summary

import (
	"strings"
	"unicode/utf8"
)

const (
	// maxDepth is the maximum number of folders in a row's path.
	maxDepth = 4
	// maxText is the maximum length of a recorded path or name, in bytes.
	maxText = 256
)

// cutPath returns the stable part of a key: it ends before the first segment that looks generated, after the "name=" of a
// partition, or at maxDepth. isPrefix is false if that is the whole key. A folder with the principal's name is always stable.
func cutPath(key, name string) (path string, isPrefix bool) {
	for at, depth := 0, 0; at < len(key); depth++ {
		segment, _, isFolder := strings.Cut(key[at:], "/")
		end := at + len(segment)
		if end >= maxText || !utf8.ValidString(segment) || isFolder && depth == maxDepth {
			return key[:at], true
		}
		if segment != name {
			if label, _, ok := strings.Cut(segment, "="); ok && isFolder && !isGenerated(label, false) {
				return key[:at+len(label)+1], true
			}
			if isGenerated(segment, isFolder) {
				return key[:at], true
			}
		}
		at = end + 1
	}
	return key, false
}

// isGenerated reports whether a segment looks like a number, a date, a UUID, a hash or, for a folder, a hash shard such as "3f".
func isGenerated(segment string, isFolder bool) bool {
	digits, hex, hexDigits := 0, 0, 0 // lengths of the current runs, and the digits in the hexadecimal run
	for _, c := range []byte(segment) {
		switch {
		case '0' <= c && c <= '9':
			digits, hex, hexDigits = digits+1, hex+1, hexDigits+1
		case 'a' <= c|0x20 && c|0x20 <= 'f':
			digits, hex = 0, hex+1
		default:
			digits, hex, hexDigits = 0, 0, 0
		}
		if digits >= 4 || hex >= 8 && hexDigits > 0 {
			return true
		}
	}
	return digits > 0 && digits == len(segment) || isFolder && len(segment) == 2 && hex == 2 && hexDigits > 0
}

// parentOf returns the folder that contains a path, with its trailing slash; "" for the root of the bucket.
func parentOf(path string) string {
	return path[:strings.LastIndexByte(strings.TrimSuffix(path, "/"), '/')+1]
}

// isRecordable reports whether a text can be stored and later written into a policy.
func isRecordable(text string) bool { return len(text) <= maxText && utf8.ValidString(text) }
