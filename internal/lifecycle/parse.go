package lifecycle

import (
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

const (
	// MaxBytes limits the stored document of a bucket.
	MaxBytes = 64 << 10
	// MaxRequestBytes leaves room for the generated IDs, which a client can send back.
	MaxRequestBytes = 2 * MaxBytes
)

// S3's limits.
const (
	maxRules         = 1000
	maxIDLength      = 255
	maxPrefixBytes   = 1024
	maxNewerVersions = 100
)

const malformedXML iam.Code = "MalformedXML"

// supported has the children of each element that has any.
var supported = map[string][]string{
	"LifecycleConfiguration":         {"Rule"},
	"Rule":                           {"ID", "Status", "Prefix", "Filter", "Expiration", "NoncurrentVersionExpiration", "AbortIncompleteMultipartUpload"},
	"Filter":                         {"Prefix"},
	"Expiration":                     {"Days", "ExpiredObjectDeleteMarker"},
	"NoncurrentVersionExpiration":    {"NoncurrentDays", "NewerNoncurrentVersions"},
	"AbortIncompleteMultipartUpload": {"DaysAfterInitiation"},
}

var errTooLarge = reject("MaxMessageLengthExceeded", "The lifecycle rules of a bucket can have at most %d bytes.", MaxBytes)

// Parse returns the rules of a new LifecycleConfiguration. Each error is a [*sigv4.Error] for the client; see also [IsUnsupported].
func Parse(document []byte) (Rules, error) {
	c, _, err := accept(document)
	return c.convert(), err
}

// Accept is [Parse], but returns the document to store.
func Accept(document []byte) ([]byte, error) {
	_, stored, err := accept(document)
	return stored, err
}

func accept(document []byte) (_ configurationXML, stored []byte, _ error) {
	if len(document) > MaxRequestBytes {
		return nil, nil, errTooLarge
	}
	if err := s3.CheckWholeXML(document); err != nil {
		return nil, nil, reject(malformedXML, "The document is not one well-formed LifecycleConfiguration in UTF-8.")
	}
	c, err := decode(document)
	if err != nil {
		return nil, nil, err
	}
	stripped := c.withoutGeneratedIDs()
	stored = stripped.encode("")
	switch isWithin := len(document) <= MaxBytes; {
	case len(stored) <= MaxBytes && (isWithin || !slices.Equal(stripped, c)):
		return c, stored, nil
	case isWithin: // escaping has made it longer
		return c, document, nil
	}
	return nil, nil, errTooLarge
}

// ParseStored returns the rules of a document that a server has accepted, each with an ID. It ignores what is outside the root.
func ParseStored(document []byte) (Rules, error) {
	c, err := decode(document)
	return c.withIDs().convert(), err
}

// Rewrite returns the rules of [ParseStored] as a document for a client.
func Rewrite(stored []byte) ([]byte, error) {
	c, err := decode(stored)
	if err != nil {
		return nil, err
	}
	return append([]byte(xml.Header), c.withIDs().encode("http://s3.amazonaws.com/doc/2006-03-01/")...), nil
}

func decode(document []byte) (configurationXML, error) {
	var root element
	if err := xml.Unmarshal(document, &root); err != nil || root.XMLName.Local != "LifecycleConfiguration" {
		return nil, reject(malformedXML, "The document is not a well-formed LifecycleConfiguration in UTF-8.")
	}
	if err := root.check(); err != nil {
		return nil, err
	}
	var parsed struct{ Rule []ruleXML }
	if err := xml.Unmarshal(document, &parsed); err != nil {
		return nil, reject(malformedXML, "The lifecycle rules have an invalid value: %.200s.", err)
	}
	if n := len(parsed.Rule); n == 0 || n > maxRules {
		return nil, reject(malformedXML, "The document has %d lifecycle rules, but a bucket can have 1 to %d.", n, maxRules)
	}
	for i, r := range parsed.Rule {
		if err := r.validate(); err != nil {
			return nil, err
		}
		if r.ID != "" && slices.ContainsFunc(parsed.Rule[:i], func(other ruleXML) bool { return other.ID == r.ID }) {
			return nil, reject(sigv4.InvalidArgument, "Rule ID must be unique, but several rules have the ID %q.", r.ID)
		}
	}
	return parsed.Rule, nil
}

// IsUnsupported reports whether [Parse] has found an element that the file server does not apply. That error has the status 501.
func IsUnsupported(err error) bool {
	e, ok := errors.AsType[*sigv4.Error](err)
	return ok && e.Code == sigv4.NotImplemented
}

func reject(code iam.Code, format string, values ...any) error {
	return &sigv4.Error{Code: code, Status: http.StatusBadRequest, Message: fmt.Sprintf(format, values...)}
}

func newUnsupportedError(feature string) error {
	return &sigv4.Error{Code: sigv4.NotImplemented, Status: http.StatusNotImplemented, Message: fmt.Sprintf(
		"The S3 server does not support %s. Its lifecycle rules select by prefix, and delete after a number of days.", feature)}
}

// element is an XML element with any content.
type element struct {
	XMLName  xml.Name
	Text     string    `xml:",chardata"`
	Children []element `xml:",any"`
}

// check rejects everything that decoding into a struct would drop, because a rule without it could delete more.
func (e *element) check() error {
	name := e.XMLName.Local
	if supported[name] != nil && strings.TrimSpace(e.Text) != "" {
		return reject(malformedXML, "%s can contain only elements, but has text.", name)
	}
	seen := map[string]bool{}
	for _, child := range e.Children {
		inner := child.XMLName.Local
		if !slices.Contains(supported[name], inner) {
			return newUnsupportedError(fmt.Sprintf("%.64s in %s", inner, name))
		}
		if seen[inner] && inner != "Rule" {
			return reject(malformedXML, "%s has more than one %s.", name, inner)
		}
		seen[inner] = true
		if err := child.check(); err != nil {
			return err
		}
	}
	return nil
}

// ruleXML is a rule as its document has it. A missing element is nil.
type ruleXML struct {
	ID         string `xml:",omitempty"`
	Status     string
	Prefix     *string
	Filter     *struct{ Prefix *string }
	Expiration *struct {
		Days                      *int32
		ExpiredObjectDeleteMarker *bool
	}
	Noncurrent *struct{ NoncurrentDays, NewerNoncurrentVersions *int32 } `xml:"NoncurrentVersionExpiration"`
	Abort      *struct{ DaysAfterInitiation int32 }                      `xml:"AbortIncompleteMultipartUpload"`
}

func (r *ruleXML) validate() error {
	const notPositive = "'%s' for the %s action must be a positive integer."
	rule := r.convert()
	switch {
	case r.Status != "Enabled" && r.Status != "Disabled":
		return reject(malformedXML, "The Status of a lifecycle rule must be Enabled or Disabled.")
	case r.Prefix != nil && r.Filter != nil:
		return reject(malformedXML, "A lifecycle rule can have a Prefix or a Filter, but not both.")
	case utf8.RuneCountInString(r.ID) > maxIDLength:
		return reject(sigv4.InvalidArgument, "The ID of a lifecycle rule can have at most %d characters.", maxIDLength)
	case len(rule.Prefix) > maxPrefixBytes:
		return reject(sigv4.InvalidRequest, "The prefix of a lifecycle rule can have at most %d bytes.", maxPrefixBytes)
	case r.Expiration == nil && r.Noncurrent == nil && r.Abort == nil:
		return reject(sigv4.InvalidRequest, "At least one action needs to be specified in a rule.")
	case r.Expiration != nil && r.Expiration.Days != nil && rule.Days <= 0:
		return reject(sigv4.InvalidArgument, notPositive, "Days", "Expiration")
	case r.Expiration != nil && r.Expiration.Days == nil && r.Expiration.ExpiredObjectDeleteMarker == nil, rule.Days > 0 && rule.ExpiredObjectDeleteMarker:
		return reject(malformedXML, "An Expiration needs either Days or ExpiredObjectDeleteMarker.")
	case rule.NewerNoncurrentVersions > 0 && r.Noncurrent.NoncurrentDays == nil:
		return newUnsupportedError("NewerNoncurrentVersions without NoncurrentDays")
	case r.Noncurrent != nil && rule.NoncurrentDays <= 0:
		return reject(sigv4.InvalidArgument, notPositive, "NoncurrentDays", "NoncurrentVersionExpiration")
	case rule.NewerNoncurrentVersions < 0 || rule.NewerNoncurrentVersions > maxNewerVersions:
		return reject(sigv4.InvalidArgument, "'NewerNoncurrentVersions' must be between 1 and %d.", maxNewerVersions)
	case r.Abort != nil && rule.UploadDays <= 0:
		return reject(sigv4.InvalidArgument, notPositive, "DaysAfterInitiation", "AbortIncompleteMultipartUpload")
	}
	return nil
}

func (r *ruleXML) convert() Rule {
	return Rule{
		ID:                        r.ID,
		Enabled:                   r.Status == "Enabled",
		Prefix:                    cmp.Or(orZero(r.Prefix), orZero(orZero(r.Filter).Prefix)),
		Days:                      int(orZero(orZero(r.Expiration).Days)),
		ExpiredObjectDeleteMarker: orZero(orZero(r.Expiration).ExpiredObjectDeleteMarker),
		NoncurrentDays:            int(orZero(orZero(r.Noncurrent).NoncurrentDays)),
		NewerNoncurrentVersions:   int(orZero(orZero(r.Noncurrent).NewerNoncurrentVersions)),
		UploadDays:                int(orZero(r.Abort).DaysAfterInitiation),
	}
}

func orZero[T any](p *T) T { return *cmp.Or(p, new(T)) }
