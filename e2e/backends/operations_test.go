package backends

import (
	"maps"
	"net/url"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/s3"
)

// shape is how a request selects an operation.
type shape struct {
	operation          s3.Operation
	method             string
	onBucket, onObject bool
	query              map[string]string
	copies             bool
}

// findShapes returns a shape for every operation, by trying the combinations of methods, targets and parameters.
func findShapes(t *testing.T) []shape {
	shapes := make([]shape, s3.NumOperations)
	shapes[s3.OpPostObject] = shape{operation: s3.OpPostObject, method: "POST", onBucket: true, onObject: true}
	var queries []map[string]string
	for _, selector := range []string{"", "id", "list-type", "annotationName", "partNumber"} {
		for _, subresource := range append([]string{"", "uploadId"}, subresources...) {
			query := pairs(subresource, ordinaryParameters[subresource], selector, ordinaryParameters[selector])
			delete(query, "")
			queries = append(queries, query)
		}
	}
	for _, copies := range []bool{false, true} {
		for _, query := range queries {
			for _, method := range []string{"GET", "HEAD", "PUT", "POST", "DELETE", "OPTIONS"} {
				for _, target := range [][2]string{{"b", "k"}, {"b", ""}, {"", ""}} {
					if o := s3.Identify(method, target[0], target[1], encode(query), copies); o != 0 && shapes[o].operation == 0 {
						shapes[o] = shape{o, method, target[0] != "", target[1] != "", query, copies}
					}
				}
			}
		}
	}
	for o := s3.Operation(1); o < s3.NumOperations; o++ {
		if shapes[o].operation == 0 {
			t.Fatalf("the generator cannot send %s: add its parameters to findShapes", o.Name())
		}
	}
	return shapes[1:]
}

func encode(query map[string]string) string {
	values := url.Values{}
	for name, value := range query {
		values.Set(name, value)
	}
	return values.Encode()
}

// documents are the bodies of operations. {NAME} is a field with the ordinary value NAME, which the generator can replace.
var documents = map[s3.Operation]string{
	s3.OpPutObject: "mine", s3.OpPostObject: "mine", s3.OpUploadPart: "mine",

	s3.OpCompleteMultipartUpload: `<CompleteMultipartUpload><Part><PartNumber>{1}</PartNumber><ETag>{` + mineETag + `}</ETag></Part></CompleteMultipartUpload>`,
	s3.OpPutObjectTagging:        tagging,
	s3.OpPutBucketTagging:        tagging,
	s3.OpPutObjectLegalHold:      `<LegalHold><Status>{ON}</Status></LegalHold>`,
	s3.OpPutObjectRetention:      `<Retention><Mode>{GOVERNANCE}</Mode><RetainUntilDate>{2100-01-01T00:00:00Z}</RetainUntilDate></Retention>`,
	s3.OpPutObjectAcl:            acl,
	s3.OpPutBucketAcl:            acl,
	s3.OpRestoreObject:           `<RestoreRequest><Days>{1}</Days><OutputLocation><S3><BucketName>{own}</BucketName><Prefix>{a}</Prefix></S3></OutputLocation></RestoreRequest>`,
	s3.OpSelectObjectContent: `<SelectObjectContentRequest><Expression>{select * from s3object}</Expression><ExpressionType>SQL</ExpressionType>` +
		`<InputSerialization><CSV/></InputSerialization><OutputSerialization><CSV/></OutputSerialization></SelectObjectContentRequest>`,
	s3.OpPutBucketVersioning: `<VersioningConfiguration><Status>{Suspended}</Status></VersioningConfiguration>`,
	s3.OpPutBucketCors:       `<CORSConfiguration><CORSRule><AllowedOrigin>{*}</AllowedOrigin><AllowedMethod>{GET}</AllowedMethod></CORSRule></CORSConfiguration>`,
	s3.OpPutBucketLogging:    `<BucketLoggingStatus><LoggingEnabled><TargetBucket>{own}</TargetBucket><TargetPrefix>{a}</TargetPrefix></LoggingEnabled></BucketLoggingStatus>`,
	s3.OpPutBucketWebsite:    `<WebsiteConfiguration><IndexDocument><Suffix>{index.html}</Suffix></IndexDocument><ErrorDocument><Key>{a}</Key></ErrorDocument></WebsiteConfiguration>`,
	s3.OpPutBucketReplication: `<ReplicationConfiguration><Role>{a}</Role><Rule><Status>Enabled</Status><Prefix>{a}</Prefix>` +
		`<Destination><Bucket>{arn:aws:s3:::own}</Bucket></Destination></Rule></ReplicationConfiguration>`,
	s3.OpPutBucketLifecycleConfiguration: `<LifecycleConfiguration><Rule><ID>{a}</ID><Status>Enabled</Status><Filter><Prefix>{a}</Prefix></Filter>` +
		`<Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>`,
	s3.OpCreateBucket: `<CreateBucketConfiguration><LocationConstraint>{us-east-1}</LocationConstraint></CreateBucketConfiguration>`,
}

const (
	mineETag = `"918b81db5e91d031548b963c93845e5b"`
	tagging  = `<Tagging><TagSet><Tag><Key>{class}</Key><Value>{public}</Value></Tag></TagSet></Tagging>`
	acl      = `<AccessControlPolicy><Owner><ID>{gateway}</ID></Owner><AccessControlList></AccessControlList></AccessControlPolicy>`
)

// fillDocument returns a document whose fields have their ordinary values, except the one with the given number.
func fillDocument(template string, field int, value string) string {
	parts := strings.FieldsFunc(template, func(c rune) bool { return c == '{' || c == '}' })
	if at := 2*field + 1; field >= 0 && at < len(parts) {
		parts[at] = escapeXML(value)
	}
	return strings.Join(parts, "")
}

// deletion returns the body of DeleteObjects for one object.
func deletion(fields map[string]string) string {
	text := "<Delete><Object>"
	for _, name := range s3.DeletionFields() {
		if value, found := fields[name]; found {
			text += "<" + name + ">" + escapeXML(value) + "</" + name + ">"
		}
	}
	return text + "</Object></Delete>"
}

// newRequest returns an ordinary request of that shape in the user's area.
func (s shape) newRequest(a area, upload string) request {
	r := request{method: s.method, query: pairs(), header: pairs(), body: fillDocument(documents[s.operation], -1, "")}
	maps.Copy(r.query, s.query)
	if s.onBucket {
		r.bucket = a.bucket
	}
	if s.onObject {
		r.key = a.folder + "mine"
	}
	if s.copies {
		r.header["X-Amz-Copy-Source"] = a.bucket + "/" + a.folder + "source"
	}
	if r.query["uploadId"] != "" {
		r.query["uploadId"] = upload
	}
	switch s.operation {
	case s3.OpPostObject:
		r.form = pairs()
	case s3.OpDeleteObjects:
		r.body = deletion(pairs("Key", a.folder+"mine"))
	case s3.OpGetObjectAttributes:
		r.header["X-Amz-Object-Attributes"] = "ETag"
	case s3.OpSelectObjectContent:
		r.query["select-type"] = "2"
	case s3.OpListObjects, s3.OpListObjectsV2, s3.OpListObjectVersions, s3.OpListMultipartUploads:
		r.query["prefix"] = a.folder
	}
	return r
}

func (r request) clone() request {
	r.query, r.header, r.form = maps.Clone(r.query), maps.Clone(r.header), maps.Clone(r.form)
	return r
}
