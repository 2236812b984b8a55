package api

import (
	"strings"
	"testing"
)

func TestCallersFindWhatTheirPoliciesName(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	prefix := `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:ListBucket","Resource":"arn:aws:s3:::photos","Condition":{"StringLike":{"s3:prefix":"2026/may/*"}}}]}`
	alice := w.user("alice", prefix, allow("s3:GetObject", "arn:aws:s3:::photos/2026/may/*"), allow("s3:PutObject", "arn:aws:s3:::photos/in-*"), allow("s3:GetObject", "arn:aws:s3:::photos/a.jpg"),
		allow("s3:GetObject", "arn:aws:s3:::photos/secret/*"), deny("s3:*", "arn:aws:s3:::photos/secret/*"), deny("s3:*", "arn:aws:s3:::photos/closed/*"),
		`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:*","Resource":"arn:aws:s3:::photos/home/${aws:username}/*"}]}`)
	for _, row := range []struct {
		resource, named, access string
	}{
		{"s3://photos", "photos/2026/ photos/a.jpg photos/home/", "list conditional"},
		{"s3://photos/2026/", "photos/2026/may/", ""},
		{"s3://photos/2026/may/", "", "read all, list all"},
		{"s3://photos/home/", "photos/home/alice/", ""},
		{"s3://photos/secret/", "", "read no"},
		{"s3://photos-2/", "", ""},
	} {
		answer := w.mustJSON(alice, "GET", "/v1/caller/access?resource="+row.resource, "")
		var named []string
		for _, name := range answer["named"].([]any) {
			named = append(named, name.(string))
		}
		if got := ways(answer["access"]); got != row.access {
			t.Errorf("%s: %s, want %s", row.resource, got, row.access)
		}
		if strings.Join(named, " ") != row.named {
			t.Errorf("%s names %v, want %s", row.resource, named, row.named)
		}
	}
	if answer := w.json(alice, "GET", "/v1/caller/access?resource=s3://ph*", ""); answer.status != 400 {
		t.Errorf("a pattern is no bucket: %d %s", answer.status, answer.body)
	}
}
