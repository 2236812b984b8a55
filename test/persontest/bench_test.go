//go:build unix

package persontest

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
)

func cpuTime() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // cannot fail for this process
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// BenchmarkChanges logs the CPU time of single changes with 50,000 SSO users, of 25,000 provisioned persons with two roles.
func BenchmarkChanges(b *testing.B) {
	const people = 25_000
	s := newStore(b, iam.PersonLevel-1)
	measure := func(what string, n int, c func(int) iam.Command) {
		start, changes := cpuTime(), 0
		for i := range n {
			s.apply(c(i))
			changes += len(s.changes)
		}
		b.Logf("level %d, %s: %v, %d records", s.machine.View().Level(), what, (cpuTime()-start)/time.Duration(n), changes/n)
	}
	mapping := func(role, value string) iam.SSOMapping {
		return iam.SSOMapping{Role: roleARN(account, role), Provider: "a", Claim: "groups", Value: value}
	}
	for _, role := range roles {
		s.createRole(account, role)
		s.createGroup(account, role, mapping(role, "all"))
	}
	for i := range 200 {
		s.createGroup(account, fmt.Sprint("team", i), mapping("sso", fmt.Sprint(i)))
	}
	s.createGroup(account, "leave")
	s.createGroup(account, "extra")
	user := func(i int, role string, team int) iam.Command {
		return iam.KeepPerson{User: signIn{account, "a", fmt.Sprint(i), "", role}.user([]string{"x", fmt.Sprint(team % 200)}, iam.Claim{Name: "email", Values: []string{fmt.Sprint("p", i)}})}
	}
	for first := 0; first < people; first += 500 {
		var all []iam.Command
		for i := first; i < first+500; i++ {
			name := fmt.Sprint("p", i)
			all = append(all, user(i, "sso", i), user(i, "analysis", i),
				iam.CreateUser{User: iam.User{Account: account, Name: name, Path: "/", ID: iam.UniqueID(name), SCIM: &iam.SCIM{Name: name, ExternalID: fmt.Sprint("oid-", i)}}})
		}
		s.apply(iam.Batch{Commands: all})
	}
	for level := range 2 {
		for _, what := range []string{"sign-in with new groups", "repeated sign-in"} {
			measure(what, 500, func(i int) iam.Command {
				return iam.Batch{Commands: []iam.Command{user(i, "sso", i+level+1), user(i, "analysis", i+level+1)}}
			})
		}
		for _, value := range []string{"none", "x"} {
			m := []iam.GroupMapping{{Group: "extra", Mapping: mapping("sso", value)}}
			measure("map or unmap "+value, 2, func(i int) iam.Command { return []iam.MapGroups{{Add: m}, {Remove: m}}[i] })
		}
		measure("attach", 100, func(i int) iam.Command {
			return iam.PutInlinePolicy{On: ref(iam.KindGroup, "sso"), Policy: marker(fmt.Sprint(i))}
		})
		measure("provisioned member", 500, func(i int) iam.Command {
			return iam.AddUserToGroup{User: ref(iam.KindUser, fmt.Sprint("p", i+500*level)), Group: ref(iam.KindGroup, "leave")}
		})
		if level == 0 {
			measure("raise", 1, func(int) iam.Command { return iam.RaiseLevel{Level: iam.MatchLevel} })
		}
	}
}

// BenchmarkDecisions reports the CPU time of a decision for a person whose provisioned user is in groups with a Deny.
func BenchmarkDecisions(b *testing.B) {
	for _, groups := range []int{0, 1, 10} {
		b.Run(fmt.Sprint(groups), func(b *testing.B) {
			s := newStore(b, iam.PersonLevel)
			s.createRole(account, "sso")
			s.createGroup(account, "all", iam.SSOMapping{Role: roleARN(account, "sso"), Provider: "a", Claim: "groups", Value: "all"})
			s.do(iam.PutInlinePolicy{On: ref(iam.KindGroup, "all"), Policy: marker("all")})
			s.createUser("p", &iam.SCIM{Name: "p", ExternalID: "ann"})
			for i := range groups {
				name := fmt.Sprint(i)
				s.createGroup(account, name)
				s.do(iam.PutInlinePolicy{On: ref(iam.KindGroup, name), Policy: marker(name)})
				s.do(iam.AddUserToGroup{User: ref(iam.KindUser, "p"), Group: ref(iam.KindGroup, name)})
			}
			u := signIn{account, "a", "ann", "", "sso"}.user(nil)
			s.do(iam.KeepPerson{User: u})
			who, _ := authz.ResolveRef(s.sidecar, u.Ref())
			compiled, start := authz.NewCompiler().Compile(who.Policies), cpuTime()
			r := &authz.Request{Principal: who.Principal, Action: "s3:ListBucket", Resource: "arn:aws:s3:::ok-all"}
			for b.Loop() {
				compiled.Decide(r, nil)
			}
			b.ReportMetric(float64(cpuTime()-start)/float64(b.N), "cpu-ns/op")
		})
	}
}
