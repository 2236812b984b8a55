package fileserver

import (
	"cmp"
	"fmt"
	"net/http"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/fault"
	"github.com/doorward/doorward/internal/fileprotocol"
	"github.com/doorward/doorward/internal/lifecycle"
)

// transitionHeader has no effect without transitions, but Terraform plans a change unless it is returned.
const (
	transitionHeader  = "X-Amz-Transition-Default-Minimum-Object-Size"
	defaultTransition = "all_storage_classes_128K"
)

var (
	errNoLifecycle       = fault.NotImplemented("A shared file system has no lifecycle rules.")
	errUnauthorizedRules = fault.NotImplemented("This S3 server accepts lifecycle rules only from a gateway that checks their permissions.")
)

func (x *exchange) getLifecycle() error {
	if x.files.VersionsAndRules() == nil {
		return errNoLifecycle
	}
	stored, err := x.files.VersionsAndRules().ReadLifecycle(x.Bucket)
	if err != nil {
		return err
	}
	if stored.Document == nil {
		return fault.NoLifecycle.For(x.Bucket)
	}
	document, err := lifecycle.Rewrite(stored.Document)
	if err != nil {
		return fmt.Errorf("the stored lifecycle rules of %s are damaged: %v", x.Bucket, err)
	}
	x.set(transitionHeader, stored.TransitionMinimum)
	x.writeXML(document)
	return nil
}

func (x *exchange) putLifecycle() error {
	if x.files.VersionsAndRules() == nil {
		return errNoLifecycle
	}
	if x.get(fileprotocol.AuthorizedHeader) != "true" {
		return errUnauthorizedRules
	}
	minimum, err := x.readChoice(transitionHeader, defaultTransition, "varies_by_storage_class")
	if err != nil {
		return err
	}
	document, err := x.readSetting(lifecycle.MaxRequestBytes)
	if err != nil {
		return err
	}
	document, err = lifecycle.Accept(document)
	if err != nil {
		return err
	}
	wanted := call.Lifecycle{Document: document, TransitionMinimum: cmp.Or(minimum, defaultTransition)}
	if err := x.files.VersionsAndRules().WriteLifecycle(x.Bucket, wanted); err != nil {
		return err
	}
	x.set(transitionHeader, wanted.TransitionMinimum)
	return nil
}

func (x *exchange) deleteLifecycle() error {
	if x.files.VersionsAndRules() == nil {
		return errNoLifecycle
	}
	return x.noContent(x.files.VersionsAndRules().WriteLifecycle(x.Bucket, call.Lifecycle{}))
}

// setExpiration omits a date that the header's format cannot have.
func setExpiration(response http.Header, e call.Expiration) {
	if !e.Date.IsZero() && e.Date.Year() <= 9999 {
		response.Set("X-Amz-Expiration", fmt.Sprintf(`expiry-date="%s", rule-id="%s"`, e.Date.Format(http.TimeFormat), sigv4.AppendEscaped(nil, e.Rule, false)))
	}
}
