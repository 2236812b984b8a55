package api

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/api/portable"
)

func TestAPlanShowsWhatItDisablesAndEnables(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const secret = "a-secret-of-more-than-thirty-two-bytes"
	for _, step := range []struct {
		user portable.User
		want string
	}{
		{portable.User{Disabled: true}, "disabled"},
		{portable.User{}, "enabled"},
		{portable.User{POSIX: portable.IDs(1001, 1001)}, "POSIX ids"},
		{portable.User{Disabled: true}, "disabled, and POSIX ids"},
		{portable.User{}, "enabled"},
		{portable.User{Disabled: true}, "disabled"},
		{portable.User{Disabled: true, Keys: []portable.Key{{ID: "ANNSKEY1", Secret: secret, Disabled: true}}}, "with access key ANNSKEY1; access key ANNSKEY1 disabled"},
	} {
		in := setWithAnn(false)
		step.user.Name = "ann"
		in.Users, in.DryRun = []portable.User{step.user}, true
		if got := strings.Join(w.mustImport(in).Items[0].Detail, "; "); got != step.want {
			t.Errorf("%+v: the plan shows %q, want %q", step.user, got, step.want)
		}
		in.DryRun = false
		w.mustImport(in)
	}
	in := from("minio:site", portable.Document{
		Users:           []portable.User{{Name: "bob"}},
		ServiceAccounts: []portable.ServiceAccount{{ID: "BOBSKEY1", Secret: secret, Parent: "bob", Disabled: true}},
	})
	if got := strings.Join(w.mustImport(in).Items[1].Detail, "; "); got != "of user bob; disabled" {
		t.Errorf("a disabled service account: the plan shows %q", got)
	}
}
