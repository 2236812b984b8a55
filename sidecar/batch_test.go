package sidecar

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/lockout"
	"github.com/doorward/doorward/sidecar/protocol"
	"github.com/doorward/doorward/sidecar/replica"
)

// answerFrame answers the checks in body as a connection does if ctx is [replica.Impatient],
// and otherwise one by one.
func answerFrame(ctx context.Context, a *Authorizer, items int, body string) (*frameWork, error) {
	w := &frameWork{authorizer: a}
	w.Begin(protocol.Header{Type: protocol.TypeCheck, Items: uint16(items)}, body, false)
	done, err := w.answer(ctx)
	if err == nil && !done {
		w = w.Rest().(*frameWork)
		_, err = w.answer(context.Background())
	}
	return w, err
}

func appendChecks(t testing.TB, checks ...protocol.Check) (body []byte) {
	for i := range checks {
		var err error
		if body, err = checks[i].Append(body); err != nil {
			t.Fatal(err)
		}
	}
	return body
}

func (w *world) check(c sigv4.Credentials, method, target string) protocol.Check {
	q := w.signed(c, method, target)
	return protocol.Check{Method: q.Method, Target: q.Target, Headers: q.Headers, Remote: "192.0.2.1"}
}

// FuzzBatch: a frame has the answers that its checks have one by one, and so many
// decisions are told. Each byte of picks is a check; the byte of the frame at at is damaged.
func FuzzBatch(f *testing.F) {
	var told []string
	w := newWorld(f, func(c *Config) {
		c.Lockout = lockout.Config{Attempts: -1}
		c.Events.Decided = func(d *Decision) { told = append(told, fmt.Sprint(d.AccessKey, d.Action, d.Resource, d.Why())) }
	})
	alice := w.user("alice", document(readAll, noSecret))
	w.key(alice.Ref(), "AKIAALICE")
	session := w.session(alice, "ASIAALICE")
	young := keyOf(alice.Ref(), "AKIAYOUNG")
	young.Created = iam.At(noon)
	w.store.Secret(young.ID, "akiayoung")
	w.store.Write(iam.Change{AccessKey: young})
	w.caughtUp(w.auth)
	form := []protocol.Pair{{Name: "Host", Value: "s3.example"}, {Name: "Content-Type", Value: "multipart/form-data; boundary=x"}}
	kinds := []protocol.Check{
		w.check(cred("AKIAALICE"), "GET", "/bucket/x"), w.check(cred("AKIAALICE"), "PUT", "/bucket/x"), w.check(session, "GET", "/bucket/y"),
		w.check(cred("AKIAALICE"), "GET", "/bucket/secret/x"), w.check(sigv4.Credentials{}, "GET", "/bucket/x"),
		w.check(cred("AKIAALICE"), "POST", "/bucket?delete"), {Method: "POST", Target: "/bucket", Headers: form}, {Method: "GET", Target: "no path"},
		w.check(cred("AKIAYOUNG"), "GET", "/bucket/x"),
		// These have to wait.
		w.check(cred("AKIANOBODY"), "GET", "/bucket/x"), w.check(cred("AKIAYOUNG"), "PUT", "/bucket/x"),
		w.check(sigv4.Credentials{AccessKeyID: "AKIAALICE", Secret: "guess"}, "GET", "/bucket/x"),
	}
	all := "\x00\x01\x02\x03\x04\x05\x06\x07\x08"
	for _, picks := range []string{"", "\x00", all, all[:batchSize], all + all, all + "\x09" + all, "\x0a" + all, all[:3] + "\x0b\x09\x0a" + all + "\x0b"} {
		f.Add([]byte(picks), uint16(0), byte(0))
		f.Add([]byte(picks), uint16(3000), byte(1))
	}
	f.Fuzz(func(t *testing.T, picks []byte, at uint16, damage byte) {
		var checks []protocol.Check
		for _, p := range picks[:min(len(picks), 4*batchSize)] {
			checks = append(checks, kinds[int(p)%len(kinds)])
		}
		body := appendChecks(t, checks...)
		if int(at) < len(body) {
			body[at] ^= damage
		}
		told = nil
		want, wantErr := answerFrame(context.Background(), w.auth, len(checks), string(body))
		toldOne := told
		told = nil
		got, err := answerFrame(replica.Impatient, w.auth, len(checks), string(body))
		if fmt.Sprint(err) != fmt.Sprint(wantErr) {
			t.Fatalf("%v, one by one %v", err, wantErr)
		}
		if got.items != want.items || !bytes.Equal(got.out, want.out) {
			t.Errorf("%d answers %q, one by one %d answers %q", got.items, got.out, want.items, want.out)
		}
		if !slices.Equal(told, toldOne) {
			t.Errorf("told %q, one by one %q", told, toldOne)
		}
	})
}

func TestWrongSignaturesInAFrameAreCountedOnceAndInOrder(t *testing.T) {
	t.Parallel()
	w := newWorld(t, func(c *Config) { c.Lockout = lockout.Config{Attempts: 3, Lock: time.Minute} })
	alice := w.user("alice", document(readAll))
	w.key(alice.Ref(), "AKIAALICE")
	w.caughtUp(w.auth)
	right := w.check(cred("AKIAALICE"), "GET", "/bucket/x")
	wrong := w.check(sigv4.Credentials{AccessKeyID: "AKIAALICE", Secret: "guess"}, "GET", "/bucket/x")
	const no, locked = iam.SignatureDoesNotMatch, iam.AccessDenied
	for at, frame := range []struct {
		checks []protocol.Check
		want   []iam.Code
	}{
		{[]protocol.Check{right, wrong, wrong, right, wrong, wrong}, []iam.Code{"", no, no, "", no, no}},
		// Were the second looked at before the first is counted, it would clear the count.
		{[]protocol.Check{wrong, right, wrong}, []iam.Code{no, locked, locked}},
	} {
		answered, err := answerFrame(replica.Impatient, w.auth, len(frame.checks), string(appendChecks(t, frame.checks...)))
		if err != nil || answered.items != len(frame.checks) {
			t.Fatalf("frame %d: %d answers, %v", at, answered.items, err)
		}
		items := protocol.ReadItems(string(answered.out), uint16(answered.items))
		for i, want := range frame.want {
			var got protocol.Answer
			if _, err := items.NextAnswer(&got); err != nil || got.Code != string(want) {
				t.Errorf("frame %d, check %d: %q, %v, want %q", at, i, got.Code, err, want)
			}
		}
	}
}
