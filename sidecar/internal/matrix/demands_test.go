package matrix_test

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/internal/matrix"
)

// TestNoInterfaceTakesForEncryptedWhatTheServerMayNot puts uploads by somebody who has to encrypt. Of a field that is there
// twice, servers take the first or the last, and many take none that stands in the query: the gateway makes a header of it.
func TestNoInterfaceTakesForEncryptedWhatTheServerMayNot(t *testing.T) {
	w, err := matrix.New(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	u := &iam.User{Account: iam.FirstAccount, Name: "careful", Path: "/", ID: "AIDACAREFUL", Status: iam.Active, Inline: []iam.InlinePolicy{{Name: "p", Document: `{"Version":"2012-10-17","Statement":[
		{"Effect":"Allow","Action":"s3:*","Resource":"*"},
		{"Effect":"Deny","Action":"s3:PutObject","Resource":"*","Condition":{"StringNotEquals":{"s3:x-amz-server-side-encryption":"AES256"}}}]}`}}}
	as := sigv4.Credentials{AccessKeyID: "AKIACAREFUL", Secret: "secret"}
	w.Store.Secret(as.AccessKeyID, as.Secret)
	w.Store.Write(iam.Change{User: u}, iam.Change{AccessKey: &iam.AccessKey{ID: as.AccessKeyID, Secret: iam.Sealed(as.Secret), Owner: u.Ref(), Status: iam.Active}})
	if err := w.Sidecar.Wait(t.Context(), w.Store.View().Index()); err != nil {
		t.Fatal(err)
	}
	all := interfaces(t, w)
	const name = "X-Amz-Server-Side-Encryption"
	encrypted, empty := [2]string{name, "AES256"}, [2]string{name, ""}
	for _, tt := range []struct {
		name    string
		query   string
		headers [][2]string
		allowed func(of string) bool
	}{
		{"a header", "", [][2]string{encrypted}, func(string) bool { return true }},
		{"nothing", "", nil, func(string) bool { return false }},
		{"an empty header", "", [][2]string{empty}, func(string) bool { return false }},
		{"an empty header before the other", "", [][2]string{empty, encrypted}, func(string) bool { return false }},
		{"an empty header behind the other", "", [][2]string{encrypted, empty}, func(string) bool { return false }},
		{"a header and an empty parameter", "?" + name + "=", [][2]string{encrypted}, func(string) bool { return false }},
		{"a parameter and an empty header", "?" + name + "=AES256", [][2]string{empty}, func(string) bool { return false }},
		{"a parameter", "?" + name + "=AES256", nil, func(of string) bool { return !strings.HasPrefix(of, "/auth") }},
	} {
		c := &matrix.Case{Who: as, Method: "PUT", Target: "/unrecorded/a" + tt.query, Bucket: "unrecorded", Headers: tt.headers, Remote: netip.MustParseAddr("192.0.2.1")}
		for _, i := range all {
			switch i.Name {
			case "MinIO", "RustFS", "a server that verifies on the socket", // say themselves what they take it for
				"Keystone behind nginx": // which is asked by itself
				continue
			}
			if allowed, why := i.Allows(c); allowed != tt.allowed(i.Name) {
				t.Errorf("%s: %s answers %v, want %v: %s", tt.name, i.Name, allowed, !allowed, why)
			}
		}
	}
}
