package s3

import (
	"errors"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/doorward/doorward/iam"
)

const (
	arnPrefix = "arn:aws:s3:::"
	// maxKey is the longest object key, in bytes (S3 user guide, object keys).
	maxKey = 1024
	// maxBucket is the longest bucket name that S3 ever allowed, in bytes.
	maxBucket = 255
)

// locate finds bucket and key by Host and request-target, and returns the query.
func (m *Mapper) locate(req *Request, res *Result) (query string, err error) {
	target, given := req.Target, req.Host
	if target != "" && target[0] != '/' {
		if target, given, err = originForm(target, given); err != nil {
			return "", err
		}
	}
	path, literal := target, plainPath(target)
	if !literal {
		path, query, _ = cutByte(target, '?')
		doubtful := target
		if literal = plainPath(path); literal {
			doubtful = query
		}
		if err := checkTarget(target, doubtful); err != nil {
			return "", err
		}
	}
	host, err := res.host(given)
	if err != nil {
		return "", err
	}
	bucket, style, err := m.bucketOfHost(host)
	if err != nil {
		return "", err
	}
	res.Style = style
	path = path[1:]
	switch {
	case res.Style == VirtualHostStyle:
		return query, res.locateAt(res.text.lower(bucket), path, literal)
	case path == "":
		res.Resource = "*"
		return query, nil
	}
	return query, res.locatePath(path, literal)
}

// originForm takes scheme and authority off a target in absolute form, which every server
// has to accept (RFC 9112, section 3.2.2). The authority has to be that of Host.
func originForm(target, given string) (origin, host string, err error) {
	scheme, rest, ok := strings.Cut(target, "://")
	if !ok || !strings.EqualFold(scheme, "http") && !strings.EqualFold(scheme, "https") {
		return target, given, nil // refused by checkTarget
	}
	end := strings.IndexAny(rest, "/?")
	if end < 0 {
		end = len(rest)
	}
	if given != "" && given != rest[:end] {
		return "", "", errTwice("Host")
	}
	if origin = rest[end:]; origin == "" || origin[0] == '?' {
		origin = "/" + origin
	}
	return origin, rest[:end], nil
}

// checkTarget takes only the origin form of RFC 9112, and no byte that a proxy or a
// server could treat as the target's end. Only the doubtful part of it may have one.
func checkTarget(target, doubtful string) error {
	if target == "" || target[0] != '/' {
		return iam.Errorf(InvalidURI, "request-target does not begin with a slash")
	}
	if !only(doubtful, targetByte) {
		return iam.Errorf(InvalidURI, "request-target has an unencoded space, control character or #")
	}
	return nil
}

// host returns the Host of the request. It is what decides the bucket, so two
// different ones are refused.
func (r *Result) host(given string) (string, error) {
	if !r.has(fieldHost) {
		if given == "" {
			return "", iam.Errorf(InvalidRequest, "Host is missing")
		}
		return given, nil
	}
	host := r.value(fieldHost)
	if given != "" && given != host {
		return "", errTwice("Host")
	}
	return host, nil
}

// bucketOfHost returns the style of a Host, and for virtual-host style what stands in
// front of the endpoint.
func (m *Mapper) bucketOfHost(authority string) (string, Style, error) {
	if slices.Contains(m.endpoints, authority) { // as nearly all are that are path style
		return "", PathStyle, nil
	}
	host, ok := hostName(authority)
	if !ok {
		return "", 0, iam.Errorf(InvalidRequest, "Host %q is not a host name", authority)
	}
	for _, e := range m.endpoints {
		if equalFold(host, e) {
			return "", PathStyle, nil
		}
	}
	for _, e := range m.endpoints {
		cut := len(host) - len(e) - 1
		if cut > 0 && host[cut] == '.' && equalFold(host[cut+1:], e) {
			return host[:cut], VirtualHostStyle, nil
		}
	}
	if m.otherHosts {
		return "", PathStyle, nil
	}
	return "", 0, iam.Errorf(InvalidBucketName, "Host %q is not an endpoint of this service", host)
}

// hostName removes the port of an authority and reports whether what remains
// looks like a host name or an address.
func hostName(authority string) (string, bool) {
	host := authority
	if i := strings.LastIndexByte(host, ':'); i >= 0 && strings.IndexByte(host[i:], ']') < 0 {
		if !only(host[i+1:], digitByte) {
			return "", false
		}
		host = host[:i]
	}
	if inner, ok := strings.CutPrefix(host, "["); ok {
		inner, ok = strings.CutSuffix(inner, "]")
		return host, ok && only(inner, addressByte)
	}
	host, ok := plainEnds(host)
	return host, ok && only(host, nameByte)
}

// plainEnds removes the dot that may end a full domain name, and reports whether what
// remains begins and ends with something.
func plainEnds(host string) (string, bool) {
	host = strings.TrimSuffix(host, ".")
	return host, host != "" && host[0] != '.' && host[len(host)-1] != '.'
}

// locatePath takes a path that begins with a bucket name. A literal one is ASCII text
// without escapes, and then its ARN is the path behind a prefix.
func (r *Result) locatePath(path string, literal bool) error {
	end := strings.IndexByte(path, '/')
	if end < 0 {
		end = len(path)
	}
	if !literal || end+1 == len(path) || len(path) > maxKey || !validBucket(path[:end]) {
		return r.locateEscaped(path[:end], path[min(end+1, len(path)):])
	}
	r.split(r.text.arnOf(path), end)
	return nil
}

// locateAt is locatePath for a bucket whose name is not in the path.
func (r *Result) locateAt(bucket, key string, literal bool) error {
	if !literal || !validBucket(bucket) || len(key) > maxKey {
		return r.locateEscaped(bucket, key)
	}
	r.split(r.text.arn(bucket, key), len(bucket))
	return nil
}

// locateEscaped is both for any path.
func (r *Result) locateEscaped(bucket, key string) error {
	bucket, ok := r.text.unescape(bucket)
	if !ok {
		return errEscape("bucket name")
	}
	if key, ok = r.text.unescape(key); !ok {
		return errEscape("key")
	}
	return r.fill(r.text.arn(bucket, key), len(bucket))
}

// split sets p but for its version, from an ARN whose bucket name has the given length.
func (p *Place) split(arn string, bucketLen int) {
	end := len(arnPrefix) + bucketLen
	p.Resource, p.Bucket, p.Key = arn, arn[len(arnPrefix):end], ""
	if len(arn) > end {
		p.Key = arn[end+1:]
	}
}

// ErrBucketName is the cause of an InvalidBucketName error that is about the name itself, and not about the host.
var ErrBucketName = errors.New("not a bucket name")

// fill is split with a look at the names.
func (p *Place) fill(arn string, bucketLen int) error {
	p.split(arn, bucketLen)
	if !validBucket(p.Bucket) {
		return iam.Errorf(InvalidBucketName, "%q is %w", p.Bucket, ErrBucketName)
	}
	return CheckKey(p.Key)
}

// CheckKey refuses what cannot be a key: S3 keys are UTF-8 of at most 1024
// bytes, and a NUL ends the name on many backends.
func CheckKey(key string) error {
	switch {
	case len(key) > maxKey:
		return iam.Errorf(KeyTooLong, "key has %d bytes; the limit is %d", len(key), maxKey)
	case strings.IndexByte(key, 0) >= 0:
		return iam.Errorf(InvalidArgument, "key contains a NUL byte")
	case !utf8.ValidString(key):
		return iam.Errorf(InvalidURI, "key is not UTF-8")
	}
	return nil
}

// validBucket is wider than today's naming rules, since old buckets have capitals
// and underscores, but leaves no room for a path: no slash, no name of dots.
func validBucket(name string) bool {
	if name == "" || len(name) > maxBucket {
		return false
	}
	all := common(name)
	return all&solidByte != 0 || all&nameByte != 0 && name[0] != '.' && !strings.Contains(name, "..")
}

// equalFold compares ASCII text, lower being in small letters already.
func equalFold(s, lower string) bool {
	if len(s) != len(lower) {
		return false
	}
	for i := range len(s) {
		if lowerByte(s[i]) != lower[i] {
			return false
		}
	}
	return true
}

func errEscape(what string) error {
	return iam.Errorf(InvalidURI, "%s has a malformed percent escape", what)
}
