package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/doorward/doorward/iam"
)

// FindEndpoint returns the IAM and STS endpoint from the AWS environment variables or a profile, and its
// source. The endpoint is empty if none is configured. Source: AWS SDKs and Tools Reference Guide,
// "Service-specific endpoints".
func FindEndpoint(getenv func(string) string, profile string) (endpoint, source string, err error) {
	if strings.EqualFold(getenv("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"), "true") {
		return "", "", nil
	}
	for _, variable := range []string{"AWS_ENDPOINT_URL_IAM", "AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL"} {
		if endpoint := getenv(variable); endpoint != "" {
			return endpoint, variable, nil
		}
	}
	p, err := readProfile(getenv, profile)
	if err != nil {
		return "", "", err
	}
	if name, _ := p.get("services"); name != "" {
		services, err := readFileSection(configFile(getenv), "services "+name)
		if err != nil {
			return "", "", err
		}
		if endpoint := cmp.Or(services.values["iam.endpoint_url"], services.values["sts.endpoint_url"]); endpoint != "" {
			return endpoint, fmt.Sprintf("services %q in %s", name, services.file), nil
		}
	}
	endpoint, source = p.get("endpoint_url")
	return endpoint, source, nil
}

// FindRole returns the role in a profile's role_arn, and the credentials with which to assume it. The role
// is empty if the profile has none. Credentials in the environment take precedence unless the profile
// argument is set.
func FindRole(ctx context.Context, getenv func(string) string, profile string) (wanted AssumeRole, by Credentials, err error) {
	if profile == "" && getenv("AWS_ACCESS_KEY_ID") != "" {
		return wanted, by, nil
	}
	p, err := readProfile(getenv, profile)
	role, source := p.get("role_arn")
	if err != nil || role == "" {
		return wanted, by, err
	}
	if file, _ := p.get("web_identity_token_file"); file != "" {
		return wanted, by, nil // Lookup reports it
	}
	name, _ := p.get("role_session_name")
	wanted = AssumeRole{Role: iam.ARN(role), Name: cmp.Or(name, "doorward")}
	wanted.ExternalID, _ = p.get("external_id")
	if seconds, _ := p.get("duration_seconds"); seconds != "" {
		n, err := strconv.Atoi(seconds)
		if err != nil {
			return wanted, by, fmt.Errorf("%s: duration_seconds %q is not a number", source, seconds)
		}
		wanted.Duration = time.Duration(n) * time.Second
	}
	from, _ := p.get("source_profile")
	where, _ := p.get("credential_source")
	switch {
	case from != "" && where != "":
		err = errors.New("role_arn has both source_profile and credential_source: remove one")
	case from != "":
		by, err = lookupSource(ctx, getenv, from)
	case where == "Environment":
		by, err = fromEnvironment(getenv)
	default:
		err = errors.New("role_arn needs source_profile, or credential_source = Environment")
	}
	if err != nil {
		return wanted, by, fmt.Errorf("%s: %w", source, err)
	}
	return wanted, by, nil
}

// lookupSource returns the credentials of a source_profile. It rejects role chaining: a source profile with a role and no keys.
func lookupSource(ctx context.Context, getenv func(string) string, name string) (Credentials, error) {
	p, err := readProfile(getenv, name)
	if err != nil {
		return Credentials{}, err
	}
	role, source := p.get("role_arn")
	if key, _ := p.get("aws_access_key_id"); role != "" && key == "" {
		return Credentials{}, fmt.Errorf("%s has a role_arn too, and chains of roles are not supported: %s", source, exportHint)
	}
	return LookupOrRun(ctx, getenv, name)
}

const exportHint = `export the credentials first: eval "$(aws configure export-credentials --format env)"`

// checkSupported rejects the sources of credentials that botocore tries before the keys of a profile, and that this package
// cannot use. Like botocore, it ignores the environment if the profile was named explicitly.
func (p *profile) checkSupported(getenv func(string) string, explicit bool) error {
	if !explicit && getenv("AWS_WEB_IDENTITY_TOKEN_FILE") != "" {
		return fmt.Errorf("AWS_WEB_IDENTITY_TOKEN_FILE is set, and signing with a web identity is not supported: choose a profile with --profile, or %s", exportHint)
	}
	for _, key := range []string{"web_identity_token_file", "sso_account_id", "sso_role_name", "login_session"} {
		if value, source := p.get(key); value != "" {
			return fmt.Errorf("%s has %s, which is not supported: %s", source, key, exportHint)
		}
	}
	return nil
}
