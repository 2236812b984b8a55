package call

import (
	"encoding/base64"
	"encoding/binary"
	"hash/crc32"
	"iter"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/iam"
)

// DefaultItems is the page size if the client specifies none.
const DefaultItems = 100

// Paged reads one page of a sequence that can start after a name. A marker holds the name of the last record of the previous page, so
// that records added or deleted between requests do not shift the pages. from returns nil for an invalid name.
func Paged[R any](c *Call, from func(after string) iter.Seq[R], name func(R) string, keep func(R) bool) ([]R, form.Page, error) {
	return PageWithin(c, from, name, keep, math.MaxInt)
}

// maxScanned is the maximum number of records that one page of a search reads. A page that reaches it has the records found so far,
// possibly none, and a marker.
const maxScanned = 10_000

// Searched is Paged for searches. The caller must be allowed to see the name of every record in the sequence, matching or not, because
// any name can become the marker.
func Searched[R any](c *Call, from func(after string) iter.Seq[R], name func(R) string, keep func(R) bool) ([]R, form.Page, error) {
	return PageWithin(c, from, name, keep, maxScanned)
}

// PageWithin is Paged, but ends the page after it has read most records.
func PageWithin[R any](c *Call, from func(after string) iter.Seq[R], name func(R) string, keep func(R) bool, most int) ([]R, form.Page, error) {
	return readPage(c, from, name, keep, DefaultItems, most)
}

// PagedOnRequest is Paged for a list that is returned whole unless the client sets MaxItems.
func PagedOnRequest[R any](c *Call, from func(after string) iter.Seq[R], name func(R) string, keep func(R) bool) ([]R, form.Page, error) {
	return readPage(c, from, name, keep, math.MaxInt, math.MaxInt)
}

// readPage reads a page of limit records, unless the client sets another size. If the client requests only a count, the page has no
// records and no size.
func readPage[R any](c *Call, from func(after string) iter.Seq[R], name func(R) string, keep func(R) bool, limit, most int) ([]R, form.Page, error) {
	if text := c.Form["MaxItems"]; text != "" {
		limit, _ = strconv.Atoi(text)
	}
	after, valid := markedName(c.Form["Marker"])
	all := from(after)
	if !valid || all == nil {
		return nil, form.Page{}, iam.Errorf(iam.ValidationError, "Invalid Marker. Send the Marker of the previous response, unchanged.")
	}
	var records []R
	var last R
	var end form.Page
	var count *int
	if c.Form["count"] == "true" {
		count = new(int)
	}
	read := 0
	for r := range all {
		if c.Abandoned() != nil {
			break
		}
		if read == most {
			end = pageAfter(name(last))
			break
		}
		read, last = read+1, r
		switch {
		case !keep(r):
		case count != nil:
			*count++
		case len(records) == limit:
			return records, pageAfter(name(records[limit-1])), nil
		default:
			records = append(records, r)
		}
	}
	if err := c.Abandoned(); err != nil {
		return nil, form.Page{}, err
	}
	end.Count = count
	return records, end, nil
}

func pageAfter(name string) form.Page {
	sum := binary.BigEndian.AppendUint32(nil, crc32.ChecksumIEEE([]byte(name)))
	return form.Page{IsTruncated: true, Marker: base64.RawURLEncoding.EncodeToString(append(sum, name...))}
}

// markedName returns the name in a marker. A checksum distinguishes markers from other text.
func markedName(marker string) (name string, valid bool) {
	if marker == "" {
		return "", true
	}
	b, err := base64.RawURLEncoding.DecodeString(marker)
	if err != nil || len(b) < 4 {
		return "", false
	}
	return string(b[4:]), binary.BigEndian.Uint32(b) == crc32.ChecksumIEEE(b[4:])
}

// PagedSlice is Paged for a slice of records, sorted by name.
func PagedSlice[R any](c *Call, records []R, name func(R) string, keep func(R) bool) ([]R, form.Page, error) {
	sorted := slices.Clone(records)
	slices.SortFunc(sorted, func(a, b R) int { return strings.Compare(name(a), name(b)) })
	from := func(after string) iter.Seq[R] {
		return func(yield func(R) bool) {
			for _, r := range sorted {
				if name(r) > after || after == "" {
					if !yield(r) {
						return
					}
				}
			}
		}
	}
	return Paged(c, from, name, keep)
}

// Every is the filter that accepts all records.
func Every[R any](R) bool { return true }

// Matches reports whether one of a record's names contains the search parameter, ignoring case.
func (c *Request) Matches(names ...string) bool {
	text := iam.Fold(c.Form["search"])
	return text == "" || slices.ContainsFunc(names, func(name string) bool { return strings.Contains(iam.Fold(name), text) })
}

// Under returns a filter for the paths that start with the PathPrefix parameter.
func (c *Request) Under() func(path string) bool {
	prefix := c.Form["PathPrefix"]
	return func(path string) bool { return strings.HasPrefix(path, prefix) }
}
