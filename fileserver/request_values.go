package fileserver

import (
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/fileserver/internal/condition"
	"github.com/doorward/doorward/fileserver/internal/fault"
	"github.com/doorward/doorward/fileserver/internal/multipart"
)

// maxPage is S3's limit for the entries of a response.
const maxPage = 1000

// checkIDs rejects an ID that this server cannot have issued: a UUID, a ULID or "null". IDs become file names.
func (x *exchange) checkIDs() error {
	isForeign := func(c rune) bool {
		return c != '-' && (c < '0' || c > '9') && (c < 'a' || c > 'z') && (c < 'A' || c > 'Z')
	}
	for _, name := range [...]string{"uploadId", "versionId", "upload-id-marker", "version-id-marker"} {
		if id := x.query.Get(name); strings.ContainsFunc(id, isForeign) {
			return fault.InvalidArgument(name, id, "an ID as this server returned it")
		}
	}
	return nil
}

// parseCount returns absent for an empty text.
func parseCount(name, text string, absent int) (int, error) {
	if text == "" {
		return absent, nil
	}
	n, err := strconv.ParseUint(text, 10, 31)
	if err != nil {
		return 0, fault.InvalidArgument(name, text, "an integer from 0 to "+strconv.Itoa(math.MaxInt32))
	}
	return int(n), nil
}

// parseLimit returns the maximum number of entries in a response.
func parseLimit(name, text string) (int, error) {
	limit, err := parseCount(name, text, maxPage)
	return min(limit, maxPage), err
}

// readPartNumber returns zero if the request has none.
func (x *exchange) readPartNumber() (int32, error) {
	if !x.query.Has("partNumber") {
		return 0, nil
	}
	text := x.query.Get("partNumber")
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 || n > multipart.MaxParts {
		return 0, fault.InvalidArgument("partNumber", text, "an integer from 1 to "+strconv.Itoa(multipart.MaxParts))
	}
	return int32(n), nil
}

// readSize returns nil if the request lacks the header.
func (x *exchange) readSize(name string) (*int64, error) {
	text := x.get(name)
	if text == "" {
		return nil, nil
	}
	size, err := strconv.ParseInt(text, 10, 64)
	if err != nil || size < 0 {
		return nil, fault.InvalidArgument(name, text, "a number of bytes")
	}
	return &size, nil
}

// readChoice returns the value of a header, which is empty or one of the choices.
func (x *exchange) readChoice(name string, choices ...string) (string, error) {
	value := x.get(name)
	if value != "" && !slices.Contains(choices, value) {
		return "", fault.InvalidArgument(strings.ToLower(name), value, strings.Join(choices, " or "))
	}
	return value, nil
}

// parseDate accepts the dates of HTTP and of RFC 3339, and returns the zero time for any other text.
func parseDate(text string) time.Time {
	if text == "" {
		return time.Time{}
	}
	if date, err := http.ParseTime(text); err == nil {
		return date
	}
	date, _ := time.Parse(time.RFC3339, text)
	return date
}

// readExactDate returns the date that a deletion requires. It must not be ignored, unlike an invalid date of a download.
func (x *exchange) readExactDate(name string) (time.Time, error) {
	text := x.get(name)
	date := parseDate(text)
	if text != "" && date.IsZero() {
		return date, fault.InvalidArgument(strings.ToLower(name), text, "a date such as "+http.TimeFormat)
	}
	return date, nil
}

// getList returns all values of a header as one list.
func (x *exchange) getList(name string) string { return strings.Join(x.in.Header[name], ",") }

// readConditions returns those of a download, or with the prefix X-Amz-Copy-Source- those of a source.
func (x *exchange) readConditions(prefix string) condition.Read {
	c := condition.Read{
		IfMatch: x.getList(prefix + "If-Match"), IfNoneMatch: x.getList(prefix + "If-None-Match"),
		IfModifiedSince: parseDate(x.get(prefix + "If-Modified-Since")), IfUnmodifiedSince: parseDate(x.get(prefix + "If-Unmodified-Since")),
	}
	if !c.IfModifiedSince.IsZero() && c.IfModifiedSince.After(time.Now()) { // no response can have had that date
		c.IfModifiedSince = time.Time{}
	}
	return c
}

// readWriteConditions rejects what S3 does not implement either.
func (x *exchange) readWriteConditions() (condition.Write, error) {
	c := condition.Write{IfMatch: x.getList("If-Match"), IfMissing: x.get("If-None-Match") != ""}
	if c.IfMissing && (c.IfMatch != "" || x.getList("If-None-Match") != "*") {
		return c, fault.New(sigv4.NotImplemented, http.StatusNotImplemented, "A write accepts If-None-Match only with the value *, and without If-Match.", "Header", "If-None-Match")
	}
	return c, nil
}
