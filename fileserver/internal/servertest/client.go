package servertest

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	signer "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/doorward/doorward/internal/fileprotocol"
)

// Client is the AWS SDK's client without retries, for one bucket.
type Client struct {
	*s3.Client
	Bucket    *string
	T         testing.TB
	transport *faultDetector
	owner     string // UID:GID, or empty
}

// NewClient returns a client for the bucket named "bucket".
func NewClient(t testing.TB, socket string) *Client {
	dial := func(context.Context, string, string) (net.Conn, error) { return net.Dial("unix", socket) }
	transport := &faultDetector{Transport: &http.Transport{DialContext: dial}, t: t, isInjected: new(atomic.Bool)}
	return &Client{T: t, Bucket: aws.String("bucket"), transport: transport, Client: s3.New(s3.Options{
		BaseEndpoint: aws.String("http://s3"), UsePathStyle: true, Region: "us-east-1", RetryMaxAttempts: 1, ContinueHeaderThresholdBytes: -1,
		Credentials: credentials.NewStaticCredentialsProvider(AccessKey, Secret, ""), HTTPClient: &http.Client{Transport: transport},
	})}
}

// CloseConnections closes the idle connections.
func (c *Client) CloseConnections() { c.transport.CloseIdleConnections() }

// With returns a copy of the client with other options.
func (c Client) With(change func(*s3.Options)) *Client {
	c.Client = s3.New(c.Options(), change)
	return &c
}

// As returns a client with POSIX IDs, as the gateway sends them.
func (c Client) As(uid, gid int) *Client {
	c.owner = fmt.Sprint(uid, ":", gid)
	return c.With(func(o *s3.Options) {
		o.APIOptions = append(o.APIOptions, smithyhttp.SetHeaderValue(fileprotocol.OwnerHeader, c.owner))
	})
}

// In returns a client for another bucket.
func (c Client) In(bucket string) *Client {
	c.Bucket = &bucket
	return &c
}

// Code returns the S3 error code of err, or "" for nil.
func Code(err error) string {
	if failure, ok := errors.AsType[smithy.APIError](err); ok {
		return failure.ErrorCode()
	}
	if err != nil {
		return err.Error()
	}
	return ""
}

// WantCode checks the result of a request.
func (c *Client) WantCode(err error, want string) {
	c.T.Helper()
	if Code(err) != want {
		c.T.Errorf("got %v, want %q", err, want)
	}
}

// Random returns text that differs for each seed, and has no zero bytes.
func Random(seed uint64, size int) string {
	content, source := make([]byte, size), rand.NewPCG(seed, 0)
	var bits uint64
	for i := range content {
		if i%8 == 0 {
			bits = source.Uint64()
		}
		content[i] = byte(bits>>(i%8*8)) | 1
	}
	return string(content)
}

// MakeBucket creates the client's bucket.
func (c *Client) MakeBucket() error {
	_, err := c.CreateBucket(c.T.Context(), &s3.CreateBucketInput{Bucket: c.Bucket})
	return err
}

// RemoveBucket deletes the client's bucket.
func (c *Client) RemoveBucket() error {
	_, err := c.DeleteBucket(c.T.Context(), &s3.DeleteBucketInput{Bucket: c.Bucket})
	return err
}

// SetDefaultRetention enables Object Lock. An empty mode removes the rule.
func (c *Client) SetDefaultRetention(mode string, days int) error {
	lock := &types.ObjectLockConfiguration{ObjectLockEnabled: types.ObjectLockEnabledEnabled}
	if mode != "" {
		lock.Rule = &types.ObjectLockRule{DefaultRetention: &types.DefaultRetention{Mode: types.ObjectLockRetentionMode(mode), Days: new(int32(days))}}
	}
	_, err := c.PutObjectLockConfiguration(c.T.Context(), &s3.PutObjectLockConfigurationInput{Bucket: c.Bucket, ObjectLockConfiguration: lock})
	return err
}

// Put uploads an object.
func (c *Client) Put(key, content string) error {
	_, err := c.PutObject(c.T.Context(), &s3.PutObjectInput{Bucket: c.Bucket, Key: &key, Body: strings.NewReader(content)})
	return err
}

// Copy copies an object within the bucket.
func (c *Client) Copy(key, source string) error {
	_, err := c.CopyObject(c.T.Context(), &s3.CopyObjectInput{Bucket: c.Bucket, Key: &key, CopySource: aws.String(*c.Bucket + "/" + source)})
	return err
}

// Delete deletes an object.
func (c *Client) Delete(key string) error {
	_, err := c.DeleteObject(c.T.Context(), &s3.DeleteObjectInput{Bucket: c.Bucket, Key: &key})
	return err
}

// Read returns an object or version with its content. The SDK verifies the stored checksum.
func (c *Client) Read(key string, version *string) (*s3.GetObjectOutput, string, error) {
	object, err := c.GetObject(c.T.Context(), &s3.GetObjectInput{Bucket: c.Bucket, Key: &key, VersionId: version, ChecksumMode: types.ChecksumModeEnabled})
	if err != nil {
		return nil, "", err
	}
	defer object.Body.Close()
	content := bytes.NewBuffer(make([]byte, 0, *object.ContentLength+bytes.MinRead))
	_, err = content.ReadFrom(object.Body)
	return object, content.String(), err
}

// Tags returns the tags of an object or version as a query.
func (c *Client) Tags(key string, version *string) (string, error) {
	tagging, err := c.GetObjectTagging(c.T.Context(), &s3.GetObjectTaggingInput{Bucket: c.Bucket, Key: &key, VersionId: version})
	if err != nil {
		return "", err
	}
	tags := url.Values{}
	for _, tag := range tagging.TagSet {
		tags.Set(*tag.Key, *tag.Value)
	}
	return tags.Encode(), nil
}

// Want checks the content of an object, or the error code of its download.
func (c *Client) Want(key, want string) {
	c.T.Helper()
	_, got, err := c.Read(key, nil)
	if err != nil {
		got = Code(err)
	}
	if got != want {
		c.T.Errorf("%s has %d bytes, %.40q; want %d bytes, %.40q", key, len(got), got, len(want), want)
	}
}

// List returns the keys, and then the common prefixes.
func (c *Client) List(delimiter string) string {
	c.T.Helper()
	var names []string
	for pages := s3.NewListObjectsV2Paginator(c, &s3.ListObjectsV2Input{Bucket: c.Bucket, Delimiter: &delimiter}); pages.HasMorePages(); {
		page, err := pages.NextPage(c.T.Context())
		Must(c.T, err)
		for _, o := range page.Contents {
			names = append(names, *o.Key)
		}
		for _, p := range page.CommonPrefixes {
			names = append(names, *p.Prefix)
		}
	}
	return strings.Join(names, " ")
}

// Uploads returns the unfinished uploads.
func (c *Client) Uploads() (uploads []*Upload) {
	c.T.Helper()
	list, err := c.ListMultipartUploads(c.T.Context(), &s3.ListMultipartUploadsInput{Bucket: c.Bucket})
	Must(c.T, err)
	for _, u := range list.Uploads {
		uploads = append(uploads, c.Resume(*u.Key, *u.UploadId))
	}
	return uploads
}

// Upload is a multipart upload.
type Upload struct {
	*Client
	Key, ID string
	ETags   map[int32]string // of the parts that this value has sent
}

// Begin starts a multipart upload.
func (c *Client) Begin(key string) *Upload {
	c.T.Helper()
	out, err := c.CreateMultipartUpload(c.T.Context(), &s3.CreateMultipartUploadInput{Bucket: c.Bucket, Key: &key})
	Must(c.T, err)
	return c.Resume(key, *out.UploadId)
}

// Resume continues an upload that was started in another way.
func (c *Client) Resume(key, id string) *Upload { return &Upload{c, key, id, map[int32]string{}} }

// Send uploads a part.
func (u *Upload) Send(number int32, content string) error {
	etag, err := u.stream(number, strings.NewReader(content), len(content))
	if err == nil {
		u.ETags[number] = etag
	}
	return err
}

// stream sends an unsigned body without a checksum, as most clients other than the SDKs do.
func (u *Upload) stream(number int32, body io.Reader, size int) (etag string, _ error) {
	in := &s3.UploadPartInput{Bucket: u.Bucket, Key: &u.Key, UploadId: &u.ID, PartNumber: &number, Body: body, ContentLength: aws.Int64(int64(size))}
	out, err := u.UploadPart(u.T.Context(), in, Unsigned)
	if err != nil {
		return "", err
	}
	return *out.ETag, nil
}

// Unsigned is an option that lets a request have a body that cannot seek.
func Unsigned(o *s3.Options) {
	o.RequestChecksumCalculation = aws.RequestChecksumCalculationWhenRequired
	o.APIOptions = append(o.APIOptions, signer.SwapComputePayloadSHA256ForUnsignedPayloadMiddleware)
}

// Stall sends the first half of a part, which must be larger than the buffers of a socket. finish sends the rest.
func (u *Upload) Stall(number int32, content string) (finish func() error) {
	return u.stall(content, func(body io.Reader) error {
		_, err := u.stream(number, body, len(content))
		return err
	})
}

// StallPut is [Upload.Stall] for an object.
func (c *Client) StallPut(key, content string) (finish func() error) {
	return c.stall(content, func(body io.Reader) error {
		_, err := c.PutObject(c.T.Context(), &s3.PutObjectInput{Bucket: c.Bucket, Key: &key, Body: body, ContentLength: aws.Int64(int64(len(content)))}, Unsigned)
		return err
	})
}

func (c *Client) stall(content string, send func(io.Reader) error) (finish func() error) {
	body, sender := io.Pipe()
	result := make(chan error, 1)
	go func() {
		err := send(struct{ io.Reader }{body}) // the SDK sends a pipe without its length
		body.Close()
		result <- err
	}()
	_, err := io.WriteString(sender, content[:len(content)/2])
	Must(c.T, err)
	return func() error {
		_, _ = io.WriteString(sender, content[len(content)/2:]) // the result has the error
		sender.Close()
		return <-result
	}
}

// PutHalf ends the connection after half of a body, and returns the status of the response.
func (c *Client) PutHalf(target, content string) int {
	const unsigned = "UNSIGNED-PAYLOAD"
	r, err := http.NewRequest(http.MethodPut, "http://s3"+target, strings.NewReader(content))
	Must(c.T, err)
	r.Header.Set("X-Amz-Content-Sha256", unsigned)
	if c.owner != "" {
		r.Header.Set(fileprotocol.OwnerHeader, c.owner)
	}
	key := aws.Credentials{AccessKeyID: AccessKey, SecretAccessKey: Secret}
	Must(c.T, signer.NewSigner().SignHTTP(c.T.Context(), key, r, unsigned, "s3", "us-east-1", time.Now()))
	var whole bytes.Buffer
	Must(c.T, r.Write(&whole))
	conn, err := c.transport.DialContext(c.T.Context(), "", "")
	Must(c.T, err)
	defer conn.Close()
	_, err = conn.Write(whole.Next(whole.Len() - len(content)/2))
	Must(c.T, errors.Join(err, conn.(*net.UnixConn).CloseWrite()))
	response, err := http.ReadResponse(bufio.NewReader(conn), r)
	Must(c.T, err)
	defer response.Body.Close()
	if response.StatusCode == http.StatusInternalServerError {
		c.transport.report(r)
	}
	return response.StatusCode
}

// SendAll uploads parts, from number 1 on.
func (u *Upload) SendAll(parts ...string) *Upload {
	u.T.Helper()
	for i, content := range parts {
		Must(u.T, u.Send(int32(i+1), content))
	}
	return u
}

// Completion returns the request that completes the upload with the given parts.
func (u *Upload) Completion(numbers ...int32) *s3.CompleteMultipartUploadInput {
	list := &types.CompletedMultipartUpload{}
	for _, n := range numbers {
		list.Parts = append(list.Parts, types.CompletedPart{PartNumber: &n, ETag: aws.String(u.ETags[n])})
	}
	return &s3.CompleteMultipartUploadInput{Bucket: u.Bucket, Key: &u.Key, UploadId: &u.ID, MultipartUpload: list}
}

// Complete completes the upload with the given parts.
func (u *Upload) Complete(numbers ...int32) error {
	_, err := u.CompleteMultipartUpload(u.T.Context(), u.Completion(numbers...))
	return err
}

// Abort aborts the upload.
func (u *Upload) Abort() error {
	_, err := u.AbortMultipartUpload(u.T.Context(), &s3.AbortMultipartUploadInput{Bucket: u.Bucket, Key: &u.Key, UploadId: &u.ID})
	return err
}
