package s3_test

import (
	"slices"
	"testing"

	"github.com/doorward/doorward/authz/s3"
)

// TestConditionalWriteNeedsReadPermission: the answer to a write with an ETag tells whether the object has it.
func TestConditionalWriteNeedsReadPermission(t *testing.T) {
	const tag = `"0123"`
	list := func(condition string) *s3.Request {
		return withBody(signedRequest("POST", "/b1?delete"), "<Delete><Object><Key>a</Key></Object><Object><Key>k</Key>"+condition+"</Object></Delete>")
	}
	for _, row := range []struct {
		name string
		req  *s3.Request
		want s3.Action
	}{
		{"an upload over an ETag", signedRequest("PUT", "/b1/k", h("If-Match", tag)), s3.GetObject},
		{"an upload unless there is an ETag", signedRequest("PUT", "/b1/k", h("If-None-Match", tag)), s3.GetObject},
		{"an upload over anything", signedRequest("PUT", "/b1/k", h("If-Match", "*")), 0},
		{"an upload over nothing", signedRequest("PUT", "/b1/k", h("If-None-Match", "*")), 0},
		{"a list of ETags", signedRequest("PUT", "/b1/k", h("If-None-Match", "*, "+tag)), s3.GetObject},
		{"an empty one", signedRequest("PUT", "/b1/k", h("If-Match", "")), s3.GetObject},
		{"the beginning of parts", signedRequest("POST", "/b1/k?uploads", h("If-Match", tag)), s3.GetObject},
		{"the end of parts", signedRequest("POST", "/b1/k?uploadId=u", h("If-Match", tag)), s3.GetObject},
		{"the end of parts over nothing", signedRequest("POST", "/b1/k?uploadId=u", h("If-None-Match", "*")), 0},
		{"a deletion", signedRequest("DELETE", "/b1/k", h("If-Match", tag)), s3.GetObject},
		{"that of a version", signedRequest("DELETE", "/b1/k?versionId=v", h("If-Match", tag)), s3.GetObjectVersion},
		{"that of anything", signedRequest("DELETE", "/b1/k", h("If-Match", "*")), 0},
		{"one of a list", list("<ETag>0123</ETag>"), s3.GetObject},
		{"one of a list by size", list("<Size>5</Size>"), s3.GetObject},
		{"one of a list by time", list("<VersionId>v</VersionId><LastModifiedTime>x</LastModifiedTime>"), s3.GetObjectVersion},
		{"one of a list of anything", list("<ETag>*</ETag>"), 0},
	} {
		var res s3.Result
		if err := newMapper(t).Map(row.req, &res); err != nil {
			t.Errorf("%s: %v", row.name, err)
			continue
		}
		reads := func(n s3.Need) bool { return n.Action == s3.GetObject || n.Action == s3.GetObjectVersion }
		at := slices.IndexFunc(res.Needs, reads)
		switch {
		case at < 0 != (row.want == 0):
			t.Errorf("%s needs %+v", row.name, res.Needs)
		case at >= 0 && (res.Needs[at].Action != row.want || res.Needs[at].Resource != "arn:aws:s3:::b1/k" || res.Needs[at].Group != res.Needs[at-1].Group):
			t.Errorf("%s needs %+v", row.name, res.Needs[at])
		}
	}
}
