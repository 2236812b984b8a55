package sidecar

import (
	"testing"
	"time"

	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/internal/memstore"
)

// TestAccessEndsByTheClockOfEachSidecar has sidecars whose clocks differ from their clients' by up to what
// signatures allow. Each has the user ready before the end comes, and hears nothing of the store then.
func TestAccessEndsByTheClockOfEachSidecar(t *testing.T) {
	t.Parallel()
	const tolerated = sigv4.DefaultMaxSkew - time.Second
	end := noon.Add(time.Hour)
	for _, ahead := range []time.Duration{-tolerated, -time.Second, 0, time.Second, tolerated} {
		w := &world{t: t, store: memstore.New(), time: end.Add(-time.Minute - ahead)}
		reading := &iam.Policy{Account: iam.FirstAccount, Name: "reading", Path: "/", Versions: []iam.PolicyVersion{{Number: 1, Document: document(readAll, noSecret)}}, Default: 1}
		w.store.Write(iam.Change{Policy: reading})
		w.store.Write(iam.Change{Group: &iam.Group{Account: iam.FirstAccount, Name: "readers", Path: "/", Attached: []iam.ARN{reading.ARN()}}})
		alice := &iam.User{
			Account: iam.FirstAccount, Name: "alice", Path: "/", ID: "AIDAALICE", Status: iam.Active,
			AttachedUntil: []iam.Until[iam.ARN]{{Name: reading.ARN(), Expires: iam.At(end)}}, GroupsUntil: []iam.Until[string]{{Name: "readers", Expires: iam.At(end)}},
		}
		w.store.Write(iam.Change{User: alice})
		w.key(alice.Ref(), "AKIAALICE")
		session := w.session(alice, "ASIAALICE", func(s *iam.Session) { s.Expires = iam.At(end.Add(time.Hour)) })
		deploy := &iam.Role{Account: iam.FirstAccount, Name: "deploy", Path: "/", ID: "AROADEPLOY", AttachedUntil: alice.AttachedUntil}
		w.store.Write(iam.Change{Role: deploy})
		role := w.session(alice, "ASIADEPLOY", func(s *iam.Session) {
			s.Kind, s.Parent, s.ParentID, s.Expires = iam.SessionRole, deploy.Ref(), deploy.ID, iam.At(end.Add(time.Hour))
		})
		for id, document := range map[iam.AccessKeyID]string{"AKIAPROGRAM": "", "AKIALINK": policy.LinkDocument("bucket/x"), "AKIAFOLDER": policy.LinkDocument("bucket/")} {
			program := &iam.ServiceAccount{Account: iam.FirstAccount, Parent: alice.Name, Key: id, Policy: document, Status: iam.Active}
			w.store.Write(iam.Change{ServiceAccount: program})
			w.key(program.Ref(), string(id))
		}
		a := w.sidecar(func(c *Config) { c.Now = func() time.Time { return w.now().Add(ahead) } })
		for _, step := range []struct {
			pass time.Duration
			code iam.Code
		}{{0, ""}, {59 * time.Second, ""}, {time.Second, "AccessDenied"}, {time.Minute, "AccessDenied"}} {
			w.pass(step.pass)
			for name, c := range map[string]sigv4.Credentials{
				"the user": cred("AKIAALICE"), "a session": session, "a role session": role,
				"a service account": cred("AKIAPROGRAM"), "a link to an object": cred("AKIALINK"), "a link to a folder": cred("AKIAFOLDER"),
			} {
				if d := w.ask(a, c, "GET", "/bucket/x"); d.Code() != step.code {
					t.Errorf("%s ahead, at %s: %s gets %q, want %q", ahead, w.now().Add(ahead), name, d.Code(), step.code)
				}
			}
		}
	}
}
