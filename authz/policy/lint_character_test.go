package policy_test

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/s3"
)

// TestStrayCharactersInPolicyAreReported: AWS takes such policies, too, and their Deny applies to nothing.
func TestStrayCharactersInPolicyAreReported(t *testing.T) {
	for resource, want := range map[string]string{
		"arn:aws:s3:::reports/secret/* ":       `ends with a space, which requests almost never contain, so the Deny almost never applies; remove it`,
		`arn:aws:s3:::reports/secret/*\u00a0`:  "ends with a space",
		`arn:aws:s3:::my\u2013bucket/*`:        "has the character – (U+2013), which requests almost never contain, so the Deny almost never applies; write -",
		`arn:aws:s3:::reports/\u200bsecret/*`:  "has an invisible character (U+200B)",
		`arn:aws:s3:::reports/Q1 \u2013 Q2/*`:  "",
		`arn:aws:s3:::reports/\u0645\u200c/a*`: "",
		`arn:aws:s3:::reports/\\u041e/*`:       `has the literal text \u041e`,
		"arn:aws:s3:::reports/a b/*":           "",
	} {
		parsed, err := policy.Parse([]byte(in(deny(`"s3:GetObject"`, `"`+resource+`"`))), policy.Identity)
		if err != nil {
			t.Errorf("%s: %v", resource, err)
			continue
		}
		var said []string
		for _, w := range policy.Lint(parsed, s3.Carries) {
			if w.Check == "character" {
				said = append(said, w.String())
			}
		}
		if want == "" && len(said) > 0 || want != "" && (len(said) != 1 || !strings.Contains(said[0], want)) {
			t.Errorf("%s: %q, want %q", resource, said, want)
		}
	}
	parsed, err := policy.Parse([]byte(in(deny(`"s3:GetObject"`, objects, `"ArnEquals":{"aws:PrincipalArn":"arn:aws:iam::111122223333:user/ann "}`))), policy.Identity)
	if err != nil {
		t.Fatal(err)
	}
	if all := policy.Lint(parsed, s3.Carries); len(all) != 1 || all[0].Check != "character" {
		t.Errorf("a principal with a space: %v", all)
	}
}
