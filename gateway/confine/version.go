package confine

import (
	"encoding/xml"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/gateway/compat"
)

// namesVersion reports whether a version id differs from the object itself in a bucket without versions.
func namesVersion(id string) bool { return id != "" && id != "null" }

func (r *Request) ignoresVersions() bool {
	return r.Dialect != nil && r.Dialect.Has(compat.ReadsCurrentVersion) && !r.Dialect.Routes(s3.OpListObjectVersions)
}

// HideVersions removes the version IDs that no request could use from a response. rclone reads each upload back by its ID.
func (r *Request) HideVersions(header http.Header) {
	if r.ignoresVersions() {
		header.Del("X-Amz-Version-Id")
		header.Del("X-Amz-Copy-Source-Version-Id")
	}
}

// CheckVersionRead rejects a read or a copy of a version where the server would take the current object.
func (r *Request) CheckVersionRead() error {
	if !r.ignoresVersions() {
		return nil
	}
	_, source, _ := strings.Cut(r.CopySource, "?versionId=")
	if namesVersion(source) || r.Operation.Has(s3.Reads) && slices.ContainsFunc(r.Fields.Values("versionId"), namesVersion) {
		return r.Dialect.errUnsupported("versionId in a read or a copy", "versioning")
	}
	return nil
}

// checkDeletion rejects the deletions that have a version ID or a precondition that the server would ignore.
func (r *Request) checkDeletion() error {
	if !r.Operation.Has(s3.Deletes) {
		return nil
	}
	if len(r.Entries) > 0 {
		return r.checkEntryConditions()
	}
	if slices.ContainsFunc(r.Fields.Values("versionId"), namesVersion) {
		return r.checkVersionDeletion()
	}
	return nil
}

func (r *Request) checkEntryConditions() error {
	checkVersions := sync.OnceValue(r.checkVersionDeletion)
	for i := range r.Entries {
		e := &r.Entries[i]
		if e.Denial != nil {
			continue
		}
		var err error
		if e.IsConditional {
			err = r.CheckFeature(compat.Preconditions, "ETag, Size and LastModifiedTime")
		}
		if err == nil && namesVersion(e.Version) {
			err = checkVersions()
		}
		if err := e.reject(err); err != nil {
			return err
		}
	}
	return nil
}

// errVersion is S3's error for a version ID in a bucket without versioning.
var errVersion = errInvalid("Invalid version id specified: the bucket has no versions.")

// checkVersionDeletion rejects the deletion of a version where the server would delete the object itself.
func (r *Request) checkVersionDeletion() error {
	if !r.Dialect.Routes(s3.OpListObjectVersions) {
		return r.Dialect.errUnsupported("versionId in a deletion", "versioning")
	}
	if !r.Dialect.Has(compat.IgnoresMissingVersions) {
		return nil
	}
	response, err := r.Server.List(r.Bucket, url.Values{"versioning": {""}})
	if err != nil {
		return err
	}
	if has, err := response.HasVersions(); err != nil || has {
		return err
	}
	return errVersion
}

// HasVersions reports whether the response to GetBucketVersioning shows that the bucket has ever had versioning.
func (r Response) HasVersions() (bool, error) {
	if isUnimplemented(r) {
		return false, nil
	}
	status, err := parseVersioning(r)
	return status != "", err
}

// parseVersioning returns a bucket's versioning status: Enabled, Suspended, or empty if it was never enabled or if there is no
// such bucket.
func parseVersioning(response Response) (status string, err error) {
	if response.IsMissing() {
		return "", nil
	}
	var versioning struct {
		XMLName xml.Name `xml:"VersioningConfiguration"`
		Status  string
	}
	if response.Status != http.StatusOK || xml.Unmarshal(response.Body, &versioning) != nil {
		return "", NewQueryError("whether the bucket has versions", s3.OpGetBucketVersioning, response.Status)
	}
	return versioning.Status, nil
}
