package move

import (
	"context"
	"fmt"
	"html"
	"net/http"
	"net/url"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/gateway/s3list"
	"github.com/doorward/doorward/internal/fileprotocol"
)

// Prepare creates the target with the source's settings, except for the rules that lock or expire objects. With result.Rules, it
// applies only those rules. It can be repeated after a failure.
func Prepare(ctx context.Context, source, target *Bucket, result *v1.Preparation) error {
	exists, err := source.Exists(ctx)
	if err != nil {
		return err
	}
	if !exists {
		return fmt.Errorf("the S3 server %s does not have the bucket, so there is nothing to move", source.Server)
	}
	wanted := map[string]value{}
	for n := range settings {
		s := &settings[n]
		if wanted[s.kind], err = source.read(ctx, s); err != nil {
			return err
		}
		if source.isUnreadable(s.get) && s.put != 0 && s.isRule == result.Rules {
			result.Failed = append(result.Failed, v1.Difference{Kind: s.kind, Detail: "the gateway cannot read it at " + source.Server + "; run `doorward gateway probe`"})
		}
	}
	if result.Rules {
		return applySettings(ctx, target, wanted, result)
	}
	if err := target.ensureEmpty(ctx, wanted[v1.DiffersObjectLock].summary != ""); err != nil {
		return err
	}
	if err := applySettings(ctx, target, wanted, result); err != nil {
		return err
	}
	var page v1.Comparison
	err = compareBuckets(ctx, source, target, &page)
	result.Differences = page.Differences
	return err
}

func applySettings(ctx context.Context, target *Bucket, wanted map[string]value, result *v1.Preparation) error {
	for n := range settings {
		s := &settings[n]
		switch {
		case wanted[s.kind].summary == "", s.put == 0, result.Rules && !s.isRule:
			continue
		case s.isRule && !result.Rules:
			result.Deferred = append(result.Deferred, s.kind)
			continue
		}
		reason, err := target.apply(ctx, s, wanted[s.kind])
		switch {
		case err != nil:
			return err
		case reason != "":
			result.Failed = append(result.Failed, v1.Difference{Kind: s.kind, Detail: reason})
		default:
			result.Applied = append(result.Applied, s.kind)
		}
	}
	return nil
}

// apply gives the bucket a setting and reads it back. It returns the reason if the bucket does not have the setting afterwards.
func (b *Bucket) apply(ctx context.Context, s *setting, wanted value) (reason string, err error) {
	actual, err := b.read(ctx, s)
	if err != nil || s.isEqual(wanted, actual) {
		return "", err
	}
	if obstacle := b.findObstacle(s, wanted, actual); obstacle != "" {
		return obstacle, nil
	}
	if s.document != "" {
		wanted.document = []byte(s.document)
	}
	purpose := "apply the setting " + s.title
	change := Request{Method: http.MethodPut, Query: url.Values{s.subresource: {""}}, Body: wanted.document}
	if s.kind == v1.DiffersLifecycle && b.Dialect.Product == compat.BuiltIn { // the bucket already has these rules
		change.Header = http.Header{fileprotocol.AuthorizedHeader: {"true"}}
	}
	r, err := b.send(ctx, purpose, change)
	switch {
	case err != nil:
		return "", err
	case r.Status >= http.StatusInternalServerError && r.Status != http.StatusNotImplemented:
		return "", b.describeFailure(purpose, r)
	case r.Status >= http.StatusMultipleChoices:
		return describeStatus(r), nil
	}
	if actual, err = b.read(ctx, s); err != nil || s.isEqual(wanted, actual) {
		return "", err
	}
	if s.kind == v1.DiffersLifecycle {
		if reason, err := b.removeWiderRules(ctx, wanted, actual); reason != "" || err != nil {
			return reason, err
		}
	}
	return "the S3 server accepted it, but does not report all of it", nil
}

// removeWiderRules deletes the lifecycle rules that were just applied if the server has dropped a restriction of one.
func (b *Bucket) removeWiderRules(ctx context.Context, wanted, actual value) (reason string, _ error) {
	names, err := listOtherExpirations(wanted.document, actual.document)
	if err != nil || len(names) == 0 {
		return "", err
	}
	purpose := "delete " + describeRules(names) + ", which would delete too much,"
	if !b.Dialect.Routes(s3.OpDeleteBucketLifecycle) {
		return "", fmt.Errorf("%s at %s: use the server's own tools at once", purpose, b.Server)
	}
	r, err := b.send(ctx, purpose, Request{Method: http.MethodDelete, Query: url.Values{"lifecycle": {""}}})
	if err == nil && r.Status >= http.StatusMultipleChoices {
		err = b.describeFailure(purpose, r)
	}
	return "the S3 server ignores a part of " + describeRules(names) + ", and would delete more, so all rules were removed again", err
}

// ensureEmpty creates the bucket, or checks that the existing one has no objects.
func (b *Bucket) ensureEmpty(ctx context.Context, withLock bool) error {
	exists, err := b.Exists(ctx)
	if err != nil {
		return err
	}
	if !exists {
		return b.create(ctx, withLock && b.Dialect.Capabilities.Has(s3.OpCreateBucket, compat.ObjectLock) && b.Dialect.CheckNewLock() == nil)
	}
	hasObjects, err := b.hasObjects(ctx)
	if err == nil && hasObjects {
		err = fmt.Errorf("the S3 server %s already has a bucket of this name with objects or old versions. If they are an earlier copy of this bucket, "+
			"continue with `doorward bucket compare`. Otherwise do not copy: that would overwrite and delete them", b.Server)
	}
	return err
}

// create creates the bucket. Some servers enable Object Lock only then.
func (b *Bucket) create(ctx context.Context, withLock bool) error {
	const purpose = "create the bucket"
	request := Request{Method: http.MethodPut}
	if withLock {
		request.Header = http.Header{"X-Amz-Bucket-Object-Lock-Enabled": {"true"}}
	}
	if b.Region != "us-east-1" { // which S3 rejects by name
		request.Body = []byte("<CreateBucketConfiguration" + namespace + "><LocationConstraint>" + html.EscapeString(b.Region) + "</LocationConstraint></CreateBucketConfiguration>")
	}
	r, err := b.send(ctx, purpose, request)
	switch {
	case err != nil, r.Status == http.StatusOK:
		return err
	case withLock && (r.Status == http.StatusNotImplemented || r.Status == http.StatusBadRequest): // the setting is then reported as failed
		return b.create(ctx, false)
	}
	return b.describeFailure(purpose, r)
}

func (b *Bucket) hasObjects(ctx context.Context) (bool, error) {
	first, err := (&listing{bucket: b}).peek(ctx)
	if err != nil || first != nil {
		return first != nil, err
	}
	page, err := b.listVersions(ctx, new(s3list.Page), 1)
	return page.HasObjects() || page.IsTruncated, err
}
