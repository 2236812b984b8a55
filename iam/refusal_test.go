package iam

import (
	"slices"
	"strings"
	"testing"
)

// A condition is recorded exactly, or not at all.
func FuzzConditions(f *testing.F) {
	for _, value := range []string{"", "a/b", "a\tb", "x\naws:SourceIp\t10.0.0.1", "\xff", strings.Repeat("x", MaxConditions)} {
		f.Add("s3:prefix", value)
	}
	f.Fuzz(func(t *testing.T, key, value string) {
		Conditions(value).Map()
		text := AppendCondition(nil, key, []string{value})
		if all := Conditions(text).Map(); len(text) > MaxConditions || len(text) > 0 && (len(all) != 1 || !slices.Equal(all[key], []string{value})) {
			t.Errorf("%q = %q is recorded as %q", key, value, all)
		}
	})
}

// A lack is recorded exactly and once, or not at all.
func FuzzLacks(f *testing.F) {
	for _, key := range []string{"", "a/b", "a\tb", "x\ns3:DeleteObject\tsecret", "\xff", strings.Repeat("x", MaxLacks)} {
		f.Add("s3:GetObject", key, "null")
	}
	f.Fuzz(func(t *testing.T, action, key, version string) {
		Lacks(key).List()
		lack, want := Lack{action, key, version}, []Lack(nil)
		once, isRecorded := Lacks("").With(lack)
		if isRecorded {
			want = []Lack{lack}
		}
		if twice, _ := once.With(lack); twice != once || len(once) > MaxLacks || !slices.Equal(once.List(), want) {
			t.Errorf("%q is recorded as %q, and then as %q", lack, once, twice)
		}
	})
}
