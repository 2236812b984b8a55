package api

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"testing"

	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/iam"
)

// BenchmarkAdminister is what calls of an administrator cost beside 20,000 other users, who all have one policy.
func BenchmarkAdminister(b *testing.B) {
	const users, policy = 20_000, home + "policy/readonly"
	w := newWorld(b)
	boss := w.user("boss", allow("*", "*"))
	for part := range users / 1000 {
		var commands []iam.Command
		for i := range 1000 {
			u := iam.User{Account: account, Name: fmt.Sprintf("user-%d-%d", part, i), Path: "/", ID: iam.UniqueID(fmt.Sprintf("AIDA%016d", part*1000+i)), Status: iam.Active}
			commands = append(commands, iam.CreateUser{User: u}, iam.AttachPolicy{To: u.Ref(), Policy: policy})
		}
		w.propose(iam.Batch{Commands: commands})
	}
	done := 0 // of a call, whatever rounds there are
	for name, fields := range map[string]func() url.Values{
		"CreateUser": func() url.Values { return url.Values{"UserName": {fmt.Sprint("new-", done)}} },
		"AttachUserPolicy": func() url.Values {
			return url.Values{"UserName": {fmt.Sprintf("user-%d-%d", done/1000%20, done%1000)}, "PolicyArn": {home + "policy/readwrite"}}
		},
	} {
		b.Run(name, func(b *testing.B) {
			requests := make([]*http.Request, b.N)
			for i := range requests {
				f := fields()
				f.Set("Action", name)
				f.Set("Version", iamVersion)
				requests[i] = w.signed(boss, "iam", f.Encode())
				done++
			}
			b.ResetTimer()
			for _, r := range requests {
				answer := discarded{header: http.Header{}}
				w.server.ServeHTTP(&answer, r)
				if answer.status != http.StatusOK {
					b.Fatal(answer.status)
				}
			}
		})
	}
	b.Run("Import", func(b *testing.B) {
		for range b.N {
			var d portable.Document
			for range 1000 {
				d.Users = append(d.Users, portable.User{Name: fmt.Sprint("imported-", done), Policies: []string{"readonly"}, Secret: "Battery-Staple-1"})
				done++
			}
			if plan, answer := w.imported(boss, false, d); !plan.Applied {
				b.Fatal(answer.message)
			}
		}
	})
	b.Run("DetachFromAll", func(b *testing.B) {
		all := slices.Collect(w.store.View().Users(account, "user-"))
		for range b.N {
			b.StopTimer()
			for some := range slices.Chunk(all, 1000) {
				var commands []iam.Command
				for _, u := range some {
					commands = append(commands, iam.AttachPolicy{To: u.Ref(), Policy: policy})
				}
				w.propose(iam.Batch{Commands: commands})
			}
			b.StartTimer()
			w.mustJSON(boss, "POST", "/v1/policies/detach", `{"policy":"`+policy+`"}`)
		}
	})
}
