package fileserver

import (
	"bytes"
	"cmp"
	"context"
	"encoding/xml"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/gofiber/fiber/v3"
	"github.com/valyala/fasthttp"
	"github.com/versity/versitygw/s3response"
)

// s3Responses corrects the responses in which versitygw departs from S3, for every mode.
type s3Responses struct{ Backend }

func (b s3Responses) ListObjects(ctx context.Context, in *s3.ListObjectsInput) (s3response.ListObjectsResult, error) {
	out, err := b.Backend.ListObjects(ctx, in)
	includeEmpty(&out.Prefix, &out.Marker)
	if EncodesKeys(ctx) {
		out.EncodingType = types.EncodingTypeUrl
		encodeKeys(&out.Prefix, &out.Delimiter, &out.Marker, &out.NextMarker)
		encodeEntries(out.Contents, out.CommonPrefixes)
	}
	return out, err
}

func (b s3Responses) ListObjectsV2(ctx context.Context, in *s3.ListObjectsV2Input) (s3response.ListObjectsV2Result, error) {
	out, err := b.Backend.ListObjectsV2(ctx, in)
	includeEmpty(&out.Prefix)
	if EncodesKeys(ctx) {
		out.EncodingType = types.EncodingTypeUrl
		encodeKeys(&out.Prefix, &out.Delimiter, &out.StartAfter)
		encodeEntries(out.Contents, out.CommonPrefixes)
	}
	return out, err
}

func (b s3Responses) ListObjectVersions(ctx context.Context, in *s3.ListObjectVersionsInput) (s3response.ListVersionsResult, error) {
	out, err := b.Backend.ListObjectVersions(ctx, in)
	includeEmpty(&out.Prefix, &out.KeyMarker, &out.VersionIdMarker)
	if EncodesKeys(ctx) {
		encodeVersions(&out)
	}
	return out, err
}

// DeleteObjects reads the request again, because versitygw drops the element Quiet.
func (b s3Responses) DeleteObjects(ctx context.Context, in *s3.DeleteObjectsInput) (s3response.DeleteResult, error) {
	out, err := b.Backend.DeleteObjects(ctx, in)
	var request struct{ Quiet bool }
	if xml.Unmarshal(ctx.(*fasthttp.RequestCtx).PostBody(), &request) == nil && request.Quiet {
		out.Deleted = nil
	}
	return out, err
}

// omitEmptyRule removes the element that versitygw 1.8 returns for Object Lock without a default retention. MinIO's SDKs reject it.
func omitEmptyRule(c fiber.Ctx) error {
	err := c.Next()
	if c.Request().URI().QueryArgs().Has("object-lock") && c.Route().Path == "/:bucket" {
		c.Response().SetBody(bytes.Replace(c.Response().Body(), []byte("<Rule></Rule>"), nil, 1))
	}
	return err
}

// includeEmpty makes absent elements of a response empty.
func includeEmpty(elements ...**string) {
	for _, e := range elements {
		*e = cmp.Or(*e, new(""))
	}
}
