package private

import (
	"net/http"
	"path"
	"path/filepath"
	"strings"

	"github.com/oklog/ulid/v2"
	"github.com/versity/versitygw/backend/posix"
	"github.com/versity/versitygw/s3err"
)

// checkKey rejects a key that is another spelling of a path, because its versions and locks would be separate. It also
// rejects keys in the directory with drafts and unfinished uploads. Listings omit it, and it holds the parts of other keys.
func checkKey(key string) error {
	name := strings.TrimSuffix(key, "/")
	if !filepath.IsLocal(name) || name != path.Clean(name) || name == "." || strings.ContainsRune(name, 0) {
		return s3err.APIError{Code: "InvalidArgument", HTTPStatusCode: http.StatusBadRequest,
			Description: "The key must be a file path without the segments '.' and '..', and without empty segments."}
	}
	if strings.Contains(name, reservedByte) {
		return s3err.APIError{Code: "InvalidArgument", HTTPStatusCode: http.StatusBadRequest, Description: "The key must be UTF-8."}
	}
	if !strings.HasPrefix(name+"/", posix.MetaTmpDir+"/") {
		return nil
	}
	return s3err.APIError{Code: "InvalidArgument", HTTPStatusCode: http.StatusBadRequest,
		Description: "The prefix " + posix.MetaTmpDir + "/ is reserved for unfinished uploads. Choose another key."}
}

// checkVersionID rejects an ID that this server cannot have issued, because IDs are file names.
func checkVersionID(id string) error {
	if id == "" || id == nullVersion {
		return nil
	}
	if _, err := ulid.ParseStrict(id); err != nil {
		return s3err.GetInvalidArgumentErr(s3err.InvalidArgVersionId, id)
	}
	return nil
}
