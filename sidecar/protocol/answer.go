package protocol

// Decision is the sidecar's word on one question. Anything but Allow means that
// the request must not go on.
type Decision uint8

// The decisions. Zero is never sent, so that a zeroed answer allows nothing.
const (
	Allow Decision = 1
	Deny  Decision = 2
	Need  Decision = 3 // ask again with the facts named in Needs
)

// String returns ALLOW, DENY or NEED.
func (d Decision) String() string {
	switch d {
	case Allow:
		return "ALLOW"
	case Deny:
		return "DENY"
	case Need:
		return "NEED"
	}
	return "invalid"
}

// Answer is the decision about a check or a context, and why. A refusal carries
// the S3 error to send to the client; 503 means that the sidecar could not tell,
// and that the client should try again.
type Answer struct {
	Decision  Decision
	Status    uint16 // HTTP status: 200, 400, 403, 503 …
	Index     uint64 // log index of the view that decided
	Staleness uint32 // milliseconds since the view was last known to be current
	Each      bool   // about one object of the list that a check with Each names, in its order
	HasPOSIX  bool
	UID, GID  uint32
	Code      string // S3 error code; empty for ALLOW
	Message   string
	Principal string // ARN of the caller; empty if anonymous
	Account   string
	User      string // user or role name
	AccessKey string
	Session   string // role session name
	Action    string
	Resource  string
	Policy    string // policy that decided, its ARN or name
	Statement string // Sid or number of the deciding statement
	Needs     string // condition keys wanted, separated by commas
	// POSIXApproved reports that UID and GID were set with the permission to do so. A server must not access files with other ids.
	POSIXApproved bool
	// Region is the right one, if the request was signed for another: the S3 error document
	// has it in an element of that name, which clients follow. It is in brief answers too.
	Region string
	// Object has the bucket and key of a check. For a copy, they are its target, while Resource is its source. It is nil in
	// brief answers. A check with Forwards always gets it, with all that a proxy needs.
	Object *Object
	// Limited says that the request counts against limits, for which it has to wait if the check has TakesTurns.
	Limited bool
	// IndexNotReached and RequestExpired are reasons of a denial: the check's MinIndex did not arrive in time, or a presigned URL
	// has expired.
	IndexNotReached, RequestExpired bool
	// HasReadLogs reports that the sidecar supplies [Object.ReadLog], which an older sidecar omits even if it is on.
	HasReadLogs bool
}

// Object is what a request is about, decoded, as it was authorised.
type Object struct {
	Bucket, Key string // empty for the service, and for a bucket
	CopySource  string // x-amz-copy-source in the form that all S3 servers read alike
	// Account and SourceAccount own the bucket and that of the copy's source. They are empty if
	// there is no such bucket.
	Account, SourceAccount string
	// Witness proves to the store's API that the S3 server's proxy passes the request on, and not
	// its client: it goes there as X-Doorward-Witness. It is empty unless Check.Witness asks for it.
	Witness string
	// KeyExpires is the expiration of a service account's key, such as that of a link, in milliseconds
	// since 1970. It is zero for other keys.
	KeyExpires uint64
	// Parent is the ARN of the role of a role session, or of the user who created a federated session. It is
	// empty for other callers.
	Parent string
	// Cutoff and SourceCutoff, in milliseconds since 1970, are set for a bucket and a copy's source bucket that may have lost its
	// record in a restore. A proxy must deny the request if that bucket was created at or after the time.
	Cutoff, SourceCutoff uint64
	// Provenance describes the caller's credential. It is empty for an anonymous caller and an unknown key.
	Provenance Provenance
	// HasBackends reports that the S3 servers of the store have names. Backend is then the bucket's server, or empty for a bucket
	// without a record. A Frozen bucket accepts no writes.
	HasBackends, Frozen bool
	Backend             string
	// IsPublic and IsReadable are set only for a check that has ScreensACLs and sets an ACL. IsPublic reports that anonymous callers
	// are allowed to read the object, or to list the bucket. IsReadable reports that the caller of PutObjectAcl is allowed to read the object.
	IsPublic, IsReadable bool
	// StorageQuota is set only for a change whose check has ScreensACLs. It is the quota in bytes of the bucket's owner, or of the
	// caller's account for a new bucket.
	StorageQuota uint64
	// ReadLog and SourceReadLog are those of the bucket and of the copy's source bucket, only for a check that has ScreensACLs.
	ReadLog, SourceReadLog ReadLog
}

// ReadLog is the store's setting for the logging of a bucket's reads.
type ReadLog struct {
	IsOn bool
	// Quota is the storage quota in bytes of the bucket's owner, if IsOn is set. Zero is none.
	Quota uint64
}

// The flags that follow an object's backend.
const (
	isFrozen   = 1 << 0
	isUnnamed  = 1 << 1 // the servers have no names, and the backend is present only because the flags follow it
	isPublic   = 1 << 2
	isReadable = 1 << 3

	logsReads       = 1 << 4
	logsSourceReads = 1 << 5
)

const (
	hasPOSIX = 1 << 0
	isEach   = 1 << 1
	isObject = 1 << 2
	limited  = 1 << 3

	indexNotReached = 1 << 4
	requestExpired  = 1 << 5
	posixApproved   = 1 << 6
	hasReadLogs     = 1 << 7
)

// Append appends a as one item of an answer; brief leaves out everything after
// the code.
func (a *Answer) Append(b []byte, brief bool) ([]byte, error) {
	brief = brief && a.Region == "" && a.Object == nil
	w := writer{b: b}
	item := w.begin()
	w.u8(uint8(a.Decision))
	w.u8(bit(a.HasPOSIX, hasPOSIX) | bit(a.Each, isEach) | bit(a.Object != nil, isObject) | bit(a.Limited, limited) |
		bit(a.IndexNotReached, indexNotReached) | bit(a.RequestExpired, requestExpired) | bit(a.POSIXApproved, posixApproved) |
		bit(a.HasReadLogs, hasReadLogs))
	w.u16(a.Status)
	w.u64(a.Index)
	w.u32(a.Staleness)
	w.u32(a.UID)
	w.u32(a.GID)
	w.text(a.Code)
	if !brief {
		for _, s := range a.texts() {
			w.text(*s)
		}
		if a.Region != "" || a.Object != nil {
			w.text(a.Region)
		}
		if o := a.Object; o != nil {
			w.text(o.Bucket)
			w.text(o.Key)
			w.text(o.CopySource)
			isLogged := o.ReadLog.IsOn || o.SourceReadLog.IsOn
			hasFlags := o.HasBackends || o.Backend != "" || o.Frozen || o.IsPublic || o.IsReadable || o.StorageQuota != 0 || isLogged
			cutoffs := o.Provenance != "" || o.Cutoff != 0 || o.SourceCutoff != 0 || hasFlags
			later := o.KeyExpires != 0 || o.Parent != "" || cutoffs
			if o.Account != "" || o.SourceAccount != "" || o.Witness != "" || later {
				w.text(o.Account)
				w.text(o.SourceAccount)
			}
			if o.Witness != "" || later {
				w.text(o.Witness)
			}
			if later {
				w.u64(o.KeyExpires)
			}
			if o.Parent != "" || cutoffs {
				w.text(o.Parent)
			}
			if cutoffs {
				w.u64(o.Cutoff)
				w.u64(o.SourceCutoff)
			}
			if o.Provenance != "" || hasFlags {
				w.text(string(o.Provenance))
			}
			if hasFlags {
				w.text(o.Backend)
				w.u8(bit(o.Frozen, isFrozen) | bit(!o.HasBackends, isUnnamed) | bit(o.IsPublic, isPublic) | bit(o.IsReadable, isReadable) |
					bit(o.ReadLog.IsOn, logsReads) | bit(o.SourceReadLog.IsOn, logsSourceReads))
			}
			if o.StorageQuota != 0 || isLogged {
				w.u64(o.StorageQuota)
			}
			if isLogged {
				w.u64(o.ReadLog.Quota)
				w.u64(o.SourceReadLog.Quota)
			}
		}
	}
	w.end(item)
	return w.done(len(b), "answer")
}

func (a *Answer) read(r reader) error {
	*a = Answer{Decision: Decision(r.u8())}
	flags := r.u8()
	a.HasPOSIX, a.Each, a.Limited = flags&hasPOSIX != 0, flags&isEach != 0, flags&limited != 0
	a.IndexNotReached, a.RequestExpired, a.POSIXApproved = flags&indexNotReached != 0, flags&requestExpired != 0, flags&posixApproved != 0
	a.HasReadLogs = flags&hasReadLogs != 0
	a.Status, a.Index, a.Staleness = r.u16(), r.u64(), r.u32()
	a.UID, a.GID = r.u32(), r.u32()
	a.Code = r.text()
	if r.rest != "" {
		for _, s := range a.texts() {
			*s = r.text()
		}
	}
	if r.rest != "" {
		a.Region = r.text()
	}
	if flags&isObject != 0 {
		a.Object = &Object{Bucket: r.text(), Key: r.text(), CopySource: r.text()}
		if r.rest != "" {
			a.Object.Account, a.Object.SourceAccount = r.text(), r.text()
		}
		if r.rest != "" {
			a.Object.Witness = r.text()
		}
		if r.rest != "" {
			a.Object.KeyExpires = r.u64()
		}
		if r.rest != "" {
			a.Object.Parent = r.text()
		}
		if r.rest != "" {
			a.Object.Cutoff, a.Object.SourceCutoff = r.u64(), r.u64()
		}
		if r.rest != "" {
			a.Object.Provenance = Provenance(r.text())
		}
		if r.rest != "" {
			a.Object.Backend = r.text()
			flags := r.u8()
			a.Object.HasBackends, a.Object.Frozen = flags&isUnnamed == 0, flags&isFrozen != 0
			a.Object.IsPublic, a.Object.IsReadable = flags&isPublic != 0, flags&isReadable != 0
			a.Object.ReadLog.IsOn, a.Object.SourceReadLog.IsOn = flags&logsReads != 0, flags&logsSourceReads != 0
		}
		if r.rest != "" {
			a.Object.StorageQuota = r.u64()
		}
		if r.rest != "" && (a.Object.ReadLog.IsOn || a.Object.SourceReadLog.IsOn) {
			a.Object.ReadLog.Quota, a.Object.SourceReadLog.Quota = r.u64(), r.u64()
		}
	}
	return r.err("answer")
}

// texts are the fields that a brief answer leaves out, in the order of the wire.
func (a *Answer) texts() [11]*string {
	return [...]*string{
		&a.Message, &a.Principal, &a.Account, &a.User, &a.AccessKey, &a.Session,
		&a.Action, &a.Resource, &a.Policy, &a.Statement, &a.Needs,
	}
}

// KeyAnswer is the answer to a KeyRequest. Key is meaningful only if Status is 200.
type KeyAnswer struct {
	Status    uint16
	Index     uint64
	Key       [32]byte
	Code      string
	Message   string
	Principal string
	Role      string // ARN of the role, for a role session
}

// Append appends k as one item of an answer.
func (k *KeyAnswer) Append(b []byte) ([]byte, error) {
	w := writer{b: b}
	item := w.begin()
	w.u16(k.Status)
	w.u64(k.Index)
	w.digest(&k.Key)
	w.text(k.Code)
	w.text(k.Message)
	w.text(k.Principal)
	w.text(k.Role)
	w.end(item)
	return w.done(len(b), "signing key")
}

func (k *KeyAnswer) read(r reader) error {
	*k = KeyAnswer{
		Status: r.u16(), Index: r.u64(), Key: r.digest(),
		Code: r.text(), Message: r.text(), Principal: r.text(), Role: r.text(),
	}
	return r.err("signing key")
}

// String hides the key.
func (k KeyAnswer) String() string { return "signing key of " + k.Principal + " [redacted]" }

// GoString hides the key.
func (k KeyAnswer) GoString() string { return k.String() }

// ChunkAnswer is the answer to a Chunk: Status 200 means that the link holds.
type ChunkAnswer struct {
	Status  uint16
	Code    string
	Message string
}

// Append appends c as one item of an answer.
func (c *ChunkAnswer) Append(b []byte) ([]byte, error) {
	w := writer{b: b}
	item := w.begin()
	w.u16(c.Status)
	w.text(c.Code)
	w.text(c.Message)
	w.end(item)
	return w.done(len(b), "chunk answer")
}

func (c *ChunkAnswer) read(r reader) error {
	*c = ChunkAnswer{Status: r.u16(), Code: r.text(), Message: r.text()}
	return r.err("chunk answer")
}

// NextAnswer reads the next answer.
func (it *Items) NextAnswer(a *Answer) (bool, error) { return it.next(a) }

// NextKeyAnswer reads the next answer to a signing key request.
func (it *Items) NextKeyAnswer(k *KeyAnswer) (bool, error) { return it.next(k) }

// NextChunkAnswer reads the next answer to a chunk.
func (it *Items) NextChunkAnswer(c *ChunkAnswer) (bool, error) { return it.next(c) }
