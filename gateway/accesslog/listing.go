package accesslog

import (
	"bytes"
	"encoding/json"
	"net/url"
	"strings"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/s3"
)

// describeListing sets the parameters that select the keys of a listing.
func describeListing(e *v1.AccessEvent, query string) {
	values, _ := url.ParseQuery(strings.ReplaceAll(query, ";", "%3B")) // package url skips a parameter with a semicolon
	e.Prefix = new(clip(values.Get("prefix"), maxKey))
	e.Delimiter = clip(values.Get("delimiter"), maxWord)
}

// matchListing reports whether a line is a listing that can show keys with a prefix. isUnknown is set instead for a listing that an
// older release has logged.
func matchListing(line []byte, prefix string) (ok, isUnknown bool) {
	if len(findValue(line, keyField)) > 0 {
		return false, false
	}
	if !bytes.Contains(line, []byte(prefixField)) {
		operation, _ := s3.ParseOperation(string(findValue(line, operationField)))
		return false, operation.Has(s3.ListsKeys)
	}
	var listing struct{ Prefix, Delimiter string }
	if json.Unmarshal(line, &listing) != nil {
		return false, true
	}
	rest, isAbove := strings.CutPrefix(prefix, listing.Prefix)
	isRolledUp := listing.Delimiter != "" && strings.Contains(rest, listing.Delimiter)
	return strings.HasPrefix(listing.Prefix, prefix) || isAbove && !isRolledUp, false
}
