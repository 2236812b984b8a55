package s3

import (
	"strconv"
	"strings"

	"github.com/doorward/doorward/authz/head"
)

// Style is how a request names its bucket.
type Style uint8

// PathStyle has the bucket in the first path segment, VirtualHostStyle in front
// of an endpoint name in Host.
const (
	PathStyle Style = iota + 1
	VirtualHostStyle
)

// Evaluation says how the needs of a request make one decision or several.
type Evaluation uint8

const (
	// All: the request is allowed if every need is.
	All Evaluation = iota + 1
	// Each: needs of one Group make a decision of their own (DeleteObjects: one
	// for each key); one denial does not fail the others.
	Each
)

// Proviso is a fact that a need depends on and that is not known. If the need
// would be denied, the decision is open: ask for the fact, or refuse.
type Proviso uint8

const (
	// Certain: the need counts in any case.
	Certain Proviso = iota
	// IfSourceTagged: it counts if the copied object has tags (Request.Stored).
	IfSourceTagged
	// IfBodyTagged: it counts if the body of CreateBucket, which was not given,
	// has tags.
	IfBodyTagged
)

// Place is a bucket, or an object in one.
type Place struct {
	// Resource is its ARN with the decoded key, or "*" for the service. It is literal
	// text: a * in it is a character of the key.
	Resource string
	// Bucket and Key are the parts of Resource: Bucket is empty for the service, Key
	// for a bucket.
	Bucket, Key string
	// VersionID is the version of Key that is meant, empty for the current one.
	VersionID string
}

// Need is one action that has to be allowed on one resource.
type Need struct {
	Action Action
	// If is the fact that the need depends on, if any.
	If Proviso
	// reading is which of the ways the need is about in which servers read the request: the
	// source of a copy, else zero, or one without the parameters that are doubtful.
	reading uint8
	// Group numbers the decisions of an Each evaluation from 0; needs of one group
	// are next to each other. It is 0 throughout in an All evaluation.
	Group int
	// Place is what the action is on.
	*Place
	// Unknown are the condition keys of the action whose value is in a body that
	// was not given or is known to the S3 server only. They are not missing: a
	// decision that depends on one is open.
	Unknown KeySet
}

// Body is a kind of request body that the needs depend on.
type Body uint8

// The bodies, named by the document that they are.
const (
	NoBody Body = iota
	DeleteBody
	FormBody
	CreateBucketBody
	TaggingBody
	RetentionBody
	LegalHoldBody
	InventoryBody
)

var bodyNames = [...]string{
	NoBody: "", DeleteBody: "Delete", FormBody: "multipart/form-data", CreateBucketBody: "CreateBucketConfiguration",
	TaggingBody: "Tagging", RetentionBody: "Retention", LegalHoldBody: "LegalHold", InventoryBody: "InventoryConfiguration",
}

// String returns the root element of the document, or the media type of the form.
func (b Body) String() string { return bodyNames[b] }

// Result is what a request is and what it has to be allowed. It is made to be
// used again and again, by one goroutine at a time. Strings in it stay good;
// slices and Needs only until the next Map, and the Request is asked until then.
type Result struct {
	Operation Operation
	Style     Style
	// Place is what the request names; for PostObject the key is that of the form.
	Place
	Evaluation Evaluation
	// Needs must not be read as an allow when it is empty: then the body that
	// Missing names has not been given, or the operation is a preflight.
	Needs []Need
	// Missing is the body that was not given and without which the needs
	// (DeleteBody, FormBody) or some condition keys (see Need.Unknown) are not known.
	Missing Body
	// ExpectedOwners and ExpectedSourceOwners are the values of [ExpectedOwner] and [ExpectedSourceOwner], in headers and in the query.
	ExpectedOwners, ExpectedSourceOwners []string

	request *Request    // that was mapped
	head    *head.Index // of the request
	index   head.Index  // where the caller has none
	text    text
	sub     param
	reads   bool   // the method is GET or HEAD
	params  uint64 // the parameters seen, one bit each
	open    KeySet
	have    fieldSet // the fields that are there
	empty   fieldSet // those that ask for nothing
	// doubtful are the keys whose value has a raw semicolon: AWS reads it as it is, and
	// servers written in Go drop the parameter. With Request.Unchanged, header fields in
	// the query are doubtful too.
	doubtful KeySet
	kept     fieldSet          // of these, those in values; the others are in head
	values   [numFields]string // that do not stand in a header
	tags     []Tag
	names    []string // of tags
	listed   []string // of InventoryAccessibleOptionalFields
	deletes  []deletion
	isQuiet  bool     // of deletes
	sources  []source // of a copy
	reading  uint8    // of sources, the one that needs are added for
}

// reset empties r but for the memory that it uses again.
func (r *Result) reset() {
	r.Operation, r.Style, r.Evaluation, r.Missing = 0, 0, 0, NoBody
	r.Place = Place{}
	r.Needs = r.Needs[:0]
	r.ExpectedOwners, r.ExpectedSourceOwners = nil, nil
	r.sub, r.params, r.open, r.have, r.empty, r.kept = plain, 0, 0, 0, 0, 0
	r.tags, r.names, r.listed, r.deletes = r.tags[:0], r.names[:0], r.listed[:0], r.deletes[:0]
	r.sources, r.reading, r.doubtful = r.sources[:0], 0, 0
}

// Source returns what a copy reads, and nil if the request is no copy. Where servers read
// x-amz-copy-source in two ways, both objects are in Needs and this is one of them; see
// [Request.SourceRewritten].
func (r *Result) Source() *Place {
	if len(r.sources) == 0 {
		return nil
	}
	return &r.sources[0].Place
}

// Presence says what is known of a condition key.
type Presence uint8

const (
	// Absent: the request gives the key no value, or the action does not take it.
	Absent Presence = iota
	// Single: Text is the one value, which may be empty.
	Single
	// Many: List are the values of a multivalued key, at least one.
	Many
	// Spellings: List are spellings of the one value Text. An operator holds if it
	// holds for one of them, its negation if it holds for none.
	Spellings
	// Open: the value is not known, see Need.Unknown.
	Open
)

// Value is the value of a condition key.
type Value struct {
	Presence Presence
	Text     string
	List     []string
}

// Keys returns the condition keys that have a value for the need, families
// included if one of their tags has one. Open keys are not in it.
func (r *Result) Keys(n *Need) KeySet {
	set := KeySet(r.have)&(1<<numKeys-1) | r.request.connection()
	if r.hasAny(matchFields) {
		set &^= r.unbinding()
	}
	if operations[r.Operation].creation != "" {
		set |= keys(KeyObjectCreation)
	}
	if n.VersionID != "" {
		set |= keys(KeyVersionID)
	}
	if r.etag(n) != "" {
		set |= keys(KeyIfMatch)
	}
	if tags, _ := r.request.stored(n.Place); len(tags) > 0 {
		set |= keys(KeyExistingObjectTag)
	}
	if n.reading != 0 {
		set &^= r.doubtful
	}
	return set & n.Action.Keys() &^ n.Unknown
}

// Lookup returns the value of key k for the need. For a family, tag is the name
// of the tag: object tags are told apart by case, aws:RequestTag is not, as AWS
// does.
func (r *Result) Lookup(n *Need, k Key, tag string) Value {
	switch {
	case n.Unknown.Has(k):
		return Value{Presence: Open}
	case !r.Keys(n).Has(k):
		return Value{}
	}
	switch k {
	case KeyVersionID:
		return single(n.VersionID)
	case KeyIfMatch:
		if etag := r.etag(n); etag != "" {
			return single(etag)
		}
	case KeySecureTransport:
		return single(strconv.FormatBool(r.request.Secure))
	case KeyTLSVersion:
		return single(r.request.TLSVersion)
	case KeySourceIP:
		return single(r.request.RemoteAddr.String())
	case KeyAuthType:
		return single(r.request.Signature.AuthType)
	case KeySignatureVersion:
		return single(r.request.Signature.Version)
	case KeySignatureAge:
		return single(strconv.FormatInt(r.request.Signature.Age, 10))
	case KeyContentSHA256:
		if signed := r.request.Signature.Payload; signed != "" {
			return single(signed)
		}
	case KeyObjectCreation:
		return single(operations[r.Operation].creation)
	case KeyExistingObjectTag, KeyRequestObjectTag, KeyRequestTag:
		return tagValue(r.Tags(n, k), tag, k == KeyRequestTag)
	case KeyRequestObjectTagKeys, KeyTagKeys:
		return Value{Presence: Many, List: r.names}
	case KeyInventoryFields:
		return Value{Presence: Many, List: r.listed}
	case KeyCopySource:
		spellings := r.sources[n.reading].spellings[:]
		return Value{Presence: Spellings, Text: spellings[0], List: spellings}
	}
	return single(r.value(field(k)))
}

// Tags returns all tags of a family for the need: KeyExistingObjectTag,
// KeyRequestObjectTag or KeyRequestTag.
func (r *Result) Tags(n *Need, family Key) []Tag {
	switch {
	case !r.Keys(n).Has(family):
		return nil
	case family == KeyExistingObjectTag:
		tags, _ := r.request.stored(n.Place)
		return tags
	case family == KeyRequestObjectTag, family == KeyRequestTag:
		return r.tags
	}
	return nil
}

// etag returns what the list of a multi-object delete says of the need's object.
func (r *Result) etag(n *Need) string {
	if r.Evaluation != Each {
		return ""
	}
	return r.deletes[n.Group].etag
}

func single(s string) Value { return Value{Presence: Single, Text: s} }

func tagValue(tags []Tag, name string, foldCase bool) Value {
	for _, t := range tags {
		if t.Name == name || foldCase && strings.EqualFold(t.Name, name) {
			return single(t.Value)
		}
	}
	return Value{}
}
