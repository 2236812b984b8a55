package s3

import (
	"net/url"
	"slices"
	"strings"

	"github.com/doorward/doorward/iam"
)

// Dotted reports whether a key, or what a list begins with, has a segment that is . or .., which a server that keeps
// objects as files could take for another folder, or bucket. A policy about ann/* matches ann/../bob, too. Some of them
// take a backslash for a slash.
func Dotted(key string) bool {
	for segment := range strings.FieldsFuncSeq(key, separates) {
		if segment == "." || segment == ".." {
			return true
		}
	}
	return false
}

func separates(r rune) bool { return r == '/' || r == '\\' }

// NeedFiles is for callers whose server may keep objects as files. It takes a//b for a/b, and perhaps a\b: so a request
// for the one needs what it would need for the other, too. A key of slashes alone is refused: it is the bucket's folder.
func (r *Result) NeedFiles() error {
	if !slices.ContainsFunc(r.Needs, func(n Need) bool { return n.Key != fileOf(n.Key) }) {
		return nil
	}
	needs := make([]Need, 0, 2*len(r.Needs))
	for _, n := range r.Needs {
		needs = append(needs, n)
		if file := fileOf(n.Key); file != n.Key {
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

// fileOf returns the key of the object that such a server takes a key for.
func fileOf(key string) string {
	if !strings.Contains(key, "//") && !strings.HasPrefix(key, "/") && !strings.Contains(key, `\`) {
		return key // as nearly all are
	}
	file := strings.Join(strings.FieldsFunc(key, separates), "/")
	if file != "" && separates(rune(key[len(key)-1])) {
		file += "/"
	}
	return file
}

// ListsDotted reports whether a list of a bucket is to begin with or behind such a key.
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
