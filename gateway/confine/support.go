package confine

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/gateway/compat"
)

// CheckOperation rejects an operation that the server would mistake for another.
func (r *Request) CheckOperation() error {
	if r.Dialect.Routes(r.Operation) {
		return nil
	}
	if r.Operation == s3.OpPutBucketWebsite && r.Dialect.Has(compat.PublishesWebsites) {
		return errNotImplemented("The S3 server would publish all objects of the bucket, whatever the policies allow. " +
			"If that is acceptable, the operator can add PutBucketWebsite to the gateway's setting backend_supports.")
	}
	return r.Dialect.errUnsupported(r.Operation.Name(), r.Operation.Name())
}

// eventHoldYears is rejected everywhere: policies limit the duration of a hold in days.
const eventHoldYears = "X-Amz-Object-Lock-Event-Hold-Duration-Years"

// CheckDemands rejects a write that the server would execute without a feature that a header demands. A policy may allow the
// request only because of that demand.
func (r *Request) CheckDemands() error {
	for i := range compat.Demands {
		d := &compat.Demands[i]
		if f := d.Feature(r.Operation); f != 0 && slices.ContainsFunc(r.Fields.Values(d.Header), d.IsMadeBy) {
			if err := r.CheckFeature(f, d.Header); err != nil {
				return err
			}
		}
	}
	if r.Operation.Has(s3.StoresMetadata) && r.Fields.Has(eventHoldYears) {
		return errNotImplemented(eventHoldYears + " is not supported. Specify the duration in days.")
	}
	return nil
}

// CheckFeature rejects a demand, named by its header or element, that the server would ignore at the request's operation.
func (r *Request) CheckFeature(f compat.Feature, name string) error {
	if r.Dialect.Capabilities.Has(r.Operation, f) {
		return nil
	}
	return r.Dialect.errIgnored(name, r.Operation.Name(), f)
}

// CheckConditions rejects a write whose version ID, lock, preconditions or copy source the server would get wrong.
func (r *Request) CheckConditions() error {
	if err := r.checkDeletion(); err != nil {
		return err
	}
	if err := r.checkLockEnabling(); err != nil {
		return err
	}
	if err := r.checkCreateOnly(); err != nil {
		return err
	}
	if err := r.checkCephPutConditions(); err != nil {
		return err
	}
	if err := r.checkDeleteMarkers(); err != nil {
		return err
	}
	return r.checkCephCopyConditions()
}

func (d *Dialect) errUnsupported(what, capability string) error {
	return errNotImplemented("The S3 server is not known to support " + what + "." + d.advise("it does", capability))
}

func (d *Dialect) errIgnored(name, operation string, f compat.Feature) error {
	return errNotImplemented(fmt.Sprintf("The S3 server is not known to honor %s in %s, and could execute the request without it. Omit it if that is acceptable.%s",
		name, operation, d.advise("the S3 server honors it", cmp.Or(f.Group(), compat.ConditionalWrites))))
}

func errNotImplemented(message string) error {
	return newError(s3.NotImplemented, http.StatusNotImplemented, message)
}
