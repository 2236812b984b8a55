package api

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/api/portable"
)

func TestFilesWithoutASetAreNeverPruned(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	files := func(set string, prunes bool, names ...string) answer {
		in := from(portable.SetSource(set), portable.Document{})
		for _, name := range names {
			in.Users = append(in.Users, portable.User{Name: name})
		}
		in.Prune, in.Exact = prunes, prunes
		_, a := w.imports(in)
		return a
	}
	w.want(files("", false, "ann", "bob"), 200, "")
	w.want(files("", true, "ann"), 400, "InvalidInput")
	w.want(files("team blue", true, "ann", "cay"), 200, "")
	w.want(files("team blue", true, "cay"), 200, "")
	for _, name := range []string{"ann", "bob", "cay"} {
		w.must(w.root, "GetUser", "UserName", name)
	}
	if a := files("", false, "cay", "dan"); !strings.Contains(a.message, "pass --set 'team blue'") {
		t.Errorf("with a member of a set: %s", a.body)
	}
	w.want(w.call(w.root, "GetUser", "UserName", "dan"), 404, "NoSuchEntity")
}
