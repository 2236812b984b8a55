package console

import (
	"strings"
	"testing"
)

func TestSizesAtTheBoundariesOfUnits(t *testing.T) {
	t.Parallel()
	wantWordings(t, "size", map[string]uint64{
		"0 bytes": 0, "1 byte": 1, "999 bytes": 999, "1.00 kB": 1000, "9.99 kB": 9_994, "10.0 kB": 9_996, "100 kB": 99_960,
		"999 kB": 999_499, "1.00 MB": 999_500, "999 MB": 999_499_999, "1.00 GB": 999_999_999, "1.00 TB": 1e12 - 1,
		"1.00 PB": 1e15 - 1, "1.00 EB": 1e18 - 1, "18.4 EB": 1<<64 - 1,
	})
}

func TestACallerIsNamedWithAnotherAccount(t *testing.T) {
	t.Parallel()
	for arn, want := range map[string]string{
		"arn:aws:iam::111111111111:root":                      "Root user",
		"arn:aws:iam::222222222222:root":                      "Root user of Chemie Köln",
		"arn:aws:iam::333333333333:root":                      "Root user of 333333333333",
		"arn:aws:iam::111111111111:user/team/root":            "root",
		"arn:aws:iam::222222222222:user/bob":                  "bob of Chemie Köln",
		"arn:aws:sts::333333333333:assumed-role/deploy/night": "deploy/night of 333333333333",
		"arn:aws:sts::111111111111:federated-user/写真":         "写真 (federated)",
		"another account":                                     "another account",
		"":                                                    "Anonymous",
	} {
		got := inNode(t, "components/changelog.js", `const who = { account: "111111111111" };
			console.log(callerWithAccount("`+arn+`", (id) => (id === "222222222222" ? "Chemie Köln" : id)));`)
		if strings.TrimSpace(string(got)) != want {
			t.Errorf("%q is named %q, want %q", arn, got, want)
		}
	}
}
