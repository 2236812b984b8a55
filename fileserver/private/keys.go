package private

import (
	"path"
	"path/filepath"
	"strings"

	"github.com/oklog/ulid/v2"

	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/fault"
)

// checkKey rejects a key that is another spelling of a path, because its versions and locks would be separate. It also
// rejects keys in the directory with drafts and unfinished uploads. Listings omit it, and it holds the parts of other keys.
func checkKey(key string) error {
	name := strings.TrimSuffix(key, "/")
	if !filepath.IsLocal(name) || name != path.Clean(name) || name == "." || strings.ContainsRune(name, 0) {
		return fault.InvalidKey("The key must be a file path without the segments '.' and '..', and without empty segments.")
	}
	if strings.Contains(name, reservedByte) {
		return fault.InvalidKey("The key must be UTF-8.")
	}
	if !strings.HasPrefix(name+"/", workDir+"/") {
		return nil
	}
	return fault.InvalidKey("The prefix " + workDir + "/ is reserved for unfinished uploads. Choose another key.")
}

// checkVersionID rejects an ID that this server cannot have issued, because IDs are file names.
func checkVersionID(id string) error {
	if id == "" || id == call.NullVersion {
		return nil
	}
	if _, err := ulid.ParseStrict(id); err != nil {
		return fault.InvalidVersionID(id)
	}
	return nil
}
