package api

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/portable"
)

func policyOfSize(name string, size int) portable.Policy {
	return portable.Policy{Name: name, Document: portable.Text(allow("s3:GetObject", strings.Repeat("arn:aws:s3:::bucket-of-a-team/* ", size/34)))}
}

// importInSteps plans and imports a document as the CLI does, and returns the rejected items and the limits that the plan has named.
func (w *world) importInSteps(d portable.Document, raises bool) (rejected, limits []string) {
	w.t.Helper()
	d.Format = portable.Format
	index, gone := d.Index(), map[[2]string]bool{}
	for _, step := range d.Steps(60, 1<<20) {
		plan, a := w.imports(portable.Import{Document: step, Given: index.Given(&step), DryRun: true, RaiseLimits: raises})
		w.want(a, 200, "")
		for _, item := range plan.Items {
			if item.Action == portable.Refuse {
				gone[[2]string{item.Kind, item.Name}] = true
				rejected = append(rejected, item.Name)
			}
		}
		for _, l := range plan.Limits {
			limits = append(limits, l.Setting)
		}
	}
	rest := d.Without(gone)
	for _, step := range rest.Steps(25, 1<<20) {
		_, a := w.imports(portable.Import{Document: step, RaiseLimits: raises})
		w.want(a, 200, "")
	}
	return rejected, slices.Compact(limits)
}

func TestARaisedLimitAppliesToEveryStep(t *testing.T) {
	t.Parallel()
	w, d := newWorld(t), portable.Document{Policies: []portable.Policy{policyOfSize("large", 10000)}}
	for n := range 70 {
		d.Users = append(d.Users, portable.User{Name: fmt.Sprint("user", n), Policies: []string{"large"}})
	}
	if rejected, _ := w.importInSteps(d, true); len(rejected) > 0 {
		t.Errorf("rejected: %v", rejected)
	}
	w.must(w.root, "GetUser", "UserName", "user69")
}

func TestAnItemAboveTheHighestLimitRaisesNone(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	d := portable.Document{Policies: []portable.Policy{policyOfSize("huge", 30000)}, Users: []portable.User{{Name: "ann"}, {Name: "joiner"}, {Name: "holder"}, {Name: "signer"}}}
	for n := range 101 {
		d.Groups = append(d.Groups, portable.Group{Name: fmt.Sprint("group", n)})
		d.Users[1].Groups = append(d.Users[1].Groups, fmt.Sprint("group", n))
		d.Policies = append(d.Policies, policyOfSize(fmt.Sprint("small", n), 40))
		d.Users[2].Policies = append(d.Users[2].Policies, fmt.Sprint("small", n))
		d.Users[3].Keys = append(d.Users[3].Keys, portable.Key{ID: fmt.Sprintf("KEY%06d", n), Secret: "Correct-Horse-7"})
	}
	many := append([]string{"huge"}, d.Users[2].Policies[:20]...)
	d.Groups = append(d.Groups, portable.Group{Name: "dependent", Policies: many})
	d.Users = append(d.Users, portable.User{Name: "hal", Policies: many}, portable.User{Name: "member", Groups: []string{"dependent"}, Policies: many[1:]})
	want := []string{"huge", "dependent", "joiner", "holder", "signer", "hal", "member"}
	if rejected, limits := w.importInSteps(d, true); !slices.Equal(rejected, want) || len(limits) > 0 {
		t.Errorf("rejected: %v, raised: %v", rejected, limits)
	}
	w.must(w.root, "GetUser", "UserName", "ann")
}

func TestServiceAccountsAreCountedAcrossSteps(t *testing.T) {
	t.Parallel()
	for raises, want := range map[bool]int{true: 130, false: 100} {
		w, d := newWorld(t), portable.Document{Users: []portable.User{{Name: "owner"}}}
		for n := range 130 {
			d.ServiceAccounts = append(d.ServiceAccounts, portable.ServiceAccount{ID: fmt.Sprintf("APP%06d", n), Secret: "Correct-Horse-7", Parent: "owner"})
		}
		rejected, limits := w.importInSteps(d, raises)
		if got := w.store.View().Held(account).ServiceAccounts; got != want || len(rejected) != 130-want || !slices.Equal(limits, []string{"service_accounts"}) {
			t.Errorf("raising is %t: %d imported, %d rejected, limits %v", raises, got, len(rejected), limits)
		}
	}
}

func TestARepeatedImportRaisesNothing(t *testing.T) {
	t.Parallel()
	w, d := newWorld(t), portable.Document{Users: []portable.User{{Name: "owner"}}}
	for n := range 100 {
		d.ServiceAccounts = append(d.ServiceAccounts, portable.ServiceAccount{ID: fmt.Sprintf("APP%06d", n), Secret: "Correct-Horse-7", Parent: "owner"})
	}
	for range 2 {
		if rejected, limits := w.importInSteps(d, true); len(rejected)+len(limits) > 0 {
			t.Errorf("rejected: %v, raised: %v", rejected, limits)
		}
	}
}

func TestALimitCountsWhatAnIdentityAlreadyHas(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for first := 0; first <= 4; first += 4 { // the second document repeats four names, and adds four
		var d portable.Document
		var names []string
		for n := range 8 {
			names = append(names, fmt.Sprint("n", first+n))
			d.Policies = append(d.Policies, policyOfSize(names[n], 40))
			d.Groups = append(d.Groups, portable.Group{Name: names[n]})
		}
		d.Users = []portable.User{{Name: "ann", Groups: names, Policies: names}}
		if rejected, _ := w.importInSteps(d, true); len(rejected) > 0 {
			t.Errorf("rejected: %v", rejected)
		}
	}
	if s := w.store.View().Settings(); s.GroupsPerUser != 12 || s.AttachedPolicies != 12 {
		t.Errorf("the settings are %+v", s)
	}
}
