package backends

import (
	"crypto/md5"
	"encoding/base64"
	"net/http"
	"os"
	"strings"
	"testing"
)

const selectRequest = `<SelectObjectContentRequest><Expression>select * from S3Object</Expression><ExpressionType>SQL</ExpressionType>
<InputSerialization><CSV/></InputSerialization><OutputSerialization><CSV/></OutputSerialization></SelectObjectContentRequest>`

// rejection is a request for an operation that the gateway forwards, and the S3 server's response.
type rejection struct {
	operation string
	request   request
	status    int
	text      string // part of the body
}

func TestTheManualNamesTheOperationsThatVersitygwRejects(t *testing.T) {
	t.Parallel()
	key := newBackendKey()
	s := startGateway(t, startVersitygw(t, shortTempDir(t), key).URL, key)
	s.gateway.do(t, request{method: "PUT", bucket: "lab"})
	s.gateway.do(t, request{method: "PUT", bucket: "lab", key: "a", body: "1,2\n"})
	restore := request{method: "POST", bucket: "lab", key: "a", query: pairs("restore", ""), body: "<RestoreRequest><Days>1</Days></RestoreRequest>"}
	query := request{method: "POST", bucket: "lab", key: "a", query: pairs("select", "", "select-type", "2"), body: selectRequest}
	checkRejections(t, s.gateway, "versitygw", []rejection{
		{"RestoreObject", restore, http.StatusNotImplemented, "NotImplemented"},
		{"SelectObjectContent", query, http.StatusOK, "NotImplemented"},
	})
}

func TestTheManualNamesTheOperationsThatTheSharedModeRejects(t *testing.T) {
	t.Parallel()
	s := startShared(t, newSharedDir(t, ""))
	s.alice.do(t, request{method: "PUT", bucket: "lab", key: "alice/a", body: "a"})
	put := func(key, subresource, body string) request {
		sum := md5.Sum([]byte(body))
		header := pairs("Content-MD5", base64.StdEncoding.EncodeToString(sum[:]))
		return request{method: "PUT", bucket: "lab", key: key, query: pairs(subresource, ""), header: header, body: body}
	}
	const (
		versioning = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
		lock       = "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>"
		hold       = "<LegalHold><Status>ON</Status></LegalHold>"
		retention  = "<Retention><Mode>GOVERNANCE</Mode><RetainUntilDate>2100-01-01T00:00:00Z</RetainUntilDate></Retention>"
		reason     = "no versioning and no Object Lock"
	)
	checkRejections(t, s.alice, "the shared mode", []rejection{
		{"PutBucketVersioning", put("", "versioning", versioning), http.StatusNotImplemented, reason},
		{"PutObjectLockConfiguration", put("", "object-lock", lock), http.StatusNotImplemented, reason},
		{"PutObjectLegalHold", put("alice/a", "legal-hold", hold), http.StatusNotImplemented, reason},
		{"PutObjectRetention", put("alice/a", "retention", retention), http.StatusBadRequest, "missing Object Lock Configuration"},
		{"ListObjectVersions", request{method: "GET", bucket: "lab", query: pairs("versions", "")}, http.StatusOK, "<Key>alice/a</Key>"},
	})
}

// checkRejections sends each request, and requires its operation in the manual's row that begins with server.
func checkRejections(t *testing.T, gateway endpoint, server string, rejections []rejection) {
	page, err := os.ReadFile("../../docs/reference/gateway-operations.md")
	must(t, err)
	_, row, _ := strings.Cut(string(page), "\n| "+server)
	row, _, _ = strings.Cut(row, "\n")
	for _, r := range rejections {
		gateway.want(t, r.request, r.status, r.text)
		if !strings.Contains(row, r.operation) {
			t.Errorf("gateway-operations.md lacks %s in the row for %s", r.operation, server)
		}
	}
}
