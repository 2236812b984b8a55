package cli

import (
	"crypto/tls"
	"crypto/x509"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/doorward/doorward/cmd/doorward/config"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
)

const module = "../../.."

var (
	quotedCommand = regexp.MustCompile("`(doorward(?: [^`]*)?)`")
	namedCommand  = regexp.MustCompile(`: (doorward [a-z%].*)$`) // at the end of a message
	otherProgram  = regexp.MustCompile("`[^`]*`|\\b(?:aws|radosgw-admin|rclone) .*")
	namedFlag     = regexp.MustCompile(`(?:^|[ (/])--([a-z][a-z-]+)`)
	namedVariable = regexp.MustCompile(`\bDOORWARD_[A-Z_]+[A-Z]\b`)
	namedSetting  = regexp.MustCompile(`\bsetting ([a-z]+(?:_[a-z]+)+(?:\.[a-z_]+)?)`)
	namedPage     = regexp.MustCompile(`\bdocs/[\w/.-]+\.md\b`)
	verb          = regexp.MustCompile(`%(?:\[\d\])?[a-z]`)
)

// TestHintsLeadWhereTheySay reads every text in the code of the product, and asks for each command, flag,
// variable, setting and page that it names.
func TestHintsLeadWhereTheySay(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	flags, variables := known()
	for _, name := range config.StandaloneVariables {
		variables[name] = true
	}
	settings := contents(t, "docs/reference/settings.md") + contents(t, "docs/reference/api.md")
	found := 0
	texts(t, func(at, text string) {
		for _, pattern := range []*regexp.Regexp{quotedCommand, namedCommand} {
			for _, match := range pattern.FindAllStringSubmatch(text, -1) {
				found++
				if err := leads(match[1]); err != nil {
					t.Errorf("%s: %q: %v", at, match[1], err)
				}
			}
		}
		for _, match := range namedFlag.FindAllStringSubmatch(otherProgram.ReplaceAllString(text, ""), -1) {
			if strings.HasPrefix(at, "cmd/doorward/cli/") && !flags[match[1]] {
				t.Errorf("%s: no command has the flag --%s", at, match[1])
			}
		}
		for _, name := range namedVariable.FindAllString(text, -1) {
			if strings.HasPrefix(at, "cmd/doorward/cli/") && !variables[name] {
				t.Errorf("%s: nothing reads %s", at, name)
			}
		}
		for _, match := range namedSetting.FindAllStringSubmatch(text, -1) {
			if !strings.Contains(settings, "`"+match[1]+"`") {
				t.Errorf("%s: there is no setting %s", at, match[1])
			}
		}
		for _, page := range namedPage.FindAllString(text, -1) {
			if _, err := os.Stat(filepath.Join(module, page)); err != nil {
				t.Errorf("%s: %v", at, err)
			}
		}
	})
	if found < 50 {
		t.Errorf("found %d commands in texts", found)
	}
}

// leads returns what is wrong with a command line that a text names, whose arguments may be missing.
func leads(line string) error {
	line = verb.ReplaceAllString(strings.Replace(line, "doorward %s", "doorward user", 1), "x")
	cmd, rest, err := newRoot(&app{Process: Process{Getenv: func(string) string { return "" }}}).Find(words(line)[1:])
	if err != nil {
		return err
	}
	cmd.InitDefaultHelpFlag()
	if err := cmd.ParseFlags(rest); err != nil {
		return err
	}
	if cmd.HasSubCommands() {
		return cmd.ValidateArgs(cmd.Flags().Args())
	}
	return nil
}

// known returns the names of all flags, and the variables that their descriptions name.
func known() (flags, variables map[string]bool) {
	flags, variables = map[string]bool{"help": true}, map[string]bool{}
	walk(newRoot(&app{Process: Process{Getenv: func(string) string { return "" }}}), func(cmd *cobra.Command) {
		note := func(f *pflag.Flag) {
			flags[f.Name] = true
			for _, name := range namedVariable.FindAllString(f.Usage, -1) {
				variables[name] = true
			}
		}
		cmd.LocalFlags().VisitAll(note)
		cmd.PersistentFlags().VisitAll(note)
	})
	return flags, variables
}

func contents(t *testing.T, page string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(module, page))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// texts visits the string literals of the module's code, tests and tools aside.
func texts(t *testing.T, visit func(at, text string)) {
	files := token.NewFileSet()
	err := filepath.WalkDir(module, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() {
			_, err := os.Stat(filepath.Join(path, "go.mod"))
			if name := entry.Name(); path != module && (err == nil || name == "testdata" || name == "bench" || name == "bin" || strings.HasPrefix(name, ".")) {
				return fs.SkipDir
			}
			return nil
		}
		if strings.HasSuffix(path, ".js") { // of the console; its quotes are those of commands
			at, _ := filepath.Rel(module, path)
			visit(at, contents(t, at))
		}
		if !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return nil
		}
		file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		ast.Inspect(file, func(n ast.Node) bool {
			if literal, ok := n.(*ast.BasicLit); ok && literal.Kind == token.STRING {
				text, _ := strconv.Unquote(literal.Value)
				at, _ := filepath.Rel(module, files.Position(literal.Pos()).String())
				visit(at, text)
			}
			return true
		})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestNotFoundErrorNamesListCommand(t *testing.T) {
	t.Parallel()
	walk(newRoot(&app{Process: Process{Getenv: func(string) string { return "" }}}), func(cmd *cobra.Command) {
		for _, match := range quotedCommand.FindAllStringSubmatch(missing(cmd, ""), -1) {
			if err := leads(match[1]); err != nil {
				t.Errorf("%s: %v", cmd.CommandPath(), err)
			}
		}
	})
}

func TestACertificateThatIsRefusedGetsTheHintForItsFault(t *testing.T) {
	t.Parallel()
	for want, fault := range map[string]error{
		"--ca-bundle":       x509.UnknownAuthorityError{},
		"tls issue --host":  x509.HostnameError{Certificate: &x509.Certificate{}, Host: "store-9"},
		"replace the files": x509.CertificateInvalidError{Reason: x509.Expired},
	} {
		err := &client.Unavailable{Cause: &tls.CertificateVerificationError{Err: fault}}
		if got := new(app).hintFor(&cobra.Command{}, err); !strings.Contains(got, want) {
			t.Errorf("%T: %q, want %q", fault, got, want)
		}
	}
}

// TestAClockThatDiffersIsNamedAndNotTheSecret takes what a node answers whose clock is two hours behind, or ahead.
func TestAClockThatDiffersIsNamedAndNotTheSecret(t *testing.T) {
	t.Parallel()
	for want, err := range map[string]*client.Error{
		"node's clock is 2h0m0s behind this machine's clock":   {Reason: iam.ReasonClockSkew, Date: time.Now().Add(-2*time.Hour + 29*time.Second)},
		"node's clock is 2h0m0s ahead of this machine's clock": {Reason: iam.ReasonClockSkew, Date: time.Now().Add(2*time.Hour + 29*time.Second)},
		"The clocks of this machine and of the node differ":    {Reason: iam.ReasonClockSkew},
		"The secret does not belong":                           {},
	} {
		err.Code = iam.SignatureDoesNotMatch
		if got := new(app).hintFor(&cobra.Command{}, err); !strings.Contains(got, want) {
			t.Errorf("%+v\ngives the hint %q, want %q", *err, got, want)
		}
	}
}

func TestAKeyPastItsEndIsNotListedAsActive(t *testing.T) {
	t.Parallel()
	for _, row := range []struct{ status, expires, want string }{
		{"Active", "", "Active"},
		{"Active", "2100-01-01T00:00:00Z", "Active"},
		{"Active", "2026-01-02T03:04:05Z", "expired on 2026-01-02"},
		{"Inactive", "2026-01-02T03:04:05Z", "Inactive"},
	} {
		if got := keyStatus(v1.AccessKey{Status: row.status, Expires: row.expires}); got != row.want {
			t.Errorf("%s until %q: %q, want %q", row.status, row.expires, got, row.want)
		}
	}
}

func TestASidecarThatIsTooOldForAChangeIsNamedAsSuch(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	a := &app{Process: Process{Err: &out}}
	a.warnBehind(&client.Fence{Behind: []client.Behind{{Name: "s3-7", Until: "9999-12-31T23:59:59Z"}, {Name: "s3-8", Until: "2026-12-23T06:00:00Z"}}})
	if got := out.String(); !strings.Contains(got, "s3-7 ignores the change") || !strings.Contains(got, "s3-8 has not confirmed the change and may use the previous state until 2026-12-23T06:00:00Z") {
		t.Errorf("got %q", got)
	}
}
