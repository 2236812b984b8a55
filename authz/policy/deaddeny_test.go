package policy_test

import (
	"testing"

	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/s3"
)

func TestFindDeadDenies(t *testing.T) {
	const deletion, objects = `"Action":"s3:DeleteObject",`, `"Resource":"arn:aws:s3:::b/*"`
	for elements, want := range map[string]int{
		deletion + objects:                                            0,
		deletion + `"Resource":"arn:aws:s3:::b"`:                      1,
		deletion + `"Resource":"arn:aws:s3:::b/"`:                     1,
		deletion + `"Resource":"arn:aws:s3:::b/${Folder}/*"`:          1,
		deletion + `"Resource":["arn:aws:s3:::b","arn:aws:s3:::b/*"]`: 0,
		deletion + `"NotResource":"arn:aws:s3:::b/"`:                  0,
		deletion + `"NotResource":"*"`:                                1,

		`"Action":["s3:DeleteObject","s3:DeleteBucket"],` + objects: 1,
		`"Action":"s3:DeleteObjects",` + objects:                    1,
		`"NotAction":"s3:DeleteObjects",` + objects:                 0,
		`"Action":"s3:ListAllMyBuckets",` + objects:                 1,
		`"Action":"s3api:GetObject",` + objects:                     1,
		`"Action":"s3:GetObjectVersionAnnotation",` + objects:       1,

		deletion + objects + `,"Condition":{"Bool":{"aws:SecureTransport":"false"}}`:                                     0,
		deletion + objects + `,"Condition":{"Bool":{"aws:SecureTransprot":"false"}}`:                                     1,
		deletion + objects + `,"Condition":{"StringEquals":{"s3:ExistingObjectTag/a":"b"}}`:                              1,
		deletion + objects + `,"Condition":{"StringNotEquals":{"s3:prefix":"a"},"Bool":{"aws:SecureTransport":"false"}}`: 0,
	} {
		text := `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*",` + elements + `},{"Effect":"Deny","Principal":"*",` + elements + `}]}`
		d, err := policy.Parse([]byte(text), policy.Resource)
		if err != nil {
			t.Fatal(err)
		}
		if got := policy.FindDeadDenies(d, s3.Carries); len(got) != want || want > 0 && got[0].Statement != 1 {
			t.Errorf("%s: %v, want %d in the second statement", elements, got, want)
		}
	}
}
