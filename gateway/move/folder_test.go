package move

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/gateway/confine"
)

func copyFolders(t *testing.T, source, target *server, keys ...string) []v1.Difference {
	t.Helper()
	task := v1.ProtectionCopy{Protection: v1.DiffersFolder, Keys: keys}
	if err := CopyProtections(t.Context(), source.bucket("main"), target.bucket("ceph"), &task); err != nil {
		t.Fatal(err)
	}
	return task.Failed
}

func (s *server) countChanges() int {
	return len(slices.DeleteFunc(slices.Clone(s.requests), func(r Request) bool { return r.Method != http.MethodPut }))
}

func TestFolderObjectsAreComparedAndCopiedWithTheirMetadata(t *testing.T) {
	owned := stored{header: http.Header{"X-Amz-Meta-Uid": {"7"}}}
	source := newServer(map[string]stored{
		"missing/": owned, "missing/file": {}, "bare/": owned, "same/": owned,
		"tagged/": {protections: map[string]string{"tagging": "<Tagging><TagSet><Tag><Key>k</Key><Value>v</Value></Tag></TagSet></Tagging>"}},
	})
	target := newServer(map[string]stored{
		"missing/file": {}, "bare/": {}, "tagged/": {},
		"same/": {header: http.Header{"X-Amz-Meta-Uid": {"7"}, "Content-Type": {"application/x-directory"}}},
	})
	want := map[string]string{"missing/": v1.DiffersFolder, "bare/": v1.DiffersFolder, "tagged/": v1.DiffersTags}
	if got, _, err := compareAll(source, target, v1.DiffersTags); err != nil || !maps.Equal(got, want) {
		t.Errorf("%v, %v", got, err)
	}
	for range 2 {
		if failed := copyFolders(t, source, target, "missing/", "bare/", "same/"); len(failed) > 0 || target.countChanges() != 2 {
			t.Errorf("%+v, after %d changes", failed, target.countChanges())
		}
	}
	if got, _, err := compareAll(source, target); err != nil || len(got) > 0 || target.objects["missing/"].header.Get("X-Amz-Meta-Uid") != "7" {
		t.Errorf("%v, %v, %+v", got, err, target.objects)
	}
}

func TestFolderObjectsThatTheTargetCannotStoreArePermanentDifferences(t *testing.T) {
	for _, row := range []struct {
		product     compat.Product
		key, detail string
	}{
		{compat.SharedFiles, "a/", "shared file system"},
		{compat.AmazonLike, "a/", "not known to store"},
		{compat.BuiltIn, "a//", "resolve the key"},
		{compat.SeaweedFS, "twin/", "without the slash"},
	} {
		source, target := newServer(map[string]stored{row.key: {}, "twin": {}}), newServer(map[string]stored{"twin": {}})
		target.product = row.product
		var page v1.Comparison
		err := Compare(t.Context(), source.bucket("main"), target.bucket("ceph"), &page, func() bool { return false })
		for _, all := range [][]v1.Difference{page.Differences, copyFolders(t, source, target, row.key)} {
			isReported := slices.ContainsFunc(all, func(d v1.Difference) bool {
				return d.Kind == v1.DiffersFolder && d.Permanent && strings.Contains(d.Detail, row.detail)
			})
			if err != nil || !isReported || target.countChanges() > 0 {
				t.Errorf("%s: %+v, %v, after %d changes", row.product, all, err, target.countChanges())
			}
		}
	}
}

func TestOnlyFolderObjectsOfTheSourceAreCreated(t *testing.T) {
	source := newServer(map[string]stored{"empty": {}, "full/": {body: "x"}, "implied/file": {}, "taken/": {}})
	target := newServer(map[string]stored{"taken/": {body: "newer"}})
	keys := []string{"", "empty", "full/", "implied/", "taken/"}
	if failed := copyFolders(t, source, target, keys...); len(failed) != len(keys) || target.countChanges() > 0 {
		t.Errorf("%+v, after %d changes", failed, target.countChanges())
	}
}

func TestAFolderObjectThatTheTargetDropsIsReported(t *testing.T) {
	source, target := newServer(map[string]stored{"a/": {}}), newServer(fill(0, 0))
	target.intercept = func(_ int, r Request) (*confine.Response, error) {
		if r.Method == http.MethodPut {
			return &confine.Response{Status: http.StatusOK}, nil
		}
		return nil, nil
	}
	if failed := copyFolders(t, source, target, "a/"); len(failed) != 1 || !strings.Contains(failed[0].Detail, "does not report") {
		t.Errorf("%+v", failed)
	}
}

func TestAFolderObjectIsCopiedBesideItsTwinToAServerThatStoresBoth(t *testing.T) {
	source, target := newServer(map[string]stored{"table/": {}, "table": {}}), newServer(map[string]stored{"table": {}})
	target.product = compat.BuiltIn
	if failed := copyFolders(t, source, target, "table/"); len(failed) > 0 || len(target.objects) != 2 {
		t.Errorf("%+v, and the target has %v", failed, target.objects)
	}
}
