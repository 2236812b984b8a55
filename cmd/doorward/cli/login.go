package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"time"
	"unicode"

	"github.com/spf13/cobra"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/cmd/doorward/login"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/platform"
	"github.com/doorward/doorward/internal/printable"
)

// loginTimeout is how long the command waits for the browser.
const loginTimeout = 15 * time.Minute

// pendingLogin is a run of the command login.
type pendingLogin struct {
	*app
	dir     login.Dir
	name    string      // of the login, its profile and its context
	target  login.Saved // without sessions
	s3      string      // from --s3-url
	program string      // the first word of the credential_process
	paste   bool
}

func newLogin(a *app) *cobra.Command {
	l := &pendingLogin{app: a}
	cmd := &cobra.Command{
		Use:   "login [URL]",
		Short: "Sign in with a browser, and get a session for aws, boto3, rclone and doorward",
		Long: `Open the console at URL in a browser, where you sign in with single sign-on (SSO), LDAP or
a Doorward user and approve the login. The command receives a session for up to 12 hours and
saves it in a file that only you can read. It adds an AWS profile and a context that use the
session. --profile names both; the default is "` + defaultLogin + `". Other profiles are not changed.

--account selects the account (tenant) whose sign-in methods are offered. Without URL, the
command repeats the previous login. Over SSH, or without a browser, it prints an address to
open on another machine, and reads the text that the page shows.`,
		Example: `  doorward login https://store.example.com
  doorward login https://store.example.com --account physics --profile physics
  doorward login                                # the next day`,
		Args: atMostOne("URL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := l.resolve(optional(args)); err != nil {
				return err
			}
			if err := l.checkPossible(cmd.Context()); err != nil {
				return err
			}
			return l.receive(cmd.Context())
		},
	}
	cmd.Flags().BoolVar(&l.paste, "paste", false, "do not open a browser: print the address, and read the text that the page shows")
	cmd.Flags().StringVar(&l.s3, "s3-url", "", "`URL` of the S3 server for the profile (default: the URL that the store reports)")
	return cmd
}

// resolve determines the login's name, store and program.
func (l *pendingLogin) resolve(address string) (err error) {
	if l.dir, err = l.loginDir(); err != nil {
		return err
	}
	if l.program, err = quoteProgram(ownPath(), runtime.GOOS, platform.ShortPath); err != nil {
		return err
	}
	address = cmp.Or(address, l.endpoint)
	l.name = cmp.Or(l.profile, defaultLogin)
	if address == "" {
		l.name = l.currentLogin(l.dir)
	}
	previous, err := l.dir.Read(l.name)
	if err != nil {
		return err
	}
	if address != "" {
		previous.Account = ""
	}
	if address = cmp.Or(address, previous.Endpoint, l.Getenv("DOORWARD_ENDPOINT")); address == "" {
		return withHint(errors.New("doorward login: URL is missing"), "Specify the address of the console, for example `doorward login https://store.example.com`.")
	}
	endpoint, account, err := parseConsoleURL(address)
	if err != nil {
		return err
	}
	if endpoint != previous.Endpoint {
		previous = login.Saved{}
	}
	l.target = login.Saved{Endpoint: endpoint, Account: cmp.Or(l.account, account, previous.Account)}
	if bundle := cmp.Or(l.caBundle, previous.CABundle, l.Getenv("AWS_CA_BUNDLE")); bundle != "" {
		if l.target.CABundle, err = filepath.Abs(bundle); err != nil {
			return err
		}
	}
	if l.s3 != "" && !isPlainURL(l.s3) {
		return fmt.Errorf("--s3-url %q is not a URL such as https://s3.example.com", l.s3)
	}
	l.endpoint, l.endpointFrom = endpoint, "--endpoint" // for the hints of errors
	return nil
}

// parseConsoleURL accepts a store's address, or any address of its console. Of a list of nodes, it takes the first.
func parseConsoleURL(address string) (endpoint, account string, err error) {
	address, _, _ = strings.Cut(address, ",")
	if !strings.Contains(address, "://") {
		address = "https://" + address
	}
	at, err := url.Parse(address)
	if err != nil || at.User != nil || !isPlainURL(at.Scheme+"://"+at.Host) {
		return "", "", errors.New("the URL is not the address of a console, such as https://store.example.com")
	}
	if host := at.Hostname(); at.Scheme == "http" && host != "localhost" && !net.ParseIP(host).IsLoopback() {
		return "", "", withHint(fmt.Errorf("browsers cannot sign in at http://%s without TLS", at.Host), "Use an address that starts with https://, or an SSH tunnel to localhost.")
	}
	return at.Scheme + "://" + at.Host, at.Query().Get("account"), nil
}

// isPlainURL reports whether text is an http or https URL that needs no quoting in a configuration file.
func isPlainURL(text string) bool {
	at, err := url.Parse(text)
	return err == nil && (at.Scheme == "http" || at.Scheme == "https") && at.Host != "" && !strings.ContainsAny(text, " \"'#?@")
}

// checkPossible reports the errors that can be found before the user signs in.
func (l *pendingLogin) checkPossible(ctx context.Context) error {
	if _, err := l.checkName(); err != nil {
		return err
	}
	c, err := l.loginClient(l.target, login.Session{})
	if err != nil {
		return err
	}
	_, err = client.Get(ctx, c, v1.ListSignIn)
	if unavailable, ok := errors.AsType[*client.Unavailable](err); ok && noNodeThere(unavailable) {
		return withHint(err, "Check that this is the address of the console, and that you can open it in a browser.")
	}
	return err
}

// checkName rejects a name that a login to another store, or another profile or context has. It returns the name's saved login.
func (l *pendingLogin) checkName() (login.Saved, error) {
	taken := func(err error) error { return withHint(err, "Choose another name with --profile NAME.") }
	saved, err := l.dir.Read(l.name)
	if err != nil {
		return saved, err
	}
	if saved.Endpoint != "" && saved.Endpoint != l.target.Endpoint && len(saved.Sessions) > 0 {
		return saved, withHint(fmt.Errorf("the login %s is for %s", l.name, saved.Endpoint), "Choose another name with --profile NAME, or run `doorward logout --profile %s` first.", l.name)
	}
	contexts, err := l.readContexts()
	if err != nil {
		return saved, err
	}
	if c, exists := contexts.Contexts[l.name]; exists && c.Profile != l.name {
		return saved, taken(fmt.Errorf("the context %s exists and has other credentials", l.name))
	}
	if err = l.awsProfile().Check(l.Getenv); errors.Is(err, client.ErrProfileTaken) {
		return saved, taken(err)
	}
	return saved, err
}

func (l *pendingLogin) awsProfile() client.ProcessProfile {
	return client.ProcessProfile{Name: l.name, Program: l.program, Arguments: loginArguments(l.name)}
}

// quoteProgram returns a path as a word of credential_process. On Windows, the AWS tools accept only double quotes, which no path
// contains. They also decode their config file with the system's code page, so one character outside ASCII can break all profiles.
func quoteProgram(path, system string, shorten func(string) string) (string, error) {
	if system != "windows" {
		return printable.ShellWord(path), nil
	}
	isOutsideASCII := func(r rune) bool { return r > unicode.MaxASCII }
	word := path
	if strings.ContainsFunc(word, isOutsideASCII) {
		word = shorten(path)
	}
	switch {
	case strings.ContainsFunc(word, isOutsideASCII):
		return "", withHint(fmt.Errorf("the AWS tools cannot read a profile with the path %s, which has characters outside ASCII", path),
			"Move doorward.exe to a folder whose path has only ASCII characters, and run the command from there.")
	case strings.ContainsAny(word, " &()^,;="):
		return `"` + word + `"`, nil
	}
	return word, nil
}

// ownPath returns the absolute path of this program. It prefers the entry in PATH, which may be a link that outlasts upgrades.
func ownPath() string {
	self, err := os.Executable()
	if err != nil {
		return "doorward"
	}
	if found, err := exec.LookPath("doorward"); err == nil && filepath.IsAbs(found) {
		one, _ := os.Stat(found)
		if other, _ := os.Stat(self); os.SameFile(one, other) {
			return found
		}
	}
	return self
}

// receive waits for the session from the browser, and saves it.
func (l *pendingLogin) receive(ctx context.Context) error {
	request, err := login.NewRequest()
	if err != nil {
		return err
	}
	waiting, cancel := context.WithTimeoutCause(ctx, loginTimeout, fmt.Errorf("the login was not approved within %.0f minutes", loginTimeout.Minutes()))
	defer cancel()
	browser := login.FindBrowser(l.Getenv)
	if l.paste || browser == "" {
		l.say("Open this address in a browser on any machine:\n\n  %s\n\nCheck that the page shows the code %s. Then paste the text from the page here:", request.URL(l.target.Endpoint, l.target.Account, 0), request.Code())
		session, err := request.ReadPasted(waiting, l.In, func(err error) { l.say("Not accepted: %v. Paste it again:", err) })
		if err != nil {
			return err
		}
		return l.save(ctx, session)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return withHint(err, "Use --paste, which needs no port.")
	}
	address := request.URL(l.target.Endpoint, l.target.Account, listener.Addr().(*net.TCPAddr).Port)
	l.say("Sign in with your browser. If it does not open, open this address on this machine, or use --paste:\n\n  %s\n\nCheck that the page shows the code %s.", address, request.Code())
	if err := login.OpenBrowser(browser, address); err != nil {
		l.say("The browser did not start: %v", err)
	}
	return request.Serve(waiting, listener, func(session login.Session) error { return l.save(ctx, session) })
}

// save verifies a session with the store, and writes the login, its context and its profile.
func (l *pendingLogin) save(ctx context.Context, session login.Session) error {
	c, err := l.loginClient(l.target, session)
	if err != nil {
		return err
	}
	caller, err := client.Get(ctx, c, v1.GetCaller)
	if err != nil {
		return withHint(err, "The store did not accept the session. Run the command again.")
	}
	saved := l.target
	err = l.dir.Locked(func() error {
		previous, err := l.checkName() // another login may have taken the name meanwhile
		if err != nil {
			return err
		}
		saved.Sessions = previous.Sessions
		saved.Add(session, time.Now())
		saved.S3, saved.S3Fixed = l.s3URL(&caller, &previous)
		if err := l.dir.Write(l.name, saved); err != nil {
			return err
		}
		return l.writeConfiguration(&saved, caller.S3Region, saved.Endpoint == previous.Endpoint && saved.S3 == previous.S3 && l.s3 == "")
	})
	if err != nil {
		return err
	}
	return l.printLogin(&saved, &caller)
}

// s3URL returns the URL of the S3 server, or "" if it is unknown, and whether the user has specified it.
func (l *pendingLogin) s3URL(caller *v1.Caller, previous *login.Saved) (address string, fixed bool) {
	switch {
	case l.s3 != "":
		return l.s3, true
	case previous.S3Fixed && previous.Endpoint == l.target.Endpoint:
		return previous.S3, true
	case isPlainURL(caller.S3):
		return caller.S3, false
	case len(caller.Endpoints) > 0 && isPlainURL("https://"+caller.Endpoints[0]):
		return "https://" + caller.Endpoints[0], false
	}
	return "", false
}

// writeConfiguration writes the context and the profile. Without an S3 server, the profile gets the store's address, because the
// AWS tools would otherwise send their requests to AWS.
func (l *pendingLogin) writeConfiguration(saved *login.Saved, region string, keepEndpoint bool) error {
	err := l.changeContexts("in use", l.name, func(contexts *savedContexts) error {
		contexts.Contexts[l.name], contexts.Current = savedContext{Endpoint: saved.Endpoint, Profile: l.name, CABundle: saved.CABundle}, l.name
		return nil
	})
	if err != nil {
		return err
	}
	profile := l.awsProfile()
	profile.Endpoint, profile.Region, profile.KeepEndpoint = cmp.Or(saved.S3, saved.Endpoint), region, keepEndpoint
	if err := profile.Save(l.Getenv); err != nil {
		return fmt.Errorf("%w\nThe session is saved. To use it, add this profile to the file:\n%s", err, strings.TrimSpace(profile.String()))
	}
	return nil
}

// printLogin prints the session's identity, and how programs use it.
func (l *pendingLogin) printLogin(saved *login.Saved, caller *v1.Caller) error {
	arn, expires := caller.ARN, saved.Sessions[0].Expires
	for _, folder := range caller.HomeFolders {
		l.say("Your home folder is s3://%s", folder)
	}
	if saved.S3 == "" {
		l.say("The store does not report the address of its S3 server. Specify it with --s3-url at your next login, or replace S3-URL below.")
	}
	if l.Getenv("AWS_ACCESS_KEY_ID") != "" {
		l.say("AWS_ACCESS_KEY_ID is set and takes precedence over AWS_PROFILE. To use the login, run `unset AWS_ACCESS_KEY_ID`.")
	}
	if l.output == outputJSON {
		return l.json(struct {
			ARN     iam.ARN   `json:"arn"`
			Expires time.Time `json:"expires"`
			Profile string    `json:"profile"`
			S3      string    `json:"s3_url,omitempty"`
		}{arn, expires, l.name, saved.S3})
	}
	s3, bundle := cmp.Or(saved.S3, "S3-URL"), ""
	if saved.CABundle != "" {
		bundle = " --ca-bundle " + printable.ShellWord(saved.CABundle)
	}
	return l.text(fmt.Sprintf(loginSummary, arn, expires.Local().Format("2006-01-02 15:04 MST"), l.name, printable.ShellWord(s3)+bundle, s3))
}

const loginSummary = `Logged in as %[1]s until %[2]s.

aws (versions before 2.13 and 1.29 need --endpoint-url):
  aws --profile %[3]s --endpoint-url %[4]s s3 ls

boto3 and other SDKs:
  export AWS_PROFILE=%[3]s

rclone, in rclone.conf:
[%[3]s]
type = s3
provider = Other
env_auth = true
profile = %[3]s
endpoint = %[5]s
no_check_bucket = true
list_version = 2
`
