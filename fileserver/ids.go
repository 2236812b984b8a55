package fileserver

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/gofiber/fiber/v3"
	"github.com/versity/versitygw/s3err"
)

// idParameters are the query parameters with an upload ID or a version ID.
var idParameters = map[string]bool{"uploadId": true, "versionId": true, "upload-id-marker": true, "version-id-marker": true}

// checkID rejects an ID that this server cannot have issued: a UUID, a ULID or "null". versitygw appends IDs to file paths
// without a sufficient check. The gateway checks IDs too.
func checkID(name, id string) error {
	isForeign := func(c rune) bool {
		return c != '-' && (c < '0' || c > '9') && (c < 'a' || c > 'z') && (c < 'A' || c > 'Z')
	}
	if !strings.ContainsFunc(id, isForeign) {
		return nil
	}
	return s3err.APIError{Code: "InvalidArgument", HTTPStatusCode: http.StatusBadRequest,
		Description: fmt.Sprintf("%s is invalid: it must be an ID as this server returned it.", name)}
}

// checkQueryIDs applies [checkID] to the query of every operation.
func checkQueryIDs(c fiber.Ctx) error {
	for name, value := range c.Request().URI().QueryArgs().All() {
		if !idParameters[string(name)] {
			continue
		}
		if err := checkID(string(name), string(value)); err != nil {
			return err
		}
	}
	return nil
}
