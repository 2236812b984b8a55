package confine

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/iam"
)

// CheckNames rejects every object of the request, and every prefix of a listing, that the server could resolve to
// something else. It returns [ErrNothingToDelete] for the deletion of an object that does not exist.
func (r *Request) CheckNames() error {
	err := r.CheckName(r.Target(), r.Operation)
	if errors.Is(err, ErrTwinKey) {
		err = r.resolveTwinKey()
	}
	switch {
	case err != nil:
		return err
	case r.CopySource != "":
		return r.checkSourceName()
	case len(r.Entries) > 0:
		return r.checkEntryNames()
	}
	return r.checkListingNames()
}

func (r *Request) checkEntryNames() error {
	for i := range r.Entries {
		e := &r.Entries[i]
		if e.Denial != nil {
			continue
		}
		err := r.CheckName(Object{Bucket: r.Bucket, Key: e.Key, Version: e.Version}, r.Operation)
		if errors.Is(err, ErrTwinKey) {
			e.IsAbsent = true
		} else if err := e.reject(err); err != nil {
			return err
		}
	}
	return nil
}

// reject denies the entry if err is a rejection. It returns a failure, which ends the whole request.
func (e *Entry) reject(err error) error {
	rejected, ok := errors.AsType[*sigv4.Error](err)
	if !ok || rejected.Status >= http.StatusInternalServerError && rejected.Status != http.StatusNotImplemented {
		return err
	}
	e.Denial = rejected
	return nil
}

func (r *Request) checkSourceName() error {
	if r.IsPart() && r.Dialect.Has(compat.UnescapesTwice) && strings.Contains(r.CopySource, "%25") {
		return errDoubleUnescape
	}
	err := r.CheckName(r.Source(), s3.OpGetObject)
	if errors.Is(err, ErrTwinKey) {
		return ErrNoSuchKey
	}
	return err
}

// CheckName returns an error if an operation on o could reach another object, or the server's own data.
func (r *Request) CheckName(o Object, operation s3.Operation) error {
	if err := r.Dialect.CheckBucketName(o.Bucket); err != nil {
		return err
	}
	if err := r.Dialect.checkIDs(o); err != nil {
		return err
	}
	if err := r.Dialect.CheckKey(o.Key); err != nil {
		return err
	}
	if err := r.checkNoParentDeleted(o, operation); err != nil {
		return err
	}
	return r.checkTwinKey(o, operation)
}

// CheckBucketName rejects the ID of a bucket, to which the policies for the bucket's name would not apply.
func (d *Dialect) CheckBucketName(bucket string) error {
	if len(bucket) == 64 && d.Has(compat.ResolvesBucketIDs) && strings.Trim(bucket, "0123456789abcdefABCDEF") == "" {
		return newError(s3.InvalidBucketName, http.StatusBadRequest, "The S3 server could take this name for the ID of a bucket. Use the bucket's name.")
	}
	return nil
}

func (d *Dialect) checkIDs(o Object) error {
	if invalid, ok := errors.AsType[*iam.Error](s3.CheckID("versionId", o.Version)); ok {
		return errInvalid(invalid.Message)
	}
	switch joins := d.Has(compat.JoinsIDsToKeys); {
	case joins && strings.Contains(o.Version, "_"):
		return errInvalid("versionId is invalid: it must be an ID as the S3 server returned it.")
	case joins && strings.Contains(o.Upload, "."):
		return newError("NoSuchUpload", http.StatusNotFound, "The specified multipart upload does not exist.")
	}
	return nil
}

// CheckKey rejects a key that the server may normalize to another key, or under which it stores its own data.
func (d *Dialect) CheckKey(key string) error {
	if !d.ExactKeys && (IsUncleanPath(key) || d.Has(compat.ConvertsBackslashes) && strings.Contains(key, `\`)) {
		return d.errAmbiguous()
	}
	if d.Has(compat.TrimsLeadingSlashes) && strings.HasPrefix(key, "/") {
		return errInvalid("The key begins with a slash, so the S3 server could resolve it to another object. Remove the slash.")
	}
	if name := d.Product.ReservedName(key); name != "" {
		return errInvalid(fmt.Sprintf("The S3 server stores its own data under the name %s, so a key cannot use it in that position. Choose another key.", name))
	}
	return nil
}

func (d *Dialect) errAmbiguous() error {
	return errInvalid("The key has a backslash, an empty segment, or a . or .. segment, so the S3 server could resolve it to another object." +
		d.advise("the server does not normalize keys", compat.ExactKeys))
}

var errDoubleUnescape = errInvalid(
	"The key of the copy source has a percent sign, so the S3 server could resolve it to another object. Copy the object in a single request, or download it and upload it in parts.")

// IsUncleanPath reports whether a key has an empty, . or .. segment. A trailing slash is allowed.
func IsUncleanPath(key string) bool {
	if !strings.Contains(key, "//") && !strings.Contains(key, "./") && !strings.HasPrefix(key, "/") && !strings.HasSuffix(key, ".") {
		return false // fast path
	}
	for segment := range strings.SplitSeq(strings.TrimSuffix(key, "/"), "/") {
		if segment == "" || segment == "." || segment == ".." {
			return true
		}
	}
	return false
}
