package client

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/doorward/doorward/internal/textfile"
)

// Credentials sign requests. Text and log forms leave the secret and the token
// out.
type Credentials struct {
	AccessKeyID     string
	SecretAccessKey string
	SessionToken    string    // empty for long-term keys
	Source          string    // where they were found, for messages
	File            string    // that holds the secret; empty: none does
	Expires         time.Time // zero: unknown or never
}

// String names the key and where it came from.
func (c Credentials) String() string { return c.AccessKeyID + " (from " + c.Source + ")" }

// GoString is String, so that %#v hides the secret as well.
func (c Credentials) GoString() string { return c.String() }

// LogValue is String.
func (c Credentials) LogValue() slog.Value { return slog.StringValue(c.String()) }

// ErrNoCredentials says that no credentials were found in any of the places that
// Lookup reads.
var ErrNoCredentials = errors.New("no credentials")

// errNoSource is [ErrNoCredentials] if no source was named, as opposed to one that has failed.
var errNoSource = fmt.Errorf("%w in the environment", ErrNoCredentials)

// Lookup finds credentials in the order of the AWS command line: the named
// profile if there is one, else AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and
// AWS_SESSION_TOKEN, else the profile named by AWS_PROFILE or
// AWS_DEFAULT_PROFILE, else the profile "default". Where the AWS tools would use another
// source first, such as a web identity, the result is an error and never another identity.
// Profiles are read from AWS_SHARED_CREDENTIALS_FILE
// (~/.aws/credentials), then AWS_CONFIG_FILE (~/.aws/config); only static keys
// are understood. Source: AWS SDKs and Tools Reference Guide, shared config and
// credentials files.
func Lookup(getenv func(string) string, profile string) (Credentials, error) {
	return lookup(getenv, profile, func(string, string) (Credentials, error) { return Credentials{}, nil })
}

// LookupOrRun is Lookup that also runs the credential_process of a profile. If no profile is named and the default profile has no
// credentials, it requests them from a container credentials endpoint on loopback.
func LookupOrRun(ctx context.Context, getenv func(string) string, profile string) (Credentials, error) {
	creds, err := lookup(getenv, profile, func(command, source string) (Credentials, error) { return runProcess(ctx, command, source) })
	if errors.Is(err, errNoSource) && hasLocalContainer(getenv) {
		return fromContainer(ctx, getenv)
	}
	return creds, err
}

// lookup looks for keys in the environment and in the credentials file, for a credential_process, and for keys in the
// config file, in the order of the AWS command line.
func lookup(getenv func(string) string, named string, run func(command, source string) (Credentials, error)) (Credentials, error) {
	if named == "" && getenv("AWS_ACCESS_KEY_ID") != "" {
		return fromEnvironment(getenv)
	}
	p, err := readProfile(getenv, named)
	if err != nil {
		return Credentials{}, err
	}
	if err := p.checkSupported(getenv, named != ""); err != nil {
		return Credentials{}, err
	}
	creds, err := p.staticCredentials(0)
	if command, source := p.get("credential_process"); err == nil && creds.AccessKeyID == "" && command != "" {
		creds, err = run(command, source)
	}
	if err == nil && creds.AccessKeyID == "" {
		creds, err = p.staticCredentials(1)
	}
	if err != nil || creds.AccessKeyID != "" {
		return creds, err
	}
	if p.named {
		return Credentials{}, fmt.Errorf("%w: profile %q has no aws_access_key_id in %s", ErrNoCredentials, p.name, credentialsFile(getenv))
	}
	return Credentials{}, fmt.Errorf("%w or in %s", errNoSource, credentialsFile(getenv))
}

func fromEnvironment(getenv func(string) string) (Credentials, error) {
	creds := Credentials{
		AccessKeyID:     getenv("AWS_ACCESS_KEY_ID"),
		SecretAccessKey: getenv("AWS_SECRET_ACCESS_KEY"),
		SessionToken:    getenv("AWS_SESSION_TOKEN"),
		Source:          "the environment",
	}
	if creds.SecretAccessKey == "" {
		return Credentials{}, fmt.Errorf("%w: AWS_ACCESS_KEY_ID is set, AWS_SECRET_ACCESS_KEY is not", ErrNoCredentials)
	}
	return creds, creds.unquoted()
}

// unquoted refuses quotation marks around the access key id, which never has any. A secret may have them, and the AWS
// tools, too, take them for a part of it.
func (c Credentials) unquoted() error {
	if textfile.Quoted(c.AccessKeyID) {
		return fmt.Errorf("the access key ID in %s is enclosed in quotation marks, which would become part of the ID: remove them from the ID and the secret", c.Source)
	}
	return nil
}
