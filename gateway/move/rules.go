package move

// This file compares the contents of lifecycle and CORS rules. An old copy of a bucket may have as many rules, with other values.

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"slices"
	"strings"
	"time"
)

// element is an XML element with any content.
type element struct {
	XMLName  xml.Name
	Text     string    `xml:",chardata"`
	Children []element `xml:",any"`
}

// normalize returns the values of elements without what servers write differently: IDs, order, empty elements, zero values, the
// format of dates, and the nesting of filters.
func normalize(elements []element) (values []string) {
	for _, e := range elements {
		name, inner := e.XMLName.Local, normalize(e.Children)
		if date, err := time.Parse(time.RFC3339, e.Text); name == "Date" && err == nil {
			e.Text = date.UTC().Format(time.RFC3339)
		}
		switch isText := name == "Prefix" || name == "Key" || name == "Value"; {
		case !isText && (e.Text == "0" || e.Text == "false"):
		case name == "Filter", name == "And":
			values = append(values, inner...)
		case len(inner) > 0:
			values = append(values, name+"("+strings.Join(inner, " ")+")")
		case name != "ID" && len(e.Children) == 0 && (isText && e.Text != "" || strings.TrimSpace(e.Text) != ""):
			values = append(values, fmt.Sprintf("%s=%q", name, e.Text))
		}
	}
	slices.Sort(values)
	return values
}

// normalizeDocument returns the values of a document that [setting.parse] has accepted.
func normalizeDocument(document []byte) []string {
	var root element
	_ = xml.Unmarshal(document, &root) // a setting that is off has no document
	return normalize(root.Children)
}

func hasSameRules(a, b []byte) bool { return slices.Equal(normalizeDocument(a), normalizeDocument(b)) }

// lifecycleRule has the elements of a rule that decide what it deletes.
type lifecycleRule struct {
	ID, Status     string
	Prefix, Filter []element
	Expiration     expiration
	Noncurrent     expiration `xml:"NoncurrentVersionExpiration"`
	DeleteMarker   expiration `xml:"DelMarkerExpiration"` // at MinIO, deletes all versions of a deleted object
}

type expiration struct {
	Days, NoncurrentDays int
	Date                 time.Time
	RetainedVersions     int  `xml:"NewerNoncurrentVersions"`
	AllVersions          bool `xml:"ExpiredObjectAllVersions"` // at MinIO
}

// covers reports whether e deletes everything that other deletes, and no later.
func (e expiration) covers(other expiration) bool {
	if other == (expiration{}) {
		return true
	}
	isComparable := e != (expiration{}) && e.Date.IsZero() == other.Date.IsZero() && (e.AllVersions || !other.AllVersions)
	isNoLater := e.Days <= other.Days && e.NoncurrentDays <= other.NoncurrentDays && !e.Date.After(other.Date)
	return isComparable && isNoLater && e.RetainedVersions <= other.RetainedVersions
}

// scope identifies the prefix, tags and sizes that the rule selects.
func (r *lifecycleRule) scope() string {
	return strings.Join(normalize(slices.Concat(r.Prefix, r.Filter)), " ")
}

func (r *lifecycleRule) isDisabled() bool { return r.Status == "Disabled" }

// isCoveredBy reports whether each expiration of the rule is covered by one of the others.
func (r *lifecycleRule) isCoveredBy(others []lifecycleRule) bool {
	var current, noncurrent, deleted bool
	for _, o := range append(others, lifecycleRule{}) { // the empty rule covers what is not set
		current = current || o.Expiration.covers(r.Expiration)
		noncurrent = noncurrent || o.Noncurrent.covers(r.Noncurrent)
		deleted = deleted || o.DeleteMarker.covers(r.DeleteMarker)
	}
	return current && noncurrent && deleted
}

func parseLifecycle(document []byte) ([]lifecycleRule, error) {
	var c struct{ Rule []lifecycleRule }
	if len(document) == 0 {
		return nil, nil
	}
	err := xml.Unmarshal(document, &c)
	return c.Rule, err
}

// listOtherExpirations names the rules of the target that can delete what the source's rules retain.
func listOtherExpirations(source, target []byte) (names []string, err error) {
	actual, err := parseLifecycle(target)
	if err != nil || len(actual) == 0 {
		return nil, err
	}
	wanted, err := parseLifecycle(source)
	if err != nil {
		return nil, err
	}
	byScope := map[string][]lifecycleRule{}
	for _, r := range wanted {
		if !r.isDisabled() {
			byScope[r.scope()] = append(byScope[r.scope()], r)
		}
	}
	for n, r := range actual {
		if !r.isDisabled() && !r.isCoveredBy(byScope[r.scope()]) {
			names = append(names, fmt.Sprintf("%.255q", cmp.Or(r.ID, fmt.Sprint("#", n+1))))
		}
	}
	return names, nil
}

// maxNamedRules limits the rules that a difference names. A bucket can have 1,000.
const maxNamedRules = 10

func describeRules(names []string) string {
	if len(names) == 1 {
		return "the lifecycle rule " + names[0]
	}
	if more := len(names) - maxNamedRules; more > 0 {
		names = append(names[:maxNamedRules:maxNamedRules], fmt.Sprint("and ", more, " more"))
	}
	return "the lifecycle rules " + strings.Join(names, ", ")
}
