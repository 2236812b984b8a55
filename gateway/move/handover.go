package move

// This file has the settings by which a server would continue to act for the former owner of a bucket.

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/s3"
)

// standingRule is such a setting. Those without an operation that deletes them are replaced with an empty document.
type standingRule struct {
	kind, method string
	remove       s3.Operation
}

var standingRules = []standingRule{
	{v1.DiffersLifecycle, http.MethodDelete, s3.OpDeleteBucketLifecycle},
	{v1.DiffersReplication, http.MethodDelete, s3.OpDeleteBucketReplication},
	{v1.DiffersLogging, http.MethodPut, s3.OpPutBucketLogging},
	{v1.DiffersNotification, http.MethodPut, s3.OpPutBucketNotificationConfiguration},
}

// ListRules describes the lifecycle rules, replication, logging and notifications of the bucket. With deletes, it first deletes
// them, and so describes those that remain. After an error, the list can be incomplete.
func (b *Bucket) ListRules(ctx context.Context, deletes bool) (found []string, failed error) {
	for _, rule := range standingRules {
		s := findSetting(rule.kind)
		if b.isUnreadable(s.get) {
			failed = errors.Join(failed, fmt.Errorf("%s is not known to support the setting %s", b.Server, s.title))
			continue
		}
		v, err := b.read(ctx, s)
		if deletes && v.summary != "" {
			v, err = b.deleteRule(ctx, rule, v)
		}
		if v.summary != "" {
			found = append(found, fmt.Sprintf("%s (%s): %.300s", s.title, v.summary, strings.Join(normalizeDocument(v.document), " ")))
		}
		if err != nil {
			return found, b.classifyFailure(ctx, err)
		}
	}
	return found, failed
}

// Unavailable is the failure of a server that does not even list the bucket.
type Unavailable struct{ Cause error }

func (u Unavailable) Error() string { return u.Cause.Error() }

func (b *Bucket) classifyFailure(ctx context.Context, failure error) error {
	switch exists, err := b.Exists(ctx); {
	case err != nil:
		return Unavailable{failure}
	case !exists:
		return nil
	}
	return failure
}

// deleteRule returns the value that remains.
func (b *Bucket) deleteRule(ctx context.Context, rule standingRule, present value) (value, error) {
	s := findSetting(rule.kind)
	purpose := "delete the setting " + s.title
	if !b.Dialect.Routes(rule.remove) { // the server might delete the bucket instead
		return present, fmt.Errorf("%s: %s is not known to support that", purpose, b.Server)
	}
	request := Request{Method: rule.method, Query: url.Values{s.subresource: {""}}}
	if rule.method == http.MethodPut {
		request.Body = []byte("<" + s.root + namespace + "/>")
	}
	r, err := b.send(ctx, purpose, request)
	if err != nil {
		return present, err
	}
	if r.Status >= http.StatusMultipleChoices {
		return present, b.describeFailure(purpose, r)
	}
	return b.read(ctx, s)
}
