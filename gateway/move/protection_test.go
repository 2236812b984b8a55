package move

import (
	"fmt"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/gateway/confine"
)

const held, released = "<LegalHold><Status>ON</Status></LegalHold>", "<LegalHold><Status>OFF</Status></LegalHold>"

func tags(keys ...string) (document string) {
	for _, key := range keys {
		document += tagged("Tag", tagged("Key", key)+tagged("Value", "yes"))
	}
	return tagged("Tagging", tagged("TagSet", document))
}

func retention(mode string, year int) string {
	return tagged("Retention", tagged("Mode", mode)+tagged("RetainUntilDate", fmt.Sprint(year+2100, "-01-01T00:00:00.000Z")))
}

// newLockedServer has Object Lock, and the object a with one protection.
func newLockedServer(subresource, document string) *server {
	s := newServer(map[string]stored{"a": {protections: map[string]string{subresource: document}}})
	s.settings["object-lock"] = findSetting(v1.DiffersObjectLock).document
	return s
}

func protect(t *testing.T, source, target *server, kind string, keys ...string) []v1.Difference {
	t.Helper()
	task := v1.ProtectionCopy{Protection: kind, Keys: keys}
	if err := CopyProtections(t.Context(), source.bucket("main"), target.bucket("ceph"), &task); err != nil {
		t.Fatal(err)
	}
	return task.Failed
}

func TestACopyGetsTheProtectionOfItsSource(t *testing.T) {
	for name, c := range map[string]struct {
		subresource, source, target string
		differs                     bool
	}{
		"missing tags":            {"tagging", tags("embargo"), "", true},
		"tags of an earlier move": {"tagging", "", tags("public"), true},
		"tags in another order":   {"tagging", tags("a", "b"), tags("b", "a"), false},
		"a missing hold":          {"legal-hold", held, released, true},
		"a hold of the copy":      {"legal-hold", released, held, false},
		"a missing retention":     {"retention", retention("GOVERNANCE", 1), "", true},
		"a shorter retention":     {"retention", retention("COMPLIANCE", 2), retention("COMPLIANCE", 1), true},
		"a weaker mode":           {"retention", retention("COMPLIANCE", 1), retention("GOVERNANCE", 1), true},
		"a stricter retention":    {"retention", retention("GOVERNANCE", 1), retention("COMPLIANCE", 2), false},
		"an expired retention":    {"retention", retention("COMPLIANCE", -100), "", false},
		"a retention of the copy": {"retention", "", retention("COMPLIANCE", 1), false},
		"an event hold":           {"retention", tagged("Retention", "<Mode>GOVERNANCE</Mode><EventHold>ON</EventHold>"), retention("GOVERNANCE", 1), true},
	} {
		source, target := newLockedServer(c.subresource, c.source), newLockedServer(c.subresource, c.target)
		kind, want := v1.DiffersLocks, c.target
		if c.subresource == "tagging" {
			kind = v1.DiffersTags
		}
		if c.differs {
			want = c.source
		}
		if got, _, err := compareAll(source, target); err != nil || len(got) > 0 || slices.ContainsFunc(source.requests, func(r Request) bool { return r.Query.Has(c.subresource) && r.Key != "" }) {
			t.Errorf("%s, without the request to compare them: %v, %v", name, got, err)
		}
		if got, _, err := compareAll(source, target, v1.DiffersTags, v1.DiffersLocks); err != nil || (got["a"] == kind) != c.differs || len(got) > 1 {
			t.Errorf("%s: %v, %v", name, got, err)
		}
		if failed := protect(t, source, target, kind, "a"); len(failed) > 0 || target.objects["a"].protections[c.subresource] != want {
			t.Errorf("%s: the copy has %v, and %v failed", name, target.objects["a"].protections, failed)
		}
		if source.objects["a"].protections[c.subresource] != c.source {
			t.Errorf("%s: the source was changed", name)
		}
	}
}

func TestAProtectionThatIsNotStoredRemainsADifference(t *testing.T) {
	source, target := newLockedServer("legal-hold", held), newLockedServer("legal-hold", "")
	target.intercept = func(_ int, r Request) (*confine.Response, error) {
		if r.Method == http.MethodPut {
			return new(respond(200, "")), nil
		}
		return nil, nil
	}
	if failed := protect(t, source, target, v1.DiffersLocks, "a"); len(failed) != 1 {
		t.Errorf("a hold that the server ignores: %v", failed)
	}
	source, target = newLockedServer("tagging", tags("a")), newLockedServer("tagging", "")
	target.product = compat.Garage
	for _, protections := range [][]string{nil, {v1.DiffersTags}} {
		page := v1.Comparison{Protections: protections}
		err := Compare(t.Context(), source.bucket("main"), target.bucket("garage"), &page, func() bool { return false })
		if !slices.ContainsFunc(page.Differences, func(d v1.Difference) bool { return d.Kind == v1.DiffersTags && d.Permanent }) {
			t.Errorf("a server without tags: %+v, %v", page.Differences, err)
		}
	}
	failed := protect(t, source, target, v1.DiffersTags, "a")
	if len(failed) != 1 || slices.ContainsFunc(target.requests, func(r Request) bool { return r.Query.Has("tagging") }) {
		t.Errorf("a server that could take tags for an upload: %v failed, after %v", failed, target.requests)
	}
}

func TestAnotherDocumentIsNoMissingProtection(t *testing.T) {
	source, target := newLockedServer("tagging", "<Error/>"), newLockedServer("tagging", "")
	if got, _, err := compareAll(source, target, v1.DiffersTags); err == nil {
		t.Errorf("the differences are %v", got)
	}
}

func TestKeysFromTheCallerStayInTheBucket(t *testing.T) {
	source, target := newLockedServer("tagging", tags("a")), newLockedServer("tagging", "")
	target.product = compat.MinIO
	failed := protect(t, source, target, v1.DiffersTags, "", "../other/a")
	if len(failed) != 2 || len(source.requests)+len(target.requests) > 0 {
		t.Errorf("%v failed, after the requests %v and %v", failed, source.requests, target.requests)
	}
}

func TestAThrottledComparisonContinues(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source, target := newServer(fill(300, 0)), newServer(fill(300, 0))
		seen := map[string]int{}
		target.intercept = func(number int, r Request) (*confine.Response, error) {
			if seen[fmt.Sprint(r)]++; seen[fmt.Sprint(r)] < 3 {
				return new(respond([]int{429, 503}[number%2], "")), nil
			}
			return nil, nil
		}
		if got, _, err := compareAll(source, target, v1.DiffersTags); err != nil || len(got) > 0 {
			t.Errorf("%v, %v", got, err)
		}
	})
}

func TestRenamedMetadataOfOldObjectsIsFound(t *testing.T) {
	source := newServer(map[string]stored{"a/": {}, "b": {header: http.Header{"X-Amz-Meta-Owner_id": {"7"}}}})
	target := newServer(map[string]stored{"a/": {}, "b": {header: http.Header{"X-Amz-Meta-Owner-Id": {"7"}}, written: time.Hour}})
	if got, _, err := compareAll(source, target); err != nil || !maps.Equal(got, map[string]string{"b": v1.DiffersMetadata}) {
		t.Errorf("%v, %v", got, err)
	}
}

func TestUncopiedSettingsAreListed(t *testing.T) {
	const current, old = "<Version><Key>a</Key><IsLatest>true</IsLatest></Version>", "<Version><Key>a</Key><IsLatest>false</IsLatest></Version>"
	for versions, want := range map[string]string{current: "[hidden]", current + old: "[hidden versions]"} {
		source := newServer(fill(0, 0))
		source.product, source.versions = compat.MinIO, versions
		source.settings["versioning"] = "<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>"
		var prepared v1.Preparation
		err := Prepare(t.Context(), source.bucket("main"), newServer(nil).bucket("ceph"), &prepared)
		var kinds []string
		for _, d := range prepared.Differences {
			kinds = append(kinds, d.Kind)
		}
		if fmt.Sprint(kinds) != want || err != nil {
			t.Errorf("%v, %v; want %s", kinds, err, want)
		}
	}
	if guide, err := os.ReadFile("../../docs/replace-minio.md"); !strings.Contains(string(guide), hiddenSearch) {
		t.Errorf("the manual has another search: %v", err)
	}
}

func TestALifecycleRuleIsNeverWidened(t *testing.T) {
	const size = "<ObjectSizeGreaterThan>1000000</ObjectSizeGreaterThan>"
	for product, wantsRequest := range map[compat.Product]bool{compat.Ceph: false, compat.AmazonS3: true} {
		source, target := newServer(fill(0, 0)), newServer(fill(0, 0))
		source.settings["lifecycle"], target.product = ruleDocument(rule(days(7), tagged("Filter", size))), product
		wasSent := false
		target.intercept = func(_ int, r Request) (*confine.Response, error) {
			if r.Method != http.MethodPut {
				return nil, nil
			}
			wasSent, target.settings["lifecycle"] = true, strings.Replace(string(r.Body), size, "", 1)
			return new(respond(200, "")), nil
		}
		result := v1.Preparation{Rules: true}
		err := Prepare(t.Context(), source.bucket("main"), target.bucket("ceph"), &result)
		if err != nil || len(result.Failed) != 1 || len(result.Applied) > 0 || target.settings["lifecycle"] != "" || wasSent != wantsRequest {
			t.Errorf("%s has %q: %+v, %v", product, target.settings["lifecycle"], result, err)
		}
	}
}
