package sidecar

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/protocol"
	"github.com/doorward/doorward/sidecar/server"
)

// A denial of a new credential is looked at again in a view that is current. However much is
// denied together, the store is asked once what that is.
func TestTheStoreIsAskedOnceARequestAboutANewCredential(t *testing.T) {
	t.Parallel()
	w := newWorld(t, func(c *Config) { c.Prove = time.Hour })
	bob := w.user("bob")
	young := keyOf(bob.Ref(), "AKIAYOUNG")
	young.Created = iam.At(noon)
	w.store.Secret("AKIAYOUNG", "akiayoung")
	w.store.Write(iam.Change{AccessKey: young})
	w.caughtUp(w.auth)

	const many = 1000
	list := w.signed(cred("AKIAYOUNG"), "POST", "/bucket?delete")
	list.HasBody, list.Body = true, []byte("<Delete>"+strings.Repeat("<Object><Key>a</Key></Object>", many)+"</Delete>")
	get := w.signed(cred("AKIAYOUNG"), "GET", "/bucket/x")
	claim, err := w.auth.rules.Parse(&sigv4.Request{Method: get.Method, Target: get.Target, Headers: get.Headers}, iam.At(noon))
	if err != nil {
		t.Fatal(err)
	}
	attested := Attested{Claim: claim.Attest(0), Remote: get.Remote}
	var frame []byte
	for n := range many {
		attested.Contexts = append(attested.Contexts, protocol.Context{Action: "s3:ListBucket", Resource: fmt.Sprintf("arn:aws:s3:::b%d", n)})
		check := protocol.Check{Method: get.Method, Target: get.Target, Headers: get.Headers, Remote: "192.0.2.1"}
		if frame, err = check.Append(frame); err != nil {
			t.Fatal(err)
		}
	}
	for name, ask := range map[string]func(each func(*Decision)){
		"the objects of a list":      func(each func(*Decision)) { w.auth.AuthorizeObjects(context.Background(), list, new(Decision), each) },
		"the contexts of a question": func(each func(*Decision)) { w.auth.AuthorizeEach(context.Background(), &attested, new(Decision), each) },
		"the checks of a frame": func(each func(*Decision)) {
			frames := (&work{a: w.auth}).NewWork(server.Peer{})
			frames.Begin(protocol.Header{Type: protocol.TypeCheck, Items: many}, string(frame), false)
			if done, err := frames.AnswerNow(); done || err != nil {
				t.Fatalf("a denial of a new credential was not looked at again: %v, %v", done, err)
			}
			rest := frames.Rest()
			if err := rest.AnswerAll(context.Background()); err != nil {
				t.Fatal(err)
			}
			body, n := rest.Answers()
			for items, a := protocol.ReadItems(string(body), uint16(n)), (protocol.Answer{}); ; {
				if more, err := items.NextAnswer(&a); !more || err != nil {
					return
				}
				each(&Decision{Refusal: &sigv4.Error{Code: iam.Code(a.Code)}})
			}
		},
	} {
		before, denied := w.store.Confirms(), 0
		ask(func(d *Decision) {
			if d.Code() == iam.AccessDenied {
				denied++
			}
		})
		// The sidecar may ask once more for itself, after it has started.
		if asked := w.store.Confirms() - before; asked < 1 || asked > 2 || denied != many {
			t.Errorf("%s: the store was asked %d times for %d denials, want once for %d", name, asked, denied, many)
		}
	}
}
