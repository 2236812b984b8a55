package move

import (
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/s3"
)

// protection is a setting of an object that copying tools drop, although policies or Object Lock depend on it.
type protection struct {
	kind              string // of the difference
	subresource, root string
	get, put          s3.Operation
	// covers reports whether a copy is protected as its source is. It is true for a stricter lock, which is never lifted.
	covers func(actual, wanted *protectionValue) bool
}

// protectionValue has the elements of all protections' documents. It is zero if the object has none.
type protectionValue struct {
	XMLName                 xml.Name
	Tags                    []objectTag `xml:"TagSet>Tag"`
	Status, Mode, EventHold string
	RetainUntilDate         string
	Content                 string `xml:",innerxml"`

	until time.Time
}

type objectTag struct{ Key, Value string }

var protections = []protection{
	{v1.DiffersTags, "tagging", "Tagging", s3.OpGetObjectTagging, s3.OpPutObjectTagging, coversTags},
	{v1.DiffersLocks, "legal-hold", "LegalHold", s3.OpGetObjectLegalHold, s3.OpPutObjectLegalHold, coversHold},
	{v1.DiffersLocks, "retention", "Retention", s3.OpGetObjectRetention, s3.OpPutObjectRetention, coversRetention},
}

func coversTags(actual, wanted *protectionValue) bool { return slices.Equal(actual.Tags, wanted.Tags) }

func coversHold(actual, wanted *protectionValue) bool {
	return actual.Status == "ON" || wanted.Status != "ON"
}

func coversRetention(actual, wanted *protectionValue) bool {
	isHeld := wanted.EventHold == "ON"
	if !isHeld && !wanted.until.After(time.Now()) {
		return true
	}
	isAsStrict := actual.Mode == wanted.Mode || actual.Mode == "COMPLIANCE"
	return isAsStrict && actual.until.Unix() >= wanted.until.Unix() && (!isHeld || actual.EventHold == "ON")
}

// absentCodes are the errors by which servers report that an object lacks a protection.
var absentCodes = []string{"NoSuchTagSet", "NoSuchObjectLockConfiguration", "ObjectLockConfigurationNotFoundError", "NoSuchObjectLegalHold"}

func (p *protection) parse(document []byte) (v protectionValue, err error) {
	if err := xml.Unmarshal(document, &v); err != nil {
		return v, err
	}
	if !strings.HasSuffix(v.XMLName.Local, p.root) { // some servers write ObjectLockRetention
		return v, fmt.Errorf("the S3 server returned a document %.100s", v.XMLName.Local)
	}
	if v.RetainUntilDate != "" {
		v.until, err = time.Parse(time.RFC3339, v.RetainUntilDate)
	}
	slices.SortFunc(v.Tags, func(a, b objectTag) int { return strings.Compare(a.Key, b.Key) })
	return v, err
}

var errNoObject = errors.New("the object no longer exists")

// protector compares or copies one protection of objects.
type protector struct {
	*protection
	source, target       *Bucket
	sourceHas, targetHas bool // the bucket can have the protection
}

// newProtectors returns the protectors for some kinds of difference. It omits those that need no request, and those that the gateway
// cannot read at the source, so that the copy keeps what the operator has set.
func newProtectors(ctx context.Context, source, target *Bucket, kinds []string) (all []protector, err error) {
	for n := range protections {
		p := protector{protection: &protections[n], source: source, target: target}
		if !slices.Contains(kinds, p.kind) || source.isUnreadable(p.get) {
			continue
		}
		if p.sourceHas, err = source.canHave(ctx, p.protection); err != nil {
			return nil, err
		}
		if p.targetHas, err = target.canHave(ctx, p.protection); err != nil {
			return nil, err
		}
		if p.sourceHas || p.targetHas && p.kind == v1.DiffersTags {
			all = append(all, p)
		}
	}
	return all, nil
}

func (b *Bucket) canHave(ctx context.Context, p *protection) (bool, error) {
	if p.kind == v1.DiffersTags || !b.Dialect.Routes(p.get) {
		return b.Dialect.Routes(p.get), nil
	}
	lock, err := b.read(ctx, findSetting(v1.DiffersObjectLock))
	return lock.summary != "", err
}

func (p *protector) read(ctx context.Context, b *Bucket, canHave bool, key string) (v protectionValue, _ error) {
	if !canHave {
		return v, nil
	}
	purpose := fmt.Sprintf("read the %s of %q", p.subresource, key)
	r, err := b.send(ctx, purpose, Request{Method: http.MethodGet, Key: key, Query: url.Values{p.subresource: {""}}})
	if err != nil {
		return v, err
	}
	if r.Status != http.StatusOK {
		switch code := string(r.Code()); {
		case slices.Contains(absentCodes, code):
			return v, nil
		case code == "NoSuchKey" && b == p.source:
			return v, errNoObject
		}
		return v, b.describeFailure(purpose, r)
	}
	if v, err = p.parse(r.Body); err != nil {
		return v, fmt.Errorf("%s at %s: %w", purpose, b.Server, err)
	}
	return v, nil
}

// compare returns the source's value, and a difference unless the copy is protected as well. It reveals no tag.
func (p *protector) compare(ctx context.Context, key string) (wanted protectionValue, _ *v1.Difference, err error) {
	var actual protectionValue
	if wanted, err = p.read(ctx, p.source, p.sourceHas, key); err == nil && (p.kind == v1.DiffersTags || !p.covers(&actual, &wanted)) {
		actual, err = p.read(ctx, p.target, p.targetHas, key)
	}
	switch {
	case errors.Is(err, ErrPrivateFile):
		return wanted, &v1.Difference{Kind: p.kind, Key: key, Detail: ErrPrivateFile.Error(), Permanent: true}, nil
	case errors.Is(err, errNoObject):
		return wanted, nil, nil
	case err != nil || p.covers(&actual, &wanted):
		return wanted, nil, err
	case !p.targetHas || !p.target.Dialect.Routes(p.put):
		return wanted, &v1.Difference{Kind: p.kind, Key: key, Detail: p.describeUnsupported(), Permanent: true}, nil
	}
	return wanted, &v1.Difference{Kind: p.kind, Key: key}, nil
}

func (p *protector) describeUnsupported() string {
	return fmt.Sprintf("the bucket at %s cannot store %s", p.target.Server, p.kind)
}

// copyTo gives a copy the source's protection, and reads it back. It returns the difference that remains.
func (p *protector) copyTo(ctx context.Context, key string) (*v1.Difference, error) {
	if key == "" || p.source.Dialect.CheckKey(key) != nil || p.target.Dialect.CheckKey(key) != nil {
		return &v1.Difference{Kind: p.kind, Key: key, Detail: "an S3 server could resolve the key to another object"}, nil
	}
	wanted, d, err := p.compare(ctx, key)
	if d == nil || d.Permanent {
		return d, err
	}
	if p.kind == v1.DiffersTags && len(wanted.Tags) == 0 { // Ceph ignores DeleteObjectTagging in a bucket with versions
		wanted.Content = "<TagSet></TagSet>"
	}
	document := fmt.Appendf(nil, `<%s xmlns="http://s3.amazonaws.com/doc/2006-03-01/">%s</%[1]s>`, p.root, wanted.Content)
	change := Request{Method: http.MethodPut, Key: key, Query: url.Values{p.subresource: {""}}, Body: document}
	if wanted.Mode == "COMPLIANCE" { // the copy may have the governance mode of its bucket's default
		change.Header = http.Header{"X-Amz-Bypass-Governance-Retention": {"true"}}
	}
	r, err := p.target.send(ctx, fmt.Sprintf("set the %s of %q", p.subresource, key), change)
	if errors.Is(err, ErrPrivateFile) {
		d.Detail = ErrPrivateFile.Error()
		return d, nil
	}
	if err != nil {
		return nil, err
	}
	actual, err := p.read(ctx, p.target, true, key)
	if err != nil || p.covers(&actual, &wanted) {
		return nil, err
	}
	d.Detail = describeStatus(r) + ", and does not report the change"
	return d, nil
}

// CopyProtections copies folder objects, or gives the copies of objects the tags or the locks of their sources. It can be repeated after a failure.
func CopyProtections(ctx context.Context, source, target *Bucket, task *v1.ProtectionCopy) error {
	protectors, err := newProtectors(ctx, source, target, []string{task.Protection})
	if err != nil {
		return err
	}
	failed := make([]*v1.Difference, len(task.Keys))
	err = inParallel(ctx, len(task.Keys), func(ctx context.Context, n int) (err error) {
		if task.Protection == v1.DiffersFolder {
			failed[n], err = copyFolder(ctx, source, target, task.Keys[n])
		}
		for i := 0; i < len(protectors) && failed[n] == nil && err == nil; i++ {
			failed[n], err = protectors[i].copyTo(ctx, task.Keys[n])
		}
		return err
	})
	task.Keys = nil
	for _, d := range failed {
		if d != nil {
			task.Failed = append(task.Failed, *d)
		}
	}
	return err
}
