package config

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func parseServer(text string) (*Loaded, error) {
	l := &Loaded{Server: Default(), Origin: map[string]string{}}
	return l, parse(Settings, &l.Server, l.Origin, []byte(text), "file")
}

// valuesSet returns NAME=VALUE for each setting that the file sets.
func valuesSet(l *Loaded) string {
	var set []string
	for _, s := range Settings {
		if l.Origin[s.Name] == "file" {
			set = append(set, s.Name+"="+s.Value(&l.Server))
		}
	}
	return strings.Join(set, " ")
}

func TestSettingsFilesInEveryStyleOfYAML(t *testing.T) {
	for text, want := range map[string]string{
		`peer: {listen: ":8471", known: [store-1:8471]}`:             "peer.listen=:8471 peer.known=store-1:8471",
		"listen: :8470\njoin: [a:1, '[::1]:2']":                      "join=a:1,[::1]:2 listen=:8470",
		`{"audit": {"keep_days": 7, "reads": false}}`:                "audit.reads=false audit.keep_days=7",
		"peer: {listen: :8471, known: [:1, \"a:2\"]} # it's [":       "peer.listen=:8471 peer.known=:1,a:2",
		"site: a,b?c\naudit: {forward: {url: https://x/y?a=b}}":      "site=a,b?c audit.forward.url=https://x/y?a=b",
		`{"data":"\/srv\\/a","audit":{"keep_days":7}}`:               `data=/srv\/a audit.keep_days=7`,
		"history.keep_days: 90":                                      "history.keep_days=90",
		"history.keep_days: 90\nhistory: {keep_mib: 5}":              "history.keep_days=90 history.keep_mib=5",
		"audit:\n  forward.url: file:///a":                           "audit.forward.url=file:///a",
		"audit.forward: {url: 'file:///a'}":                          "audit.forward.url=file:///a",
		"root_key.file: k":                                           "encryption_key.file=k",
		"join: &nodes [a:1]\npeer: {known: *nodes}":                  "join=a:1 peer.known=a:1",
		"audit: {keep_days: &days 030}\nhistory: {keep_days: *days}": "audit.keep_days=30 history.keep_days=30",
		"tls: &t {certificate: c, key: k}\npeer: {<<: *t, key: own}": "tls.certificate=c tls.key=k peer.certificate=c peer.key=own",
		"peer: {<<: [{key: first}, {key: second}]}":                  "peer.key=first",
		"peer: &self {key: k, <<: *self}":                            "peer.key=k",
		"peer: {gossip: off}\nsite: no":                              "site=no peer.gossip=off",
		"history: {keep_mib: 1e+06}":                                 "history.keep_mib=1000000",
		"log_level:":                                                 "log_level=" + Default().LogLevel,
	} {
		if l, err := parseServer(text); err != nil || valuesSet(l) != want {
			t.Errorf("%s: %q, %v; want %q", text, valuesSet(l), err, want)
		}
	}
}

func TestAmbiguousSettingsAreRejectedAndSuggestionsStayInTheirGroup(t *testing.T) {
	for text, want := range map[string]string{
		"history.keep_days: 1\nhistory: {keep_days: 2}":              "[2:11] history.keep_days is already set on line 1",
		"tls: {key: a}\ntls: {certificate: b}":                       "[2:1] tls is already set on line 1",
		"root_key: {file: a}\nencryption_key: {env: b}":              "line 1: root_key is the former name of encryption_key",
		"encryption_key: {file: a}\nroot_key.file: b":                "line 2: root_key.file is the former name of encryption_key.file",
		"history.keep_day: 90":                                       "did you mean history.keep_days?",
		"histroy.keep_days: 90":                                      "did you mean history.keep_days?",
		"history_keep_days: 90":                                      "did you mean history.keep_days?",
		"history-keep-days: 90":                                      "did you mean history.keep_days?",
		"history:\n  keep_day: 90":                                   "did you mean history.keep_days?",
		"keep_days: 90":                                              "did you mean audit.keep_days or history.keep_days?",
		"changes.keep_days: 90":                                      "unknown field \"changes.keep_days\"\n",
		"plain_http: maybe":                                          "[1:13] plain_http: want true or false",
		"listen: [a]":                                                "want a string",
		"regions: [a: b]":                                            "item 1 is not a string",
		"history: {keep_days: 1e-1}":                                 "not a whole number",
		"site: a\ndata: b\ntls:\n  key: c\n certificate: d\ninit: e": "line 5: did not find expected key",
		"listen: [::1]:8470":                                         "line 1: did not find",
		"site: a\ndata: b\njoin:\n- [::1]:8470\ninit: c":             "line 4: did not find",
		"site: a: b":                                                 "line 1: mapping values are not allowed",
		"- listen":                                                   "want settings",
		"regions: " + strings.Repeat("[", 20_000) + "\n":             "exceeded max depth",
	} {
		if _, err := parseServer(text); err == nil || !strings.Contains(err.Error()+"\n", want) {
			t.Errorf("%.60s: %v, want %s", text, err, want)
		}
	}
}

// TestAliasesAreNeverExpanded has files whose expansion would have 9^40 nodes, or 10 GB.
func TestAliasesAreNeverExpanded(t *testing.T) {
	lists, merges := []string{"&a0 [x]"}, []string{"&a0 {key: k}"}
	for i := range 40 {
		nine := strings.Repeat(fmt.Sprintf("*a%d, ", i), 9)
		lists, merges = append(lists, fmt.Sprintf("&a%d [%s]", i+1, nine)), append(merges, fmt.Sprintf("&a%d {<<: [%s]}", i+1, nine))
	}
	for text, want := range map[string]string{
		"a: [" + strings.Join(lists, ", ") + "]\nregions: *a40":                             `unknown field "a"`,
		"regions: [" + strings.Join(lists, ", ") + "]":                                      "want a list of strings",
		"regions: [&a " + strings.Repeat("x", 1<<20) + strings.Repeat(", *a", 10_000) + "]": "the aliases in this list",
	} {
		if _, err := parseServer(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.60s: %.200v, want %s", text, err, want)
		}
	}
	if l, err := parseServer("tls: {<<: [" + strings.Join(merges, ", ") + "]}"); err != nil || valuesSet(l) != "tls.key=k" {
		t.Errorf("nested merges: %q, %v", valuesSet(l), err)
	}
}

func TestAnySettingIsReadNestedOrWithDots(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := rapid.SampledFrom(Settings).Draw(t, "setting")
		value, written := "true", "true"
		switch s.field(new(Server)).(type) {
		case *int:
			value, written = "7", "7"
		case *[]string:
			written = "[true]"
		}
		text, indent := "", "\n"
		for i, name := range strings.Split(s.Name, ".") {
			if i > 0 && rapid.Bool().Draw(t, "nested") {
				indent += "  "
				text += ":" + indent
			} else if i > 0 {
				text += "."
			}
			text += name
		}
		if l, err := parseServer(text + ": " + written); err != nil || valuesSet(l) != s.Name+"="+value {
			t.Fatalf("%s: %q, %v", text, valuesSet(l), err)
		}
	})
}
