package move

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/gateway/compat"
)

func tagged(name string, content ...any) string {
	return fmt.Sprintf("<%s>%s</%[1]s>", name, fmt.Sprint(content...))
}

func ruleDocument(rules ...string) string {
	return tagged("LifecycleConfiguration", strings.Join(rules, ""))
}
func rule(parts ...string) string {
	return tagged("Rule", "<Status>Enabled</Status>", strings.Join(parts, ""))
}
func days(n int) string            { return tagged("Expiration", tagged("Days", n)) }
func date(at string) string        { return tagged("Expiration", tagged("Date", at)) }
func under(prefix string) string   { return tagged("Filter", tagged("Prefix", prefix)) }
func tag(key, value string) string { return tagged("Tag", tagged("Key", key), tagged("Value", value)) }
func allOf(parts ...string) string { return tagged("Filter", tagged("And", strings.Join(parts, ""))) }

func oldVersions(days, retained int) string {
	return tagged("NoncurrentVersionExpiration", tagged("NoncurrentDays", days), tagged("NewerNoncurrentVersions", retained))
}

// compareLifecycles returns the differences between two empty buckets. An empty string is a bucket without rules.
func compareLifecycles(t *testing.T, sourceRules, targetRules string) []v1.Difference {
	t.Helper()
	source, target := newServer(fill(0, 0)), newServer(fill(0, 0))
	for s, rules := range map[*server]string{source: sourceRules, target: targetRules} {
		if rules != "" {
			s.settings["lifecycle"] = ruleDocument(rules)
		}
	}
	var page v1.Comparison
	if err := Compare(t.Context(), source.bucket("main"), target.bucket("ceph"), &page, func() bool { return false }); err != nil {
		t.Fatal(err)
	}
	return page.Differences
}

func TestATargetMustNotExpireWhatTheSourceRetains(t *testing.T) {
	const allVersions = "<Expiration><Days>30</Days><ExpiredObjectAllVersions>true</ExpiredObjectAllVersions></Expiration>"
	disabled := tagged("Rule", "<Status>Disabled</Status>", days(30))
	large, deleted := tagged("ObjectSizeGreaterThan", 1000), tagged("DelMarkerExpiration", tagged("Days", 7))
	for _, c := range []struct {
		name, source, target string
		isRejected           bool
	}{
		{"the rules are equal", rule(days(30)), rule(days(30)), false},
		{"the target expires earlier", rule(days(3650)), rule(days(30)), true},
		{"the target expires later", rule(days(30)), rule(days(3650)), false},
		{"only the target has a rule", "", rule(days(30)), true},
		{"only the source has a rule", rule(days(30)), "", false},
		{"the source's rule is disabled", disabled, rule(days(30)), true},
		{"the target's rule is disabled", "", disabled, false},
		{"the prefixes differ", rule(under("tmp/"), days(30)), rule(under("tmp"), days(30)), true},
		{"the prefix is written in the older form", rule(under("a/"), days(30)), rule(tagged("Prefix", "a/"), days(30)), false},
		{"an empty filter is written differently", rule(under(""), days(30)), rule("<Filter>\n</Filter>", days(30)), false},
		{"only the source has a tag", rule(tagged("Filter", tag("a", "1")), days(30)), rule(days(30)), true},
		{"the tags have another order", rule(allOf(tag("a", "1"), tag("b", "2")), days(30)), rule(allOf(tag("b", "2"), tag("a", "1")), days(30)), false},
		{"the tags have exchanged values", rule(allOf(tag("a", "1"), tag("b", "2")), days(30)), rule(allOf(tag("a", "2"), tag("b", "1")), days(30)), true},
		{"only the source has a size", rule(tagged("Filter", large), days(30)), rule(days(30)), true},
		{"the target has an earlier date", rule(date("2040-01-01T00:00:00Z")), rule(date("2030-01-01T00:00:00Z")), true},
		{"a date is written differently", rule(date("2030-01-01T00:00:00Z")), rule(date("2030-01-01T00:00:00.000Z")), false},
		{"a date stands against days", rule(date("2030-01-01T00:00:00Z")), rule(days(30)), true},
		{"days stand against a date", rule(days(30)), rule(date("2030-01-01T00:00:00Z")), true},
		{"the target expires old versions earlier", rule(oldVersions(90, 0)), rule(oldVersions(30, 0)), true},
		{"the target retains fewer versions", rule(oldVersions(30, 5)), rule(oldVersions(30, 2)), true},
		{"the source expires only old versions", rule(oldVersions(30, 0)), rule(days(30)), true},
		{"the target also expires old versions", rule(days(30)), rule(days(30), oldVersions(30, 0)), true},
		{"two rules of the source cover one", rule(days(30)) + rule(oldVersions(7, 0)), rule(days(30), oldVersions(30, 0)), false},
		{"the target deletes all versions", rule(days(30)), rule(allVersions), true},
		{"the target deletes the versions of deleted objects", rule(days(30)), rule(deleted), true},
		{"the target only aborts uploads", "", rule(tagged("AbortIncompleteMultipartUpload", tagged("DaysAfterInitiation", 1))), false},
		{"the target only removes markers", "", rule(tagged("Expiration", tagged("ExpiredObjectDeleteMarker", true))), false},
	} {
		got := compareLifecycles(t, c.source, c.target)
		if slices.ContainsFunc(got, func(d v1.Difference) bool { return d.Kind == v1.DiffersOtherLifecycle }) != c.isRejected {
			t.Errorf("%s: %+v", c.name, got)
		}
	}
}

func TestTheRulesToDeleteAreNamed(t *testing.T) {
	kept, old := rule(tagged("ID", "kept"), under("a/"), days(1)), rule(tagged("ID", "old\nrule"), days(30))
	for target, want := range map[string]string{
		kept + old:                  `the lifecycle rule "old\nrule" at ceph,`,
		kept + old + rule(days(30)): `the lifecycle rules "old\nrule", "#3" at ceph,`,
		strings.Repeat(old, 1000):   `"old\nrule", and 990 more at ceph,`,
	} {
		if got := compareLifecycles(t, kept, target); len(got) != 1 || !strings.Contains(got[0].Detail, want) {
			t.Errorf("got %+v, want %s", got, want)
		}
	}
}

func TestRulesThatDifferAreNotReportedAsApplied(t *testing.T) {
	cors := func(origin string) string {
		return tagged("CORSConfiguration", tagged("CORSRule", tagged("AllowedOrigin", origin)))
	}
	for _, c := range []struct {
		kind, source, target string
		isApplied            bool
	}{
		{"lifecycle", ruleDocument(rule(days(30))), ruleDocument(rule(days(3650))), false},
		{"lifecycle", ruleDocument(rule(days(30))), ruleDocument(rule(days(30), tagged("ID", "generated"), under(""))), true},
		{"cors", cors("https://example.org"), cors("*"), false},
		{"cors", cors("*"), cors("*"), true},
	} {
		source, target := newServer(fill(0, 0)), newServer(fill(0, 0))
		source.settings[c.kind], target.settings[c.kind] = c.source, c.target
		result := v1.Preparation{Rules: c.kind == "lifecycle"}
		if err := Prepare(t.Context(), source.bucket("main"), target.bucket("ceph"), &result); err != nil {
			t.Fatal(err)
		}
		if slices.Contains(result.Applied, c.kind) != c.isApplied || (len(result.Failed) == 0) != c.isApplied || target.settings[c.kind] != c.target {
			t.Errorf("%s beside %s: %+v", c.target, c.source, result)
		}
	}
}

// modelRule expires the objects with a prefix after a number of days.
type modelRule struct {
	prefix string
	days   int
}

func TestAcceptedRulesExpireNoObjectEarlier(t *testing.T) {
	prefixes := []string{"", "a", "ab", "b"}
	draw := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) modelRule {
		return modelRule{rapid.SampledFrom(prefixes).Draw(t, "prefix"), rapid.IntRange(1, 3).Draw(t, "days")}
	}), 0, 4)
	encode := func(rules []modelRule) []byte {
		var all []string
		for _, r := range rules {
			all = append(all, rule(under(r.prefix), days(r.days)))
		}
		return []byte(ruleDocument(all...))
	}
	lifetime := func(rules []modelRule, key string) int {
		shortest := 100
		for _, r := range rules {
			if strings.HasPrefix(key, r.prefix) {
				shortest = min(shortest, r.days)
			}
		}
		return shortest
	}
	rapid.Check(t, func(t *rapid.T) {
		source, target := draw.Draw(t, "source"), draw.Draw(t, "target")
		if names, err := listOtherExpirations(encode(source), encode(source)); len(names) > 0 || err != nil {
			t.Fatalf("equal rules differ in %q: %v", names, err)
		}
		names, err := listOtherExpirations(encode(source), encode(target))
		for _, key := range prefixes {
			if err != nil || len(names) == 0 && lifetime(target, key) < lifetime(source, key) {
				t.Fatalf("the key %q expires earlier at the target: %v", key, err)
			}
		}
	})
}

func TestRulesThatTheBuiltInServerRejectsAreKnownBeforeTheCopy(t *testing.T) {
	for element, isPermanent := range map[string]bool{
		"<Expiration><Days>1</Days></Expiration>":                    false,
		"<Expiration><Date>2030-01-01T00:00:00Z</Date></Expiration>": true,
		"<Transition><Days>1</Days></Transition>":                    true,

		"<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays><NewerNoncurrentVersions>2</NewerNoncurrentVersions></NoncurrentVersionExpiration>": false,
	} {
		source, target := newServer(fill(0, 0)), newServer(nil)
		source.settings["lifecycle"] = "<LifecycleConfiguration><Rule><Status>Enabled</Status>" + element + "</Rule></LifecycleConfiguration>"
		target.product = compat.BuiltIn
		var prepared v1.Preparation
		err := Prepare(t.Context(), source.bucket("main"), target.bucket("ceph"), &prepared)
		if all := prepared.Differences; err != nil || len(all) != 1 || all[0].Kind != v1.DiffersLifecycle || all[0].Permanent != isPermanent || target.settings["lifecycle"] != "" {
			t.Errorf("%s: %+v, %v", element, all, err)
		}
		err = Prepare(t.Context(), source.bucket("main"), target.bucket("ceph"), &v1.Preparation{Rules: true})
		if err != nil || (target.settings["lifecycle"] == "") != isPermanent {
			t.Errorf("%s: the target has %q, %v", element, target.settings["lifecycle"], err)
		}
	}
}
