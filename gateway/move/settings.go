package move

import (
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/compat"
)

// setting is a configuration of a bucket that moves with it.
type setting struct {
	kind        string // of the difference
	title       string
	subresource string
	root        string       // the root element of its document
	get, put    s3.Operation // put is zero if the setting names resources of its server, and so is never copied
	// summarize returns the value that both buckets must have, or "" if the setting is off.
	summarize func(*configuration) string
	// document enables the setting. If empty, the source's document is copied.
	document string
	// isRule means that the setting locks or expires objects, and so must wait for the last copy.
	isRule bool
}

// isList reports whether the summary omits the contents of the setting.
func (s *setting) isList() bool {
	return s.kind == v1.DiffersCORS || s.kind == v1.DiffersLifecycle || s.kind == v1.DiffersBucketTags
}

func findSetting(kind string) *setting {
	return &settings[slices.IndexFunc(settings, func(s setting) bool { return s.kind == kind })]
}

// configuration has the compared elements of all settings' documents.
type configuration struct {
	XMLName           xml.Name
	Status            string
	ObjectLockEnabled string
	CORSRules         []struct{} `xml:"CORSRule"`
	Rules             []struct {
		Algorithm string `xml:"ApplyServerSideEncryptionByDefault>SSEAlgorithm"`
		Retention struct {
			Mode        string
			Days, Years int
		} `xml:"DefaultRetention"`
	} `xml:"Rule"`

	isEmpty bool
}

const namespace = ` xmlns="http://s3.amazonaws.com/doc/2006-03-01/"`

// settings are in the order in which they can be applied.
var settings = []setting{{
	kind: v1.DiffersVersioning, title: "versioning", subresource: "versioning", root: "VersioningConfiguration",
	get: s3.OpGetBucketVersioning, put: s3.OpPutBucketVersioning,
	summarize: func(c *configuration) string { return summarizeStatus(c.Status) },
	document:  "<VersioningConfiguration" + namespace + "><Status>Enabled</Status></VersioningConfiguration>",
}, {
	kind: v1.DiffersObjectLock, title: "Object Lock", subresource: "object-lock", root: "ObjectLockConfiguration",
	get: s3.OpGetObjectLockConfiguration, put: s3.OpPutObjectLockConfiguration,
	summarize: func(c *configuration) string { return summarizeStatus(c.ObjectLockEnabled) },
	document:  "<ObjectLockConfiguration" + namespace + "><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>",
}, {
	kind: v1.DiffersEncryption, title: "default encryption", subresource: "encryption", root: "ServerSideEncryptionConfiguration",
	get: s3.OpGetBucketEncryption, put: s3.OpPutBucketEncryption, summarize: summarizeEncryption,
}, {
	kind: v1.DiffersCORS, title: "CORS", subresource: "cors", root: "CORSConfiguration",
	get: s3.OpGetBucketCors, put: s3.OpPutBucketCors,
	summarize: func(c *configuration) string { return summarizeRules(len(c.CORSRules)) },
}, {
	kind: v1.DiffersRetention, title: "default retention", subresource: "object-lock", root: "ObjectLockConfiguration",
	get: s3.OpGetObjectLockConfiguration, put: s3.OpPutObjectLockConfiguration, summarize: summarizeRetention, isRule: true,
}, {
	kind: v1.DiffersLifecycle, title: "lifecycle", subresource: "lifecycle", root: "LifecycleConfiguration",
	get: s3.OpGetBucketLifecycleConfiguration, put: s3.OpPutBucketLifecycleConfiguration, isRule: true,
	summarize: func(c *configuration) string { return summarizeRules(len(c.Rules)) },
}, {
	kind: v1.DiffersBucketTags, title: "the bucket's tags", subresource: "tagging", root: "Tagging",
	get: s3.OpGetBucketTagging, put: s3.OpPutBucketTagging, summarize: summarizePresence,
}, {
	kind: v1.DiffersWebsite, title: "website", subresource: "website", root: "WebsiteConfiguration",
	get: s3.OpGetBucketWebsite, summarize: summarizePresence,
}, {
	kind: v1.DiffersLogging, title: "server access logging", subresource: "logging", root: "BucketLoggingStatus",
	get: s3.OpGetBucketLogging, summarize: summarizePresence,
}, {
	kind: v1.DiffersNotification, title: "notifications", subresource: "notification", root: "NotificationConfiguration",
	get: s3.OpGetBucketNotificationConfiguration, summarize: summarizePresence,
}, {
	kind: v1.DiffersReplication, title: "replication", subresource: "replication", root: "ReplicationConfiguration",
	get: s3.OpGetBucketReplication, summarize: summarizePresence,
}}

func summarizePresence(c *configuration) string {
	if c.isEmpty {
		return ""
	}
	return "set"
}

func summarizeStatus(status string) string {
	if status == "Enabled" {
		return "enabled"
	}
	return ""
}

func summarizeRules(count int) string {
	switch count {
	case 0:
		return ""
	case 1:
		return "1 rule"
	}
	return fmt.Sprint(count, " rules")
}

func summarizeEncryption(c *configuration) string {
	if len(c.Rules) == 0 {
		return ""
	}
	return c.Rules[0].Algorithm
}

func summarizeRetention(c *configuration) string {
	if len(c.Rules) == 0 || c.Rules[0].Retention.Mode == "" {
		return ""
	}
	r := c.Rules[0].Retention
	return fmt.Sprintf("%s for %d days", r.Mode, r.Days+365*r.Years)
}

// value is a setting of one bucket.
type value struct {
	summary  string // empty if the setting is off
	document []byte
}

// read returns the value of a setting. It is off at a server that does not support it.
func (b *Bucket) read(ctx context.Context, s *setting) (value, error) {
	if !b.Dialect.Routes(s.get) { // the server might take the request for a listing
		return value{}, nil
	}
	purpose := "read the setting " + s.title
	r, err := b.send(ctx, purpose, Request{Method: http.MethodGet, Query: url.Values{s.subresource: {""}}})
	switch code := r.Code(); {
	case err != nil:
		return value{}, err
	case r.Status == http.StatusNotImplemented, r.Status == http.StatusMethodNotAllowed, r.Status == http.StatusNotFound && code != "" && code != "NoSuchBucket":
		return value{}, nil
	case r.Status != http.StatusOK:
		return value{}, b.describeFailure(purpose, r)
	}
	summary, err := s.parse(r.Body)
	if err != nil {
		return value{}, fmt.Errorf("%s at %s: %w", purpose, b.Server, err)
	}
	return value{summary, r.Body}, nil
}

func (s *setting) parse(document []byte) (summary string, err error) {
	var c configuration
	if err := xml.Unmarshal(document, &c); err != nil {
		return "", err
	}
	if c.XMLName.Local != s.root {
		return "", fmt.Errorf("the S3 server returned a document %.100s", c.XMLName.Local)
	}
	c.isEmpty = len(normalizeDocument(document)) == 0
	return s.summarize(&c), nil
}

// isUnreadable reports whether the bucket may have a setting that the gateway cannot read.
func (b *Bucket) isUnreadable(get s3.Operation) bool {
	return !b.Dialect.Routes(get) && !b.Dialect.Product.IsIdentified()
}

// compareBuckets reports the differences that concern no single object.
func compareBuckets(ctx context.Context, source, target *Bucket, page *v1.Comparison) error {
	uncopied, err := source.listUncopied(ctx)
	if err != nil {
		return err
	}
	page.Differences = append(page.Differences, uncopied...)
	for n := range settings {
		if err := settings[n].compare(ctx, source, target, page); err != nil {
			return err
		}
	}
	for _, kind := range []string{v1.DiffersTags, v1.DiffersLocks} {
		if slices.Contains(page.Protections, kind) && !source.isUnreadable(s3.OpGetObjectTagging) {
			continue
		}
		page.NotCompared = append(page.NotCompared, kind)
		protectors, err := newProtectors(ctx, source, target, []string{kind})
		if err != nil {
			return err
		}
		if len(protectors) > 0 && !protectors[0].targetHas {
			page.Differences = append(page.Differences, v1.Difference{Kind: kind, Detail: protectors[0].describeUnsupported(), Permanent: true})
		}
	}
	return nil
}

// compare reports a setting that the target lacks, and a rule or list that only the target has.
func (s *setting) compare(ctx context.Context, source, target *Bucket, page *v1.Comparison) error {
	wanted, err := source.read(ctx, s)
	if err != nil {
		return err
	}
	actual, err := target.read(ctx, s)
	var expiring []string
	if err == nil && s.kind == v1.DiffersLifecycle {
		expiring, err = listOtherExpirations(wanted.document, actual.document)
	}
	if err != nil {
		return err
	}
	d := v1.Difference{Kind: s.kind}
	switch {
	case len(expiring) > 0:
		d.Kind = v1.DiffersOtherLifecycle
		d.Detail = fmt.Sprintf("%s at %s, which can delete objects that %s retains", describeRules(expiring), target.Server, source.Server)
	case source.isUnreadable(s.get):
		page.NotCompared = append(page.NotCompared, s.title+" (not known to be supported at "+source.Server+")")
		return nil
	case s.isEqual(wanted, actual), wanted.summary == "" && !s.isRule && !s.isList():
		return nil
	default:
		d.Detail = fmt.Sprintf("%s at %s, %s at %s", cmp.Or(wanted.summary, "off"), source.Server, cmp.Or(actual.summary, "off"), target.Server)
		if obstacle := target.findObstacle(s, wanted, actual); obstacle != "" {
			d.Detail += "; " + obstacle
			d.Permanent = s.isRule
		}
	}
	page.Differences = append(page.Differences, d)
	return nil
}

func (s *setting) isEqual(a, b value) bool {
	return a.summary == b.summary && (!s.isList() || hasSameRules(a.document, b.document))
}

// findObstacle returns why the bucket cannot get a setting that differs, or "".
func (b *Bucket) findObstacle(s *setting, wanted, actual value) string {
	switch {
	case actual.summary != "":
		return "the copy has its own, which is never replaced"
	case s.put == 0:
		return "it is never copied"
	case !b.Dialect.Routes(s.put): // the server might execute another operation
		return "the S3 server is not known to support it"
	case s.kind == v1.DiffersObjectLock && b.Dialect.CheckNewLock() != nil:
		return "the S3 server does not enforce all locks; to accept that, add object-lock to its backend_supports"
	case s.kind == v1.DiffersLifecycle:
		return b.findRuleObstacle(wanted.document)
	}
	return ""
}

func (b *Bucket) findRuleObstacle(document []byte) string {
	rejected, isRejected := errors.AsType[*sigv4.Error](b.Dialect.CheckLifecycle(document))
	switch {
	case !isRejected:
		return ""
	case b.Dialect.Product == compat.BuiltIn:
		return strings.TrimSuffix(rejected.Message, ".")
	}
	return "the S3 server would ignore a size, a tag or a number of versions, and delete more"
}
