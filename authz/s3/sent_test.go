package s3

import (
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/head"
)

func TestForeign(t *testing.T) {
	for name, want := range map[string]bool{
		"X-Copy-From": true, "x_copy_from": true, "X-Copy-From-Account": true, "X-Object-Manifest": true, "X-Container-Read": true, "X-Minio-Force-Delete": true, "Seaweed-A": true, "X-Auth-Token": true, "X_Storage_Token": true, "X-Auth-Principal": false,
		"X-Amz-Copy-Source": false, "X-Amz-Meta-X-Copy-From": false, "X-Forwarded-For": false, "X-Request-Id": false, "X": false, "": false, "Host": false,
		"X.Copy.From": true, "X.Amz_Copy-Source": true, "If.Match": true, "X-Amz-Meta-A.b": false,
		"Upgrade": true, "Upgrade-Insecure-Requests": false, // which browsers send
	} {
		if got := Foreign(name); got != want {
			t.Errorf("%q: %v", name, got)
		}
	}
}

// Only a gateway drops the value. The server behind another caller would receive it.
func TestASidecarRejectsASubresourceWithAValue(t *testing.T) {
	for _, isFiltered := range []bool{false, true} {
		var r Result
		err := testMapper(t).Map(&Request{Method: "POST", Host: "s3.example.net", Target: "/b1/k?uploads=1", QueryFiltered: isFiltered}, &r)
		if (err == nil) != isFiltered {
			t.Errorf("with QueryFiltered %v: %v", isFiltered, err)
		}
	}
}

// Foreign does not examine the fields that package head knows.
func TestNoKnownFieldIsForeign(t *testing.T) {
	for f := head.Field(1); int(f) < head.Fields; f++ {
		name := strings.TrimSuffix(f.Line(), ":")
		if head.Of(name) != f {
			t.Fatalf("%q is not the name of field %d", name, f)
		}
		if name == upgrade || slices.ContainsFunc(foreignFields, func(prefix string) bool { return strings.HasPrefix(name, prefix) }) {
			t.Errorf("%s is known and foreign", name)
		}
		if dotted := strings.ReplaceAll(name, "-", "."); dotted != name && !Foreign(dotted) {
			t.Errorf("%s is not foreign", dotted)
		}
	}
}

// TestAServerMayNotKnowTheSubresource: to PUT an annotation is to PUT the object for one that does not.
func TestAServerMayNotKnowTheSubresource(t *testing.T) {
	m, err := New(Config{OtherHosts: true})
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range []struct {
		method, target string
		needs          []Action
	}{
		{"GET", "/bucket/k?annotation", []Action{ListObjectAnnotations, GetObject}},
		{"PUT", "/bucket/k?annotation&annotationName=a", []Action{PutObjectAnnotation, PutObject}},
		{"DELETE", "/bucket/k?annotation&annotationName=a&versionId=v", []Action{DeleteObjectAnnotation, DeleteObjectVersion}},
		{"GET", "/bucket?abac", []Action{GetBucketAbac, ListBucket}},
		{"DELETE", "/bucket?metadataConfiguration", []Action{DeleteBucketMetadataTableConfiguration, DeleteBucket}},
		{"POST", "/bucket?metadataTable", []Action{CreateBucketMetadataTableConfiguration}},
		{"GET", "/bucket/k?tagging", []Action{GetObjectTagging}},
	} {
		for _, forwarded := range []bool{false, true} {
			var r Result
			if err := m.Map(&Request{Method: row.method, Target: row.target, Host: "h", SourceRewritten: forwarded}, &r); err != nil {
				t.Fatal(row.target, err)
			}
			want := row.needs
			if !forwarded {
				want = want[:1]
			}
			var got []Action
			for _, n := range r.Needs {
				got = append(got, n.Action)
			}
			if newer := len(row.needs) > 1 || row.method == "POST"; NamesNewer(row.target) != newer {
				t.Errorf("%s is newer: %v", row.target, !newer)
			}
			if !slices.Equal(got, want) {
				t.Errorf("%s %s, forwarded %v: %v, want %v", row.method, row.target, forwarded, got, want)
			}
		}
	}
}
