package sidecar

import (
	"strings"
	"testing"
)

// TestAKeptHostIsAllowedInEveryReading asks about requests that go on to an S3 server with the
// client's Host, which may take the bucket from it.
func TestAKeptHostIsAllowedInEveryReading(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	mine := w.user("mine", document(`{"Effect":"Allow","Action":"s3:*","Resource":["arn:aws:s3:::mine","arn:aws:s3:::mine/*"]}`))
	all := w.user("all", document(`{"Effect":"Allow","Action":"s3:*","Resource":"*"}`))
	w.key(mine.Ref(), "AKIAMINE")
	w.key(all.Ref(), "AKIAALL")
	set := w.sidecar(func(c *Config) { c.Endpoints = []string{"s3.example.org"} })
	none := w.sidecar(func(c *Config) { c.Endpoints = []string{} })
	w.caughtUp(w.auth)
	for _, row := range []struct {
		name    string
		of      *Authorizer
		key     string
		host    string
		allowed bool
	}{
		{"the bucket of the host is another's", w.auth, "AKIAMINE", "other.s3.example.org", false},
		{"and so with a port, a dot at the end and capitals", w.auth, "AKIAMINE", "Other.S3.Example.org.:9000", false},
		{"and below an address", w.auth, "AKIAMINE", "other.10.0.0.1", false},
		{"and below one name", w.auth, "AKIAMINE", "other.minio", false},
		{"and with a dot in the bucket", w.auth, "AKIAMINE", "my.other.minio", false},
		{"the caller may do that in any bucket", w.auth, "AKIAALL", "other.s3.example.org", true},
		{"no bucket is called s3, and no server org", w.auth, "AKIAMINE", "s3.example.org", true},
		{"an address", w.auth, "AKIAMINE", "10.0.0.1:9000", true},
		{"an address of version 6", w.auth, "AKIAMINE", "[2001:db8::1]:9000", true},
		{"one name", w.auth, "AKIAMINE", "localhost:9000", true},
		{"the server's names are known", set, "AKIAMINE", "storage.example.org", true},
		{"the bucket that they say is another's", set, "AKIAMINE", "other.s3.example.org", false},
		{"the server takes no bucket from the host", none, "AKIAMINE", "other.s3.example.org", true},
	} {
		q := w.signed(cred(row.key), "GET", "/mine/secret", "Host", row.host)
		q.HostKept = true
		var d Decision
		row.of.Authorize(t.Context(), q, &d)
		if d.Allowed() != row.allowed {
			t.Errorf("%s: %v %s", row.name, d.Effect, d.Message())
		}
		if d.Allowed() && (row.of == w.auth) && (d.Bucket != "mine" || d.Key != "secret") {
			t.Errorf("%s: decided about %s/%s", row.name, d.Bucket, d.Key)
		}
		if !d.Allowed() && row.of == w.auth && !strings.Contains(d.Message(), "Set the sidecar's endpoints") {
			t.Errorf("%s: the message names no remedy: %s", row.name, d.Message())
		}
	}

	q := w.signed(cred("AKIAMINE"), "GET", "/mine/secret", "Host", "other.s3.example.org")
	var d Decision
	w.auth.Authorize(t.Context(), q, &d)
	if !d.Allowed() {
		t.Errorf("a server that takes the bucket of the answer: %s", d.Message())
	}
}

// TestAListBelowAKeptHostIsAnsweredAsAWhole, since the S3 server may delete in another bucket.
func TestAListBelowAKeptHostIsAnsweredAsAWhole(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.key(w.user("mine", document(`{"Effect":"Allow","Action":"s3:*","Resource":["arn:aws:s3:::mine","arn:aws:s3:::mine/*"]}`)).Ref(), "AKIAMINE")
	w.caughtUp(w.auth)
	for host, want := range map[string]bool{"other.s3.example.org": false, "s3.example.org": true} {
		q := w.signed(cred("AKIAMINE"), "POST", "/mine?delete", "Host", host)
		q.HostKept, q.HasBody, q.Body = true, true, []byte("<Delete><Object><Key>a</Key></Object></Delete>")
		answers := 0
		w.auth.AuthorizeObjects(t.Context(), q, new(Decision), func(d *Decision) {
			answers++
			if d.Each || d.Allowed() != want {
				t.Errorf("%s: %v, each %v: %s", host, d.Effect, d.Each, d.Message())
			}
		})
		if answers != 1 {
			t.Errorf("%s: %d answers", host, answers)
		}
	}
}
