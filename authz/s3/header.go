package s3

import (
	"math/bits"
	"strings"

	"github.com/doorward/doorward/authz/head"
	"github.com/doorward/doorward/iam"
)

// field is a value that a request can carry in a header, in a query parameter
// that was a header, in a form field or in its body. Fields that are condition
// keys have the number of their Key; the others follow.
type field uint8

const (
	fieldTagging field = field(numKeys) + iota
	fieldTaggingDirective
	fieldBypassGovernance
	fieldBucketLock
	fieldHost
	fieldContentType
	fieldContentLength
	// fieldDoubtful says that a parameter has a value which some servers drop; see
	// Result.doubtful.
	fieldDoubtful

	numFields
)

// fieldSet has one bit for each field; its low bits are a KeySet.
type fieldSet uint64

const _ = uint(64 - numFields) // fields fit the set

func fields(list ...field) fieldSet {
	var s fieldSet
	for _, f := range list {
		s |= 1 << f
	}
	return s
}

// headers are the headers that are read. Everything else in a request's head
// changes neither its operation nor any condition key.
var headers = [...]struct {
	name  string
	field field
	form  valueForm
}{
	{"host", fieldHost, textForm},
	{"content-length", fieldContentLength, textForm},
	{"content-type", fieldContentType, textForm},
	{"if-match", field(KeyIfMatch), textForm},
	{"if-none-match", field(KeyIfNoneMatch), textForm},
	{"referer", field(KeyReferer), textForm},
	{"user-agent", field(KeyUserAgent), textForm},
	{"x-amz-acl", field(KeyACL), keywordForm},
	{"x-amz-bucket-namespace", field(KeyBucketNamespace), keywordForm},
	{"x-amz-bucket-object-lock-enabled", fieldBucketLock, keywordForm},
	{"x-amz-bypass-governance-retention", fieldBypassGovernance, keywordForm},
	{"x-amz-content-sha256", field(KeyContentSHA256), textForm},
	{"x-amz-copy-source", field(KeyCopySource), textForm},
	{"x-amz-grant-full-control", field(KeyGrantFullControl), textForm},
	{"x-amz-grant-read", field(KeyGrantRead), textForm},
	{"x-amz-grant-read-acp", field(KeyGrantReadACP), textForm},
	{"x-amz-grant-write", field(KeyGrantWrite), textForm},
	{"x-amz-grant-write-acp", field(KeyGrantWriteACP), textForm},
	{"x-amz-metadata-directive", field(KeyMetadataDirective), keywordForm},
	{"x-amz-object-annotation-directive", field(KeyAnnotationDirective), keywordForm},
	{"x-amz-object-lock-event-hold", field(KeyLockEventHold), keywordForm},
	{"x-amz-object-lock-event-hold-duration-days", field(KeyLockEventHoldDays), numberForm},
	{"x-amz-object-lock-legal-hold", field(KeyLockLegalHold), keywordForm},
	{"x-amz-object-lock-mode", field(KeyLockMode), keywordForm},
	{"x-amz-object-lock-retain-until-date", field(KeyLockRetainUntil), textForm},
	{"x-amz-object-ownership", field(KeyObjectOwnership), keywordForm},
	{"x-amz-server-side-encryption", field(KeySSE), keywordForm},
	{"x-amz-server-side-encryption-aws-kms-key-id", field(KeySSEKMSKeyID), idForm},
	{"x-amz-server-side-encryption-customer-algorithm", field(KeySSECustomerAlgorithm), keywordForm},
	{"x-amz-storage-class", field(KeyStorageClass), keywordForm},
	{"x-amz-tagging", fieldTagging, textForm},
	{"x-amz-tagging-directive", fieldTaggingDirective, keywordForm},
	{"x-amz-website-redirect-location", field(KeyWebsiteRedirectLocation), textForm},
}

// headerFields finds the field of a header that is read, zero for any other.
var headerFields = func() (table [head.Fields]field) {
	for _, h := range headers {
		table[head.Of(h.name)] = h.field
	}
	table[0] = 0
	return table
}()

// fieldHeaders finds the header of a field, zero if it has none.
var fieldHeaders = func() (table [numFields]head.Field) {
	for _, h := range headers {
		table[h.field] = head.Of(h.name)
	}
	return table
}()

// headerField returns the field of a header, zero if it is not read. A name that is
// spelled with _ for - is found but not exact: servers behind CGI-like layers cannot
// tell the two apart.
func headerField(h head.Field) (f field, exact bool) {
	return headerFields[h&^head.Misspelt], h < head.Misspelt
}

// readable are the headers that are read.
var readable = func() (s head.Set) {
	for h, f := range headerFields {
		if f != 0 {
			s |= 1 << h
		}
	}
	return s
}()

// readHeaders notes which of the headers that are read are there.
func (r *Result) readHeaders(x *head.Index) error {
	r.head = x
	if x.OtherAmz {
		if err := r.readOthers(x); err != nil {
			return err
		}
	}
	if x.OtherAmz || x.Seen&restricted != 0 {
		if err := checkHeaderForms(x); err != nil {
			return err
		}
	}
	if (x.Repeated|x.Misspelt)&readable != 0 {
		return r.checkHeaders(x)
	}
	for rest := x.Seen & readable; rest != 0; rest &= rest - 1 {
		r.have |= 1 << headerFields[bits.TrailingZeros64(uint64(rest))]
	}
	if r.have&orders != 0 {
		r.dropEmpty()
	}
	return nil
}

// readOthers reads the headers that have no field.
func (r *Result) readOthers(x *head.Index) error {
	for i, f := range x.Fields {
		if f != 0 {
			continue
		}
		header := &x.Headers[i]
		if isAutoExtract(header.Name) {
			return errAutoExtract(header.Name)
		}
		r.noteExpectedOwner(header.Name, head.Trim(header.Value))
	}
	return nil
}

// orders are the fields that ask for something. Sent empty they ask for nothing, and S3
// servers take them as not sent. An empty copy source is refused.
var orders = func() (s fieldSet) {
	for _, h := range headers {
		if strings.HasPrefix(h.name, "x-amz-") {
			s |= 1 << h.field
		}
	}
	return s &^ fields(field(KeyCopySource), field(KeyContentSHA256))
}()

func (r *Result) dropEmpty() {
	for rest := r.have & orders; rest != 0; rest &= rest - 1 {
		if f := field(bits.TrailingZeros64(uint64(rest))); r.value(f) == "" {
			r.have &^= 1 << f
			r.empty |= 1 << f
		}
	}
}

// checkHeaders is readHeaders where a header is there twice or misspelt.
func (r *Result) checkHeaders(x *head.Index) error {
	for i, h := range x.Fields {
		f, exact := headerField(h)
		if f == 0 {
			continue
		}
		header := &x.Headers[i]
		if !exact {
			return iam.Errorf(InvalidArgument, "header %s is spelled with an underscore", header.Name)
		}
		if err := r.take(f, header.Name, head.Trim(header.Value)); err != nil {
			return err
		}
	}
	return nil
}

// take stores the value of a field. A field that comes twice with two values is
// refused, also if one is empty: one server would use the first and another the last.
func (r *Result) take(f field, name, value string) error {
	nothing := value == "" && orders>>f&1 != 0
	if r.has(f) && r.value(f) != value || r.empty>>f&1 != 0 && !nothing {
		return errTwice(name)
	}
	if nothing {
		r.empty |= 1 << f
		return nil
	}
	r.set(f, value)
	return nil
}

func errTwice(name string) error {
	return iam.Errorf(InvalidArgument, "%s is given more than once with different values", name)
}

func (r *Result) set(f field, value string) {
	r.have |= 1 << f
	r.kept |= 1 << f
	r.values[f] = value
}

// value returns the value of a field that is there.
func (r *Result) value(f field) string {
	if r.kept>>f&1 != 0 {
		return r.values[f]
	}
	return r.head.Value(fieldHeaders[f])
}

func (r *Result) has(f field) bool { return r.have>>f&1 != 0 }

// hasAny reports whether one of the fields is there.
func (r *Result) hasAny(s fieldSet) bool { return r.have&s != 0 }

// on reports whether a field that switches something is there and not "false".
// Only that one value switches it off, so that no server can read a value as
// true that was read as false here.
func (r *Result) on(f field) bool {
	return r.has(f) && r.value(f) != "" && !strings.EqualFold(r.value(f), "false")
}
