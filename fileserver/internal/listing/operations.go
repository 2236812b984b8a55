package listing

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3response"
)

// Walk fills a page from the folder [Page.Start].
type Walk func(*Page) error

// optional returns nil for "".
var optional = backend.GetPtrFromString

func (walk Walk) readPage(prefix, delimiter *string, limit *int32, from token, hasMarker bool) (*Page, error) {
	p := &Page{token: from, prefix: aws.ToString(prefix), delimiter: aws.ToString(delimiter), room: int(aws.ToInt32(limit)), hasMarker: hasMarker}
	p.began = p.join()
	if p.room <= 0 {
		return p, nil
	}
	if err := walk(p); err != ErrFull {
		return p, err
	}
	return p, nil
}

// nextMarker returns nil for the last page.
func (p *Page) nextMarker() *string {
	if !p.isTruncated {
		return nil
	}
	return &p.last
}

// setOwners names the owner of the bucket as that of each object.
func (p *Page) setOwners(ctx context.Context) {
	acl, _ := ctx.Value(string(utils.ContextKeyParsedAcl)).(auth.ACL)
	owner := &types.Owner{ID: &acl.Owner}
	for i := range p.Objects {
		p.Objects[i].Owner = owner
	}
}

// ListObjects responds to version 1 of the call.
func (walk Walk) ListObjects(ctx context.Context, in *s3.ListObjectsInput) (s3response.ListObjectsResult, error) {
	marker := aws.ToString(in.Marker)
	p, err := walk.readPage(in.Prefix, in.Delimiter, in.MaxKeys, token{after: marker}, marker != "")
	p.setOwners(ctx)
	return s3response.ListObjectsResult{
		Name: in.Bucket, Prefix: optional(p.prefix), Delimiter: optional(p.delimiter), Marker: optional(marker), MaxKeys: in.MaxKeys,
		Contents: p.Objects, CommonPrefixes: p.Prefixes, IsTruncated: &p.isTruncated, NextMarker: p.nextMarker(),
	}, err
}

// ListObjectsV2 responds to version 2 of the call.
func (walk Walk) ListObjectsV2(ctx context.Context, in *s3.ListObjectsV2Input) (s3response.ListObjectsV2Result, error) {
	continuation, startAfter := aws.ToString(in.ContinuationToken), aws.ToString(in.StartAfter)
	from, err := parseToken(continuation)
	if err != nil {
		return s3response.ListObjectsV2Result{}, err
	}
	from.after = max(from.after, startAfter)
	p, err := walk.readPage(in.Prefix, in.Delimiter, in.MaxKeys, from, false)
	var next string
	if p.isTruncated {
		next = token{p.last, p.marks}.String()
	}
	if aws.ToBool(in.FetchOwner) {
		p.setOwners(ctx)
	}
	return s3response.ListObjectsV2Result{
		Name: in.Bucket, Prefix: optional(p.prefix), Delimiter: optional(p.delimiter), MaxKeys: in.MaxKeys,
		StartAfter: optional(startAfter), ContinuationToken: optional(continuation), Contents: p.Objects, CommonPrefixes: p.Prefixes,
		KeyCount: new(int32(len(p.Objects) + len(p.Prefixes))), IsTruncated: &p.isTruncated, NextContinuationToken: optional(next),
	}, err
}

// ListObjectVersions returns a response without versions and without NextVersionIdMarker, which the caller adds.
func (walk Walk) ListObjectVersions(in *s3.ListObjectVersionsInput) (s3response.ListVersionsResult, *Page, error) {
	marker := aws.ToString(in.KeyMarker)
	p, err := walk.readPage(in.Prefix, in.Delimiter, in.MaxKeys, token{after: marker}, marker != "")
	return s3response.ListVersionsResult{
		Name: in.Bucket, Prefix: in.Prefix, Delimiter: in.Delimiter, KeyMarker: in.KeyMarker, VersionIdMarker: in.VersionIdMarker,
		MaxKeys: in.MaxKeys, CommonPrefixes: p.Prefixes, IsTruncated: &p.isTruncated, NextKeyMarker: p.nextMarker(),
	}, p, err
}
