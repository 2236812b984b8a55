package cli

import (
	"regexp"
	"strings"
	"testing"
)

func runWords(t *testing.T, line string) string {
	var out strings.Builder
	Main(t.Context(), Process{Args: strings.Fields(line), Out: &out, Err: &out, Getenv: func(string) string { return "" }})
	return out.String()
}

func TestAFirstGuessLeadsToTheCommand(t *testing.T) {
	for line, want := range map[string]string{
		"cluster join":                            "doorward setup --join",
		"cluster join store-1 --token-file a":     "doorward setup --join",
		"assume-role":                             "`doorward sts assume-role`",
		"assume-role --policy a.json":             "`doorward sts assume-role`",
		"user creat alice --generate":             "`doorward user create`",
		"user create alice --password=Secret1234": "--secret-key",
		"user update alice --password Secret1234": "user secret NAME --secret-key",
		"sts assume-role --password-file a":       "--secret-key-file",
		"user list --bogus":                       "unknown flag: --bogus",
		"create":                                  "See `doorward --help`",
		"--help":                                  `(?s)\n    sts .*\n    join .*\n    sidecar .*\n    bench `,
	} {
		if got := runWords(t, line); !regexp.MustCompile(want).MatchString(got) || strings.Contains(got, "Secret1234") {
			t.Errorf("%s: want %s, got: %s", line, want, got)
		}
	}
}

func TestNoTypoLeadsToACommandThatDiscardsChanges(t *testing.T) {
	const dangerous = "rejoin|recover|takeover|set-aside"
	suggested := regexp.MustCompile("Did you mean.*(" + dangerous + ")")
	for name := range strings.SplitSeq(dangerous, "|") {
		for _, line := range []string{name, "cluster " + name[:2], "cluster " + name[2:], "cluster " + name + "s"} {
			if got := runWords(t, line); suggested.MatchString(got) || !strings.Contains(got, "unknown command") {
				t.Errorf("%s: %s", line, got)
			}
		}
	}
}
