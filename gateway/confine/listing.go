package confine

import (
	"bytes"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/gateway/s3list"
)

// positions are the parameters that say where a listing starts.
var positions = []string{"continuation-token", "key-marker", "marker", "start-after"}

// checkListingNames rejects a prefix or start position that the server could resolve to another folder or to its own data.
func (r *Request) checkListingNames() error {
	if r.Key != "" {
		return nil
	}
	if !r.Dialect.ExactKeys && s3.ListsDotted(r.URI) {
		return r.Dialect.errAmbiguous()
	}
	for name, value := range r.Fields.Parameters() {
		if name != "prefix" && !slices.Contains(positions, name) {
			continue
		}
		folder := value[:strings.LastIndexByte(value, '/')+1] // the rest is the beginning of a name
		if r.Dialect.Product == compat.SeaweedFS && name == "prefix" {
			if err := r.Dialect.CheckKey(value + "x"); err != nil {
				return err
			}
		}
		if r.Dialect.Product.ReservedName(strings.TrimLeft(folder, "/")) != "" {
			return r.Dialect.CheckKey(folder)
		}
	}
	return nil
}

// MayLeavePrefix reports whether the server could respond to this request with keys outside the prefix that was authorized.
func (r *Request) MayLeavePrefix() bool {
	if !r.Dialect.Has(compat.ListsOutsidePrefix) || !r.Operation.Has(s3.ListsKeys) {
		return false
	}
	prefix := r.Fields.Parameter("prefix")
	for name, value := range r.Fields.Parameters() {
		if name == "delimiter" && value != "" && value != "/" && prefix != "" {
			return true
		}
		if value != "" && slices.Contains(positions, name) && !strings.HasPrefix(value, prefix) {
			return true
		}
	}
	return IsUncleanPath(prefix+"x") || strings.Contains(prefix, `\`)
}

// MoveListingInside changes the start positions in the query of a listing that may leave its prefix, and reports whether
// the server is one for which it does so. Another server's positions may be opaque.
func (r *Request) MoveListingInside(query url.Values) bool {
	if r.Dialect.Product != compat.SeaweedFS {
		return false
	}
	movePositionsInside(query, r.Fields.Parameter("prefix"))
	return true
}

// CheckListing verifies the document of a listing that may leave its prefix.
func (r *Request) CheckListing(document []byte) error {
	inside, err := listsOnlyPrefix(document, r.Fields.Parameter("prefix"))
	if err != nil {
		return NewQueryError("a listing that the gateway can verify", r.Operation, http.StatusOK)
	}
	if !inside {
		return errInvalid("The S3 server would list keys outside the prefix. Use the delimiter /, a prefix without empty segments, and a start position that begins with the prefix.")
	}
	return nil
}

// movePositionsInside replaces each start position that lacks the prefix by one with the same meaning in S3: before all keys
// with the prefix, or after them.
func movePositionsInside(query url.Values, prefix string) {
	for _, name := range positions {
		for i, value := range query[name] {
			switch {
			case strings.HasPrefix(value, prefix):
			case value < prefix:
				query[name][i] = ""
			default:
				query[name][i] = prefix + "\U0010FFFF"
			}
		}
		if query.Get(name) == "" {
			query.Del(name)
		}
	}
	if !query.Has("key-marker") {
		query.Del("version-id-marker")
		query.Del("upload-id-marker")
	}
}

// listsOnlyPrefix reports whether every key and common prefix in a listing begins with prefix. Keys may be URL-encoded.
func listsOnlyPrefix(document []byte, prefix string) (bool, error) {
	var listing struct {
		Entries []struct{ Key, Prefix *string } `xml:",any"`
	}
	if err := s3list.Decode(bytes.NewReader(document), &listing); err != nil {
		return false, err
	}
	for _, entry := range listing.Entries {
		for _, name := range []*string{entry.Key, entry.Prefix} {
			if name == nil || strings.HasPrefix(*name, prefix) {
				continue
			}
			if decoded, err := url.QueryUnescape(*name); err != nil || !strings.HasPrefix(decoded, prefix) {
				return false, nil
			}
		}
	}
	return true, nil
}
