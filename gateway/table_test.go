package gateway

import (
	"encoding/json"
	"net/http"
	"os/exec"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
)

// TestFieldsThatS3DoesNotHaveStayHere: servers obey them if their own key signs them.
func TestFieldsThatS3DoesNotHaveStayHere(t *testing.T) {
	t.Parallel()
	as := user(t, "sly", everything)
	for _, row := range []struct{ name, value, refused string }{
		{"X-Amz-Meta-Snowball-Auto-Extract", "true", "InvalidArgument"}, // MinIO unpacks a tar into any key
		{"X-Amz-Meta-Minio-Snowball-Prefix", "other", "InvalidArgument"},
		{"x-amz-meta-SNOWBALL-auto-extract", "true", "InvalidArgument"},
		{"X-Amz-Replication-Status", "REPLICA", ""}, // MinIO deletes what is locked
		{"X-Amz-Source-Replication", "x", ""},
		{"X-Minio-Source-Mtime", "2020-01-01T00:00:00Z", ""},
		{"X-Rgw-Replicated-At", "x", ""},
		{"X-Amz-Storage_class", "x", "InvalidArgument"},
		{"Expect", "100-continue", ""}, // Ceph takes the body for the next request
		{"X-Amz-Meta-Colour", "blue", "passes"},
		{"X-Amz-Storage-Class", "STANDARD", "passes"},
		{"X-Amz-Checksum-Crc32c", "AAAAAA==", "passes"},
	} {
		for _, moved := range []bool{false, true} { // into the query, as presigning clients do
			if moved && !strings.HasPrefix(row.name, "X-Amz-") {
				continue
			}
			target, fields := "/bucket/k", []string{row.name, row.value}
			if moved {
				target, fields = target+"?"+row.name+"="+row.value, nil
			}
			behind := &server{}
			status, body := send(t, request(t, as, "PUT", front(t, behind, func(c *Config) { c.Trailers = new(true) }), target, sigv4.UnsignedPayload, strings.NewReader("x"), fields...))
			if row.refused == "InvalidArgument" {
				if status != http.StatusBadRequest || !strings.Contains(body, "<Code>InvalidArgument</Code>") || len(behind.got) > 0 {
					t.Errorf("%s (moved: %v): %d %s, and the server got %+v", row.name, moved, status, body, behind.got)
				}
				continue
			}
			if status != http.StatusOK || len(behind.got) != 1 {
				t.Errorf("%s (moved: %v): %d %s", row.name, moved, status, body)
			} else if got := behind.got[0].header.Get(row.name) != ""; got != (row.refused == "passes" && !(moved && strings.Contains(row.name, "Checksum"))) || strings.Contains(behind.got[0].target, "?") {
				t.Errorf("%s (moved: %v) reached the server: %v", row.name, moved, got)
			}
		}
	}
}

// model prints the header fields and parameters of S3's API as AWS publishes it with its SDKs.
const model = `
import botocore.session, json
s = botocore.session.get_session().get_service_model("s3")
found = {"header": {}, "querystring": {}}
for name in s.operation_names:
    shape = s.operation_model(name).input_shape
    for member in (shape.members.values() if shape else ()):
        where = member.serialization.get("location")
        if where in found: found[where].setdefault(member.serialization["name"], []).append(name)
print(json.dumps(found))`

// TestTheTableHasWhatS3Has, and nothing else.
func TestTheTableHasWhatS3Has(t *testing.T) {
	t.Parallel()
	text, err := exec.Command("/usr/bin/python3", "-c", model).Output()
	if err != nil {
		t.Skip("needs botocore, which comes with the AWS command line: ", err)
	}
	var found struct {
		Header      map[string][]string
		Querystring map[string][]string
	}
	if err := json.Unmarshal(text, &found); err != nil || len(found.Header) < 50 {
		t.Fatal(len(found.Header), err)
	}
	// Servers refuse the first without a checksum. The gateway sets or answers the others itself, and it does not know these operations.
	ours := " X-Amz-Sdk-Checksum-Algorithm Content-Length X-Amz-Copy-Source X-Amz-Expected-Bucket-Owner X-Amz-Source-Expected-Bucket-Owner "
	unknown := map[string]bool{"CreateSession": true, "RenameObject": true, "WriteGetObjectResponse": true}
	for name, operations := range found.Header {
		name = http.CanonicalHeaderKey(name)
		if want := !unknown[operations[0]] && !strings.Contains(ours, " "+name+" "); s3.SendsHeader(name) != want {
			t.Errorf("%s of %s goes on: %v, want %v", name, operations, !want, want)
		}
	}
	for name, operations := range found.Querystring {
		if !s3.SendsParameter(name) {
			t.Errorf("the parameter %s of %s does not go on", name, operations)
		}
	}
	for _, name := range []string{"x-minio-extract", "lambdaArn", "events", "rgwx-stat", "replication-reset", "x-id", "_", "v", ""} {
		if s3.SendsParameter(name) || s3.SendsHeader(http.CanonicalHeaderKey(name)) {
			t.Errorf("%q goes on", name)
		}
	}
}
