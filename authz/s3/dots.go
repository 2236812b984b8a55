package s3

import (
	"net/url"
	"slices"
	"strings"

	"github.com/doorward/doorward/iam"
)

// Dotted reports whether a key or list prefix has a . or .. segment. On a server that stores objects as files, this allows
// path traversal to another folder or bucket: a policy for ann/* also matches ann/../bob. Some of these servers treat a
// backslash as a slash.
func Dotted(key string) bool {
	for segment := range strings.FieldsFuncSeq(key, isSeparator) {
		if segment == "." || segment == ".." {
			return true
		}
	}
	return false
}

func isSeparator(r rune) bool { return r == '/' || r == '\\' }

// NeedFiles is for callers whose server may store objects as files. Such a server treats a//b, and perhaps a\b, as a/b, so a
// request also needs the permissions for the normalized key. A key of only slashes is rejected, because it is the bucket's
// directory.
func (r *Result) NeedFiles() error {
	if !slices.ContainsFunc(r.Needs, func(n Need) bool { return n.Key != normalizeKey(n.Key) }) {
		return nil
	}
	needs := make([]Need, 0, 2*len(r.Needs))
	for _, n := range r.Needs {
		needs = append(needs, n)
		if file := normalizeKey(n.Key); file != n.Key {
			if file == "" {
				return iam.Errorf(InvalidArgument, "the key %q consists only of slashes, which the S3 server could interpret as the bucket", n.Key)
			}
			place := Place{VersionID: n.VersionID}
			place.split(arnPrefix+n.Bucket+"/"+file, len(n.Bucket))
			n.Place = &place
			if n.Action.Keys().Has(KeyExistingObjectTag) && !r.request.knows(n.Place) {
				n.Unknown |= 1 << KeyExistingObjectTag
			}
			needs = append(needs, n)
		}
	}
	r.Needs = needs
	return nil
}

// normalizeKey returns the key as a file-based server interprets it.
func normalizeKey(key string) string {
	if !strings.Contains(key, "//") && !strings.HasPrefix(key, "/") && !strings.Contains(key, `\`) {
		return key // the common case
	}
	file := strings.Join(strings.FieldsFunc(key, isSeparator), "/")
	if file != "" && isSeparator(rune(key[len(key)-1])) {
		file += "/"
	}
	return file
}

// ListsDotted reports whether the prefix or start position of a list request is [Dotted]. It also returns true if a query
// with a dot or an escape is malformed.
func ListsDotted(target string) bool {
	_, query, _ := strings.Cut(target, "?")
	if !strings.Contains(query, ".") && !strings.Contains(query, "%") {
		return false
	}
	values, err := url.ParseQuery(strings.ReplaceAll(query, ";", "%3B"))
	for _, name := range []string{"prefix", "marker", "start-after", "key-marker", "continuation-token"} {
		for _, value := range values[name] {
			// The last segment is the beginning of a name, such as that of a hidden file.
			if Dotted(value+"x") || value == ".." || strings.HasSuffix(value, "/..") {
				return true
			}
		}
	}
	return err != nil
}
