package sidecar

import (
	"net/http"
	"net/netip"
	"strings"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/protocol"
)

// Request is a request for S3 as the server received it. Its strings must stay
// unchanged until Authorize returns; nothing of it is kept.
type Request struct {
	Method  string
	Target  string          // request-target of the request line, byte for byte
	Headers []protocol.Pair // as received, in order, Host among them

	// Remote is the address of the client: the peer of the connection or what a
	// trusted proxy says, never what the client says.
	Remote netip.Addr
	// Secure says that the client's connection used TLS; TLSVersion is "1.2" or
	// "1.3" if known.
	Secure     bool
	TLSVersion string

	// BodyHash is the hash of a body that has been read in full, zero otherwise.
	BodyHash sigv4.BodyHash
	// Body is the whole body if HasBody, for operations whose objects are named in
	// it (DeleteObjects). aws-chunked framing is removed. Of a browser form it is
	// enough what comes before the content of the file; the length of the file is for
	// the S3 server to hold against the form's policy (sigv4.Form does).
	Body    []byte
	HasBody bool

	// MinIndex is the index that the view must have reached.
	MinIndex iam.Index

	// BucketAccount owns the bucket and BucketPolicy is its policy document, where
	// the S3 server keeps these. Empty: what the store has.
	BucketAccount iam.AccountID
	BucketPolicy  string
	// Buckets are the others that the request reads: a copy has to be allowed by the
	// policy of its source's bucket too. One that is missing leaves the decision open
	// (Decision.Missing has "bucket:" and its name) if the S3 server has ever said something
	// of any bucket; else what the store has counts.
	Buckets []protocol.Bucket
	// Facts are condition keys that only the S3 server knows, such as
	// s3:ExistingObjectTag/class. A name from Decision.Missing, such as
	// s3:ExistingObjectTag/*, says that all of its family are given; if they are those of the
	// object that a copy reads, its value is Decision.CopySource.
	Facts []protocol.Pair

	// SourceRewritten says that the caller sends the request on with
	// Decision.CopySource in the place of x-amz-copy-source. The decision is about that
	// one object then; otherwise about every object that S3 servers read the field as.
	SourceRewritten bool

	// HostKept says that the S3 server gets the client's Host, and finds the bucket by itself
	// instead of taking Decision.Bucket. Without Config.Endpoints the request then has to be
	// allowed in each way in which a server may read its Host.
	HostKept bool

	// AsFiles says that the S3 server may keep objects as files. A key with a segment . or .. is refused then.
	AsFiles bool

	// BodyUnseen says that the caller is a proxy, which sends on a body at which it does not look. What can have the
	// S3 server write into buckets that the body names then needs the right to write everywhere. The
	// request also has to be allowed without header fields that stand in its query: not every S3 server looks there.
	// Its operation must be in Config.Supports or a core operation, and only the store's first account can list buckets.
	BodyUnseen bool
	// LengthUntold says that this proxy never tells Content-Length. Its uploads count nothing then; otherwise one
	// without a length is refused to who has a limit for uploads.
	LengthUntold bool

	// QueryFiltered says that the caller sends on no query parameter but those of the S3 API. An object
	// is read then in spite of others, such as the fbclid that a social network adds to links.
	QueryFiltered bool

	// Counts says that this is a client's request, and no further question about one. It counts against
	// the limits of its caller and its bucket once it is decided, which then may be SlowDown.
	Counts bool
	// TakesTurns says that the caller has the client wait where limits are reached, by [TakeTurn], and slows bodies down,
	// if the decision is Limited. Otherwise requests beyond a limit are refused, and uploads count before they are read.
	TakesTurns bool
	// FiltersBuckets says that the caller removes from ListBuckets every bucket that [Authorizer.SeesBuckets] does not
	// show. ListBuckets is then also allowed by s3:ListAllMyBuckets on a single bucket, and HeadBucket by
	// s3:GetBucketLocation. An implicitly denied HeadObject for the name of a readable folder gets 404.
	FiltersBuckets bool
	// Routes means that the caller sends the request to the S3 server in Decision.Placement, and to no other. It needs SourceRewritten.
	Routes bool
	// ScreensACLs means that the caller lets no ACL grant access. The ACL of an object then needs only s3:GetObject or s3:PutObject,
	// unless a Deny applies to the ACL action. The decision has IsPublic and IsReadable.
	ScreensACLs bool
	// Running is the credential of a request that was allowed at MinIndex; see [protocol.Check].
	Running protocol.Provenance
	// Folders are permissions that the request needs beside its own.
	Folders []protocol.Folder

	client *keeper // of a client on a socket; nil: the program that holds the authorizer
}

// FromHTTP is the question about a request that a server of net/http received. There must be no proxy in
// front of the server, unless it has set RemoteAddr and changes nothing else. Over HTTP/2 an Expect field
// is not seen by net/http, so clients must not sign it there.
func FromHTTP(r *http.Request) Request {
	seen := s3.FromHTTP(r, make([]s3.Header, 0, 24))
	return Request{
		Method: seen.Method, Target: seen.Target, Headers: seen.Headers,
		Remote: seen.RemoteAddr, Secure: seen.Secure, TLSVersion: seen.TLSVersion,
	}
}

// factual reports whether an S3 server may state a condition key: the store's own
// knowledge of the caller and of the time is never overruled.
func factual(name string) bool {
	if len(name) >= 3 && strings.EqualFold(name[:3], "s3:") {
		return true
	}
	for _, family := range []string{"aws:ResourceTag/", "aws:RequestTag/"} {
		if len(name) > len(family) && strings.EqualFold(name[:len(family)], family) {
			return true
		}
	}
	return strings.EqualFold(name, "aws:TagKeys")
}
