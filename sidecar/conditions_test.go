package sidecar

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
)

func TestADenialHasTheConditionValuesThatWereRead(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const allowIf = `{"Effect":"Allow","Action":"s3:*","Resource":"arn:aws:s3:::`
	alice := w.user("alice", document(allowIf+`referer/*","Condition":{"StringLike":{"aws:Referer":"https://right/*"}}}`,
		allowIf+`tagged/*","Condition":{"StringEquals":{"s3:RequestObjectTag/class":"public"}}}`))
	w.key(alice.Ref(), "AKIAALICE")
	w.store.Write(iam.Change{Bucket: &iam.Bucket{Name: "theirs", Account: "111111111111",
		Policy: document(`{"Effect":"Deny","Principal":"*","Action":"s3:*","Resource":"*","Condition":{"StringNotEquals":{"aws:Referer":"x"}}}`)}})
	w.caughtUp(w.auth)
	for _, row := range []struct{ name, method, target, header, value, want string }{
		{"a prefix", "GET", "/bucket?list-type=2&prefix=a%2F&delimiter=%2F", "Referer", "unread", "s3:prefix\ta/\ns3:delimiter\t/\n"},
		{"a header", "GET", "/referer/a", "Referer", "https://wrong/", "s3:prefix\naws:Referer\thttps://wrong/\n"},
		{"an absent header", "GET", "/referer/a", "User-Agent", "unread", "s3:prefix\naws:Referer\n"},
		{"a presigned URL", "GET", "/referer/a", "Referer", "https://wrong/?X-Amz-Signature=1", "s3:prefix\n"},
		{"a link", "GET", "/referer/a", "Referer", "https://wrong/-/AKIA.SECRET/b/", "s3:prefix\n"},
		{"a long value", "GET", "/referer/a", "Referer", strings.Repeat("x", iam.MaxConditions), "s3:prefix\n"},
		{"a tag", "PUT", "/tagged/a", "X-Amz-Tagging", "class=draft&unread=1", "s3:prefix\ns3:RequestObjectTag/class\tdraft\n"},
		{"another account's policy", "GET", "/theirs/a", "Referer", "y", "s3:prefix\n"},
	} {
		var d Decision
		w.auth.Authorize(t.Context(), w.signed(cred("AKIAALICE"), row.method, row.target, row.header, row.value), &d)
		if got := w.auth.Refusals(1)[0].Conditions; d.Allowed() || strings.Replace(string(got), "aws:SecureTransport\tfalse\n", "", 1) != row.want {
			t.Errorf("%s: %v with %q, want %q", row.name, d.Effect, got, row.want)
		}
	}
}
