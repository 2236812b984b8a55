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

// checkKey rejects keys that name no file below the bucket, and keys in the directory with drafts and unfinished uploads.
// Listings omit that directory, and it holds the parts of other keys.
func checkKey(key string) error {
	if !filepath.IsLocal("./"+key) || path.Clean("/"+key) == "/" {
		return s3err.APIError{Code: "InvalidArgument", HTTPStatusCode: http.StatusBadRequest, Description: "The key must be the path of a file in the bucket."}
	}
	if !strings.HasPrefix(path.Clean("/"+key)+"/", "/"+posix.MetaTmpDir+"/") {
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
