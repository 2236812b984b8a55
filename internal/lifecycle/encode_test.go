package lifecycle

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

func mustRoundTrip(t *testing.T, document []byte) (stored, returned []byte) {
	t.Helper()
	stored, err := Accept(document)
	if err == nil {
		returned, err = Rewrite(stored)
	}
	if err != nil || len(stored) > MaxBytes {
		t.Fatalf("%d bytes are stored: %v", len(stored), err)
	}
	return stored, returned
}

func TestTheElementsThatTerraformComparesStayAsSent(t *testing.T) {
	for _, rest := range []string{
		oneDay, "<Prefix/>" + oneDay, "<Prefix>a&amp;</Prefix>" + oneDay, "<Filter/>" + oneDay, "<Filter><Prefix/></Filter>" + oneDay,
		"<Expiration><Days>1</Days><ExpiredObjectDeleteMarker>false</ExpiredObjectDeleteMarker></Expiration>", noncurrent("<NoncurrentDays>1</NoncurrentDays>"),
	} {
		want := configuration("<ID>a</ID>" + enabled + rest)
		if _, got := mustRoundTrip(t, slices.Concat([]byte("\ufeff\n"+xml.Header+"<!-- note -->"), want, []byte("\n"))); string(got) != xml.Header+string(want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestAGeneratedIDIsUniqueAndFollowsFromItsRule(t *testing.T) {
	const rule, id = enabled + oneDay, "f284827ebb1313330ba0"
	for want, document := range map[string][]byte{
		id:                           configuration(rule),
		id + " ":                     append([]byte("x"), append(configuration(rule), '<')...), // as 0.23 has stored it
		"other " + id:                configuration("<ID>other</ID><Prefix>a</Prefix>"+rule, rule),
		id + " " + id + "-":          configuration("<ID>"+id+"</ID><Prefix>a</Prefix>"+rule, rule),
		id + " fc35c3747c1fd651f60b": configuration(rule, rule),
	} {
		returned, _ := Rewrite(document)
		rules, err := Parse(returned)
		var got []string
		for _, r := range rules {
			got = append(got, r.ID)
		}
		if !slices.Equal(got, strings.Fields(want)) {
			t.Errorf("the IDs are %q, want %s: %v", got, want, err)
		}
	}
}

func TestGeneratedIDsAreNotStoredAndTakeNoRoom(t *testing.T) {
	var rules []string
	for len(configuration(rules...)) < MaxBytes-150 {
		rules = append(rules, fmt.Sprint(enabled, "<Prefix>", len(rules), "</Prefix>", oneDay))
	}
	stored, returned := mustRoundTrip(t, configuration(rules...))
	again, _ := mustRoundTrip(t, returned)
	if len(returned) <= MaxBytes || bytes.Contains(stored, []byte("<ID>")) || !bytes.Equal(again, stored) {
		t.Errorf("%d bytes are stored, %d returned, and %d stored again", len(stored), len(returned), len(again))
	}
	quoted := slices.Repeat([]string{enabled + oneDay + "<Prefix>" + strings.Repeat(`"`, 1000) + "</Prefix>"}, 50)
	mustRoundTrip(t, configuration(quoted...))
}

func TestTheEarliestRuleExpiresAnObject(t *testing.T) {
	rules := Rules{{ID: "late", Enabled: true, Days: 9}, {ID: "off", Days: 1}, {ID: "early", Enabled: true, Prefix: "a/", Days: 2}, {ID: "uploads", Enabled: true, UploadDays: 1}}
	if date, id, _ := rules.FindExpiration("a/b", time.Unix(0, 0)); id != "early" || date.Day() != 4 {
		t.Errorf("%s expires it at %v", id, date)
	}
	if _, id, ok := rules[1:].FindExpiration("b", time.Unix(0, 0)); ok {
		t.Errorf("%s expires it", id)
	}
}
