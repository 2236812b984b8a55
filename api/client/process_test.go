package client

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestACredentialProcessIsRun(t *testing.T) {
	program := filepath.Join(t.TempDir(), "a program")
	script := "#!/bin/sh\necho \"$2\" >&2\nprintf '%s' \"$1\"\nexit $3\n"
	if err := os.WriteFile(program, []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	const good = `{"Version": 1, "AccessKeyId": "ASIAPROCESS", "SecretAccessKey": "hidden", "SessionToken": "token", "Expiration": "2027-01-01T00:00:00Z"}`
	for _, row := range []struct{ name, output, complaint, code, want string }{
		{"keys are taken", good, "chatter", "0", ""},
		{"a failure is told in its own words", good, "the vault is closed", "3", "the vault is closed"},
		{"another version is refused", strings.Replace(good, "1", "2", 1), "", "0", "Version 1"},
		{"what is no JSON is refused and not shown", "hidden", "", "0", "did not print a JSON object"},
	} {
		t.Run(row.name, func(t *testing.T) {
			got, err := runProcess(t.Context(), `"`+program+`" '`+row.output+`' "`+row.complaint+`" `+row.code, "a test")
			if row.want == "" {
				if err != nil || got.AccessKeyID != "ASIAPROCESS" || got.SecretAccessKey != "hidden" || got.SessionToken != "token" {
					t.Errorf("got %v, %v", got, err)
				}
				return
			}
			if !errors.Is(err, ErrNoCredentials) || !strings.Contains(err.Error(), row.want) || strings.Contains(err.Error(), "hidden") {
				t.Errorf("got %v, want %q", err, row.want)
			}
		})
	}
}

func TestWordsAreSplitAsAShellDoes(t *testing.T) {
	for command, want := range map[string][]string{
		` op  read 'a b' `:          {"op", "read", "a b"},
		`a"b c"'d e'f\ g`:           {"ab cd ef g"},
		`x "" ''`:                   {"x", "", ""},
		`x "\"$HOME\\ \n" '\n' ~/y`: {"x", `"$HOME\ \n`, `\n`, "~/y"},
	} {
		if got, err := splitWords(command); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: got %q, %v; want %q", command, got, err, want)
		}
	}
	for _, command := range []string{"", "  ", `a "b`, `a 'b`, `a \`} {
		if got, err := splitWords(command); err == nil {
			t.Errorf("%q: got %q", command, got)
		}
	}
}

func TestCommandsAreSplitAsTheAWSCLIDoesOnWindows(t *testing.T) {
	for command, want := range map[string][]string{
		`C:\Users\ann\doorward.exe creds`: {`C:\Users\ann\doorward.exe`, "creds"},
		`C:\Users\o'neil\d.exe 'a b'`:     {`C:\Users\o'neil\d.exe`, "'a", "b'"},
		`"\\host\my share\d.exe" ""`:      {`\\host\my share\d.exe`, ""},
		`d a\"b "c\\" e\\\"f g\ h\`:       {"d", `a"b`, `c\`, `e\"f`, `g\`, `h\`},
		`"C:\open\"`:                      nil,
	} {
		if got, err := splitCommand(command, "windows"); (err != nil) != (want == nil) || !slices.Equal(got, want) {
			t.Errorf("%s: got %q, %v; want %q", command, got, err, want)
		}
	}
}

func TestQuotedWordsComeBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		words := rapid.SliceOfN(rapid.String(), 1, 5).Draw(t, "words")
		quoted := make([]string, len(words))
		for i, word := range words {
			quoted[i] = `'` + strings.ReplaceAll(word, `'`, `'\''`) + `'`
		}
		if got, err := splitWords(strings.Join(quoted, " ")); err != nil || !slices.Equal(got, words) {
			t.Fatalf("got %q, %v; want %q", got, err, words)
		}
	})
}

func FuzzSplitWords(f *testing.F) {
	f.Add(`a "b c" 'd' \e`)
	f.Fuzz(func(t *testing.T, command string) {
		if words, err := splitWords(command); err == nil && len(words) == 0 {
			t.Errorf("%q has no words", command)
		}
	})
}
