package protocol

import "fmt"

// Pair is a header field, or a condition key with one of its values: a key with
// several values is several pairs. It is an alias, so that a slice of them can be
// shared with packages that name the same two fields.
type Pair = struct{ Name, Value string }

// TLS says how the client's request reached the S3 server.
type TLS uint8

// The values of TLS.
const (
	Plain      TLS = 0
	TLSUnknown TLS = 1
	TLS12      TLS = 12
	TLS13      TLS = 13
)

// Bucket is what the S3 server knows of a bucket, where it keeps that itself: the account
// that owns it, and its policy document, empty if it has none.
type Bucket struct{ Name, Account, Policy string }

// Check is the raw depth: the request as the S3 server received it. The sidecar
// does everything.
type Check struct {
	MinIndex uint64 // wait until this log index is applied; zero: do not wait
	TLS      TLS
	Method   string
	Target   string // request-target of the request line, byte for byte
	Remote   string // address of the client: "192.0.2.1", "2001:db8::1", with or without port
	Headers  []Pair // as received, in order, Host among them
	// BodySum is the SHA-256 of a body that the server has read in full;
	// meaningful if HasBodySum.
	BodySum    [32]byte
	HasBodySum bool
	// Body is the whole body, for operations that name objects in it
	// (DeleteObjects); meaningful if HasBody. aws-chunked framing is removed.
	Body    string
	HasBody bool
	// Each asks for an answer for each object that the body names, with Answer.Each
	// set, so that one denial does not fail the others. There is one answer, without
	// it, if the request is refused as a whole or names no list. Such a check has to be
	// the only item of its frame, since the number of its answers is not known before.
	Each bool
	// Forwards says that the caller is a proxy, which sends the server behind it a request of
	// its own, made from Answer.Object. The decision is then about the one object that this
	// names as the source of a copy.
	Forwards bool
	// HostKept says that the request goes on to a server that gets the client's Host and
	// finds the bucket by itself. If the sidecar does not know that server's names, the
	// request has to be allowed in each way in which Host can be read.
	HostKept bool
	// Witness asks for Object.Witness. It needs Forwards, and no Each.
	Witness bool
	// QueryFiltered says that the caller is a proxy that sends on no query parameter but those of
	// the S3 API. An object is read then in spite of others.
	QueryFiltered bool
	// Counts says that this is a client's request, and no further question about one. It counts
	// against the limits of its caller and its bucket once it is decided.
	Counts bool
	// BodyUnseen says that the caller is a proxy, which sends on a body at which it does not look. What can have the
	// S3 server write into buckets that the body names then needs the right to write everywhere. The
	// request also has to be allowed without header fields that stand in its query: not every S3 server looks there.
	// If the answer is Need, administrators find it among the refused ones, since a proxy knows no more.
	BodyUnseen bool
	// TakesTurns says that the caller has clients wait for their [Turn], if the answer is Limited.
	TakesTurns bool
	// FiltersBuckets says that the caller removes from ListBuckets every bucket that a [Listing] does not show.
	// ListBuckets is then also allowed by s3:ListAllMyBuckets on a single bucket.
	FiltersBuckets bool
	// Routes means that the caller sends the request to the S3 server that Object.Backend names. It needs Forwards. Otherwise only
	// the buckets of the sidecar's own server are allowed.
	Routes bool
	// ScreensACLs means that the caller lets no ACL grant access. The ACL of an object then needs only s3:GetObject or s3:PutObject,
	// unless a Deny applies to the ACL action. It needs Forwards.
	ScreensACLs bool
	// What the S3 server knows and the store may not. Empty fields say nothing.
	BucketAccount string // account that owns the bucket
	BucketPolicy  string // bucket policy document
	Facts         []Pair // condition keys, such as s3:ExistingObjectTag/class
	// Buckets are the others that the request reads, by name: the source's of a copy. If one
	// is missing here, and the S3 server has ever described a bucket, the answer is NEED.
	// The bucket that the target names may be here as well and then counts so.
	Buckets []Bucket
	// Running is the credential, with its Account and AccessKey, of a request that was allowed at MinIndex. If that credential was
	// revoked since, the check is denied with InvalidAccessKeyId.
	Running Provenance
	// Folders are permissions that the request needs beside its own, because the S3 server will act for the caller later. A sidecar
	// without [FeatureFolders] ignores them.
	Folders []Folder
}

// Folder is an action on every object whose key has a prefix, including the objects that do not exist yet.
type Folder struct {
	Action, Bucket string
	Prefix         string // empty, or with a trailing slash
}

const (
	hasBodySum    = 1 << 0
	hasBody       = 1 << 1
	wantsEach     = 1 << 2
	forwards      = 1 << 3
	hostKept      = 1 << 4
	witness       = 1 << 5
	queryFiltered = 1 << 6
	counts        = 1 << 7
)

// These are in further flags, which are there only if one is set.
const (
	bodyUnseen     = 1 << 0
	takesTurns     = 1 << 1
	filtersBuckets = 1 << 2
	routes         = 1 << 3
	screensACLs    = 1 << 4
)

// Append appends c as one item of a check frame.
func (c *Check) Append(b []byte) ([]byte, error) {
	w := writer{b: b}
	item := w.begin()
	w.u64(c.MinIndex)
	w.u8(uint8(c.TLS))
	w.u8(bit(c.HasBodySum, hasBodySum) | bit(c.HasBody, hasBody) | bit(c.Each, wantsEach) |
		bit(c.Forwards, forwards) | bit(c.HostKept, hostKept) | bit(c.Witness, witness) | bit(c.QueryFiltered, queryFiltered) | bit(c.Counts, counts))
	w.digest(&c.BodySum)
	w.text(c.Method)
	w.text(c.Target)
	w.text(c.Remote)
	w.pairs(c.Headers, MaxHeaders)
	w.text(c.BucketAccount)
	w.text(c.BucketPolicy)
	w.pairs(c.Facts, MaxPairs)
	w.blob(c.Body)
	w.buckets(c.Buckets)
	hasTail := c.Running != "" || len(c.Folders) > 0
	if c.BodyUnseen || c.TakesTurns || c.FiltersBuckets || c.Routes || c.ScreensACLs || hasTail {
		if len(c.Buckets) == 0 {
			w.u16(0) // what follows them needs their number
		}
		w.u8(bit(c.BodyUnseen, bodyUnseen) | bit(c.TakesTurns, takesTurns) | bit(c.FiltersBuckets, filtersBuckets) | bit(c.Routes, routes) | bit(c.ScreensACLs, screensACLs))
	}
	if hasTail {
		w.text(string(c.Running))
	}
	if len(c.Folders) > 0 {
		w.folders(c.Folders)
	}
	w.end(item)
	return w.done(len(b), "check")
}

func (c *Check) read(r reader) (err error) {
	headers, facts, buckets := c.Headers[:0], c.Facts[:0], c.Buckets[:0]
	*c = Check{MinIndex: r.u64(), TLS: TLS(r.u8())}
	flags := r.u8()
	c.HasBodySum, c.HasBody, c.Each = flags&hasBodySum != 0, flags&hasBody != 0, flags&wantsEach != 0
	c.Forwards, c.HostKept, c.Witness, c.QueryFiltered = flags&forwards != 0, flags&hostKept != 0, flags&witness != 0, flags&queryFiltered != 0
	c.Counts = flags&counts != 0
	c.BodySum = r.digest()
	c.Method, c.Target, c.Remote = r.text(), r.text(), r.text()
	if c.Headers, err = r.pairs(headers, MaxHeaders, "headers"); err != nil {
		return err
	}
	c.BucketAccount, c.BucketPolicy = r.text(), r.text()
	if c.Facts, err = r.pairs(facts, MaxPairs, "facts"); err != nil {
		return err
	}
	c.Body = r.blob()
	if c.Buckets, err = r.buckets(buckets); err != nil {
		return err
	}
	if len(r.rest) > 0 {
		flags := r.u8()
		c.BodyUnseen, c.TakesTurns, c.FiltersBuckets = flags&bodyUnseen != 0, flags&takesTurns != 0, flags&filtersBuckets != 0
		c.Routes, c.ScreensACLs = flags&routes != 0, flags&screensACLs != 0
	}
	if len(r.rest) > 0 {
		c.Running = Provenance(r.text())
	}
	if len(r.rest) > 0 {
		if c.Folders, err = r.folders(); err != nil {
			return err
		}
	}
	return r.err("check")
}

func (w *writer) folders(all []Folder) {
	w.tooLong = w.tooLong || len(all) > MaxItems
	w.u16(uint16(len(all)))
	for _, f := range all {
		w.text(f.Action)
		w.text(f.Bucket)
		w.text(f.Prefix)
	}
}

func (r *reader) folders() (all []Folder, _ error) {
	n := int(r.u16())
	if n > MaxItems {
		return nil, fmt.Errorf("%w: %d folders, at most %d", ErrTooLarge, n, MaxItems)
	}
	for len(all) < n && !r.bad {
		all = append(all, Folder{r.text(), r.text(), r.text()})
	}
	return all, nil
}

// Scope is a credential scope.
type Scope struct{ Date, Region, Service string }

func (s Scope) append(w *writer) {
	w.text(s.Date)
	w.text(s.Region)
	w.text(s.Service)
}

func readScope(r *reader) Scope { return Scope{r.text(), r.text(), r.text()} }

// Context is one question about a verified caller.
type Context struct {
	Action     string // "s3:GetObject"
	Resource   string // "arn:aws:s3:::bucket/key"
	Conditions []Pair // beyond those of the Verify
}

// Verify is the middle depth: the S3 server has built the string to sign, and
// knows which actions it is about to do. One answer comes back for each context.
type Verify struct {
	MinIndex     uint64
	AccessKey    string
	Token        string
	StringToSign string // four lines; the scope is in the third
	Signature    [32]byte
	// Presigned says that the credential came in the query string, with the given
	// X-Amz-Expires in seconds.
	Presigned bool
	Expires   uint32
	// Payload is the last line of the canonical request: a hash or the word that
	// stands for one.
	Payload       string
	Remote        string
	TLS           TLS
	Conditions    []Pair // condition keys that all contexts share
	BucketAccount string
	BucketPolicy  string
	Contexts      []Context
	// Buckets are those that the contexts are about, but for the first one's, which
	// BucketAccount and BucketPolicy describe; see Check.Buckets.
	Buckets []Bucket
}

const isPresigned = 1 << 0

// Append appends v as one item of a verify frame.
func (v *Verify) Append(b []byte) ([]byte, error) {
	w := writer{b: b}
	item := w.begin()
	w.u64(v.MinIndex)
	w.u8(uint8(v.TLS))
	w.u8(bit(v.Presigned, isPresigned))
	w.text(v.AccessKey)
	w.text(v.Token)
	w.text(v.StringToSign)
	w.digest(&v.Signature)
	w.u32(v.Expires)
	w.text(v.Payload)
	w.text(v.Remote)
	w.pairs(v.Conditions, MaxPairs)
	w.text(v.BucketAccount)
	w.text(v.BucketPolicy)
	w.tooLong = w.tooLong || len(v.Contexts) > MaxItems
	w.u16(uint16(len(v.Contexts)))
	for i := range v.Contexts {
		w.text(v.Contexts[i].Action)
		w.text(v.Contexts[i].Resource)
		w.pairs(v.Contexts[i].Conditions, MaxPairs)
	}
	w.buckets(v.Buckets)
	w.end(item)
	return w.done(len(b), "verify")
}

func (v *Verify) read(r reader) (err error) {
	shared, contexts, buckets := v.Conditions[:0], v.Contexts[:0], v.Buckets[:0]
	*v = Verify{MinIndex: r.u64(), TLS: TLS(r.u8()), Presigned: r.u8()&isPresigned != 0}
	v.AccessKey, v.Token, v.StringToSign = r.text(), r.text(), r.text()
	v.Signature, v.Expires, v.Payload = r.digest(), r.u32(), r.text()
	v.Remote = r.text()
	if v.Conditions, err = r.pairs(shared, MaxPairs, "conditions"); err != nil {
		return err
	}
	v.BucketAccount, v.BucketPolicy = r.text(), r.text()
	n := int(r.u16())
	if n > MaxItems {
		return fmt.Errorf("%w: %d contexts, at most %d", ErrTooLarge, n, MaxItems)
	}
	if v.Contexts, err = readContexts(&r, contexts, n); err != nil {
		return err
	}
	if v.Buckets, err = r.buckets(buckets); err != nil {
		return err
	}
	return r.err("verify")
}

// readContexts reuses the condition slices that the elements of into still hold.
func readContexts(r *reader, into []Context, n int) ([]Context, error) {
	for i := 0; i < n && !r.bad; i++ {
		if cap(into) > i {
			into = into[:i+1]
		} else {
			into = append(into, Context{})
		}
		c := &into[i]
		c.Action, c.Resource = r.text(), r.text()
		var err error
		if c.Conditions, err = r.pairs(c.Conditions[:0], MaxPairs, "conditions"); err != nil {
			return into, err
		}
	}
	return into, nil
}

// KeyRequest is the deepest depth: a signing key for a server that checks
// signatures itself. Only the service s3 is answered.
type KeyRequest struct {
	MinIndex  uint64
	AccessKey string
	Scope     Scope
	Token     string
}

// Append appends k as one item of a signing key frame.
func (k *KeyRequest) Append(b []byte) ([]byte, error) {
	w := writer{b: b}
	item := w.begin()
	w.u64(k.MinIndex)
	w.text(k.AccessKey)
	k.Scope.append(&w)
	w.text(k.Token)
	w.end(item)
	return w.done(len(b), "signing key request")
}

func (k *KeyRequest) read(r reader) error {
	*k = KeyRequest{MinIndex: r.u64(), AccessKey: r.text(), Scope: readScope(&r), Token: r.text()}
	return r.err("signing key request")
}

// ChunkKind says which link of a chunk signature chain is asked about.
type ChunkKind uint8

// The kinds of chunk.
const (
	ChunkData    ChunkKind = 1 // AWS4-HMAC-SHA256-PAYLOAD
	ChunkTrailer ChunkKind = 2 // AWS4-HMAC-SHA256-TRAILER
)

// Chunk asks whether a link of the chain of a STREAMING-AWS4-HMAC-SHA256-PAYLOAD
// body holds. The S3 server hashes the data; the sidecar keeps nothing.
type Chunk struct {
	AccessKey string
	Scope     Scope
	Token     string
	Kind      ChunkKind
	Date      string   // X-Amz-Date of the request, 20260102T030405Z
	Previous  [32]byte // signature before this one; of the request for the first chunk
	Sum       [32]byte // SHA-256 of the chunk's data, or of the canonical trailers
	Signature [32]byte
}

// Append appends c as one item of a chunk frame.
func (c *Chunk) Append(b []byte) ([]byte, error) {
	w := writer{b: b}
	item := w.begin()
	w.text(c.AccessKey)
	c.Scope.append(&w)
	w.text(c.Token)
	w.u8(uint8(c.Kind))
	w.text(c.Date)
	w.digest(&c.Previous)
	w.digest(&c.Sum)
	w.digest(&c.Signature)
	w.end(item)
	return w.done(len(b), "chunk")
}

func (c *Chunk) read(r reader) error {
	*c = Chunk{
		AccessKey: r.text(), Scope: readScope(&r), Token: r.text(), Kind: ChunkKind(r.u8()),
		Date: r.text(), Previous: r.digest(), Sum: r.digest(), Signature: r.digest(),
	}
	if c.Kind != ChunkData && c.Kind != ChunkTrailer && !r.bad {
		return fmt.Errorf("%w: chunk kind %d", ErrMalformed, c.Kind)
	}
	return r.err("chunk")
}

// Items reads the items of a request's body one after another.
type Items struct {
	r    reader
	left int
}

// ReadItems starts reading a body of n items.
func ReadItems(body string, n uint16) Items { return Items{reader{rest: body}, int(n)} }

// item is what Items yields: each kind of request and answer.
type item interface{ read(reader) error }

// next reads the next item into v, which may be reused. It returns false when all
// are read, and an error if the body is not what the header announced.
func (it *Items) next(v item) (bool, error) {
	if it.left == 0 {
		if it.r.rest != "" {
			return false, fmt.Errorf("%w: %d bytes after the last item", ErrMalformed, len(it.r.rest))
		}
		return false, nil
	}
	it.left--
	one := it.r.item()
	if err := it.r.err("body"); err != nil {
		return false, err
	}
	if err := v.read(one); err != nil {
		return false, err
	}
	return true, nil
}

// NextCheck reads the next item of a check frame.
func (it *Items) NextCheck(c *Check) (bool, error) { return it.next(c) }

// NextVerify reads the next item of a verify frame.
func (it *Items) NextVerify(v *Verify) (bool, error) { return it.next(v) }

// NextKey reads the next item of a signing key frame.
func (it *Items) NextKey(k *KeyRequest) (bool, error) { return it.next(k) }

// NextChunk reads the next item of a chunk frame.
func (it *Items) NextChunk(c *Chunk) (bool, error) { return it.next(c) }

// Left returns the number of items that have not been read yet.
func (it *Items) Left() int { return it.left }

// Unread returns the number of bytes that have not been read yet.
func (it *Items) Unread() int { return len(it.r.rest) }
