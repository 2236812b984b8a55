package s3

import (
	"strings"

	"github.com/doorward/doorward/iam"
)

const versionMark = "?versionId="

// source is one object that a copy may read.
type source struct {
	Place
	// spellings are those of s3:x-amz-copy-source, without and with a slash in front,
	// built from the decoded parts, so that another encoding of the same source does not
	// slip past a policy.
	spellings [2]string
}

// parseCopySource reads x-amz-copy-source: B/K or /B/K, percent-encoded in parts or as a
// whole, with an optional ?versionId= behind it.
//
// A raw + is a space to AWS and versitygw, and a plus sign to radosgw, MinIO and
// SeaweedFS: then there are two sources, unless the S3 server is sent another text than
// the client's. Ceph 16 decodes the source of a part twice, which may be another again.
func (r *Result) parseCopySource() error {
	if r.request.Unchanged && r.has(fieldDoubtful) {
		return iam.Errorf(InvalidArgument, "a copy request has header fields in its query string, which the S3 server may ignore; send them as headers")
	}
	raw := r.value(field(KeyCopySource))
	path, version, versioned := strings.Cut(raw, versionMark)
	if err := checkCopySource(path, version, versioned); err != nil {
		return err
	}
	plus := strings.IndexByte(path, '+') >= 0
	if !plus || !r.request.SourceRewritten {
		if err := r.addReading(path, version); err != nil {
			return err
		}
	}
	if plus {
		if err := r.addReading(strings.ReplaceAll(path, "+", "%20"), version); err != nil {
			return err
		}
	}
	if r.sub == pUploadID && !r.request.SourceRewritten {
		return r.addDecodedTwice(path, version)
	}
	return nil
}

// addDecodedTwice adds the source that a server has which decodes the path twice.
func (r *Result) addDecodedTwice(path, version string) error {
	once, _ := r.text.unescape(path) // it was read before
	if strings.IndexByte(once, '%') < 0 {
		return nil
	}
	if _, ok := r.text.unescape(once); !ok { // which names nothing
		return nil
	}
	return r.addReading(once, version)
}

// checkCopySource refuses what servers cut into path and version in different ways.
func checkCopySource(path, version string, versioned bool) error {
	switch {
	case strings.ContainsAny(path, "?#") || strings.ContainsAny(version, "?&#"):
		return errCopySource("has a query other than versionId, or an unencoded # or ?")
	case strings.ContainsAny(version, "+;"):
		return errCopySource("has an unencoded + or ; in its versionId")
	case versioned && version == "":
		return errCopySource("has an empty versionId")
	case strings.ContainsFunc(path, func(c rune) bool { return c != ' ' && blankOrControl(c) }):
		return errCopySource("has an unencoded control character")
	case strings.HasPrefix(path, "arn:"):
		return iam.Errorf(NotImplemented, "x-amz-copy-source names an access point, which this service does not support")
	}
	return nil
}

func blankOrControl(c rune) bool { return c <= ' ' || c == 0x7f }

// addReading adds the source that path and version are, both still encoded.
func (r *Result) addReading(path, version string) error {
	path, ok := r.text.unescape(path)
	if !ok {
		return errCopySource("has a malformed percent escape")
	}
	if version, ok = r.text.unescape(version); !ok {
		return errCopySource("has a malformed percent escape in its versionId")
	}
	if err := CheckID("the versionId of x-amz-copy-source", version); err != nil {
		return err
	}
	path = strings.TrimPrefix(path, "/")
	bucket, key, _ := strings.Cut(path, "/")
	switch {
	case bucket == "" || key == "":
		return errCopySource("does not name a bucket and a key")
	case strings.Contains(key, versionMark):
		return errCopySource("has an encoded " + versionMark + ", which some servers interpret as a version")
	}
	var s source
	if err := s.fill(r.text.join(arnPrefix, path), len(bucket)); err != nil {
		return err
	}
	slashed := r.text.join("/", path)
	if s.VersionID = version; version != "" {
		slashed = r.text.join("/", path, versionMark, version)
	}
	s.spellings = [2]string{slashed[1:], slashed}
	r.sources = append(r.sources, s)
	return nil
}

func errCopySource(what string) error {
	return iam.Errorf(InvalidArgument, "x-amz-copy-source %s; it must be the encoded form of bucket/key", what)
}

// CopySource returns p, an object that a copy reads, as x-amz-copy-source in the one form
// that all S3 servers read alike: everything but letters, digits and -._~/ is
// percent-encoded.
func (p *Place) CopySource() string {
	var b strings.Builder
	b.Grow(len(p.Bucket) + 1 + len(p.Key) + len(versionMark) + len(p.VersionID))
	writeEscaped(&b, p.Bucket, true)
	b.WriteByte('/')
	writeEscaped(&b, p.Key, true)
	if p.VersionID != "" {
		b.WriteString(versionMark)
		writeEscaped(&b, p.VersionID, false)
	}
	return b.String()
}

func writeEscaped(b *strings.Builder, s string, slash bool) {
	const digits = "0123456789ABCDEF"
	for i := range len(s) {
		switch c := s[i]; {
		case classes[c]&nameByte != 0 || c == '~' || c == '/' && slash:
			b.WriteByte(c)
		default:
			b.WriteByte('%')
			b.WriteByte(digits[c>>4])
			b.WriteByte(digits[c&15])
		}
	}
}
