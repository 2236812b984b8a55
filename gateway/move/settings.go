package move

import (
	"cmp"
	"context"
	"encoding/xml"
	"fmt"
	"net/http"
	"net/url"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/s3"
)

// setting is a configuration of a bucket that moves with it.
type setting struct {
	kind        string // of the difference
	title       string
	subresource string
	root        string // the root element of its document
	get, put    s3.Operation
	// summarize returns the value that both buckets must have, or "" if the setting is off.
	summarize func(*configuration) string
	// document enables the setting. If empty, the source's document is copied.
	document string
	// isRule means that the setting locks or expires objects, and so must wait for the last copy.
	isRule bool
}

// isRuleList reports whether the summary is only the number of rules.
func (s *setting) isRuleList() bool { return s.kind == v1.DiffersCORS || s.kind == v1.DiffersLifecycle }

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
}}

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
	case r.Status == http.StatusNotImplemented, r.Status == http.StatusNotFound && code != "" && code != "NoSuchBucket":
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
	return s.summarize(&c), nil
}

// isUnreadable reports whether the bucket may have a setting that the gateway cannot read.
func (b *Bucket) isUnreadable(s *setting) bool {
	return !b.Dialect.Routes(s.get) && !b.Dialect.Product.IsIdentified()
}

// notCompared is what no comparison covers.
var notCompared = []string{"old versions", "tags", "ACLs", "the retention and legal holds of objects", "open multipart uploads"}

const lostLocksWarning = "The bucket has Object Lock, and the locks of its objects are lost in the move. The copies have no retention date and no legal hold " +
	"until you set them again."

// compareSettings reports each setting that the target lacks, and each rule that only the target has.
func compareSettings(ctx context.Context, source, target *Bucket, page *v1.Comparison) error {
	page.NotCompared = append(page.NotCompared, notCompared...)
	for n := range settings {
		s := &settings[n]
		wanted, err := source.read(ctx, s)
		if err != nil {
			return err
		}
		if s.kind == v1.DiffersObjectLock && wanted.summary != "" {
			page.Warnings = append(page.Warnings, lostLocksWarning)
		}
		actual, err := target.read(ctx, s)
		var expiring []string
		if err == nil && s.kind == v1.DiffersLifecycle {
			expiring, err = listOtherExpirations(wanted.document, actual.document)
		}
		switch {
		case err != nil:
			return err
		case len(expiring) > 0:
			detail := fmt.Sprintf("%s at %s, which can delete objects that %s retains", describeRules(expiring), target.Server, source.Server)
			page.Differences = append(page.Differences, v1.Difference{Kind: v1.DiffersOtherLifecycle, Detail: detail})
		case source.isUnreadable(s):
			page.NotCompared = append(page.NotCompared, s.title+" (not known to be supported at "+source.Server+")")
		case wanted.summary != actual.summary && (wanted.summary != "" || s.isRule):
			detail := fmt.Sprintf("%s at %s, %s at %s", cmp.Or(wanted.summary, "off"), source.Server, cmp.Or(actual.summary, "off"), target.Server)
			page.Differences = append(page.Differences, v1.Difference{Kind: s.kind, Detail: detail})
		case wanted.summary != "" && s.isRuleList():
			page.NotCompared = append(page.NotCompared, "the contents of "+s.title+" rules")
		}
	}
	return nil
}
