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

// FindEndpoint returns the endpoint that the variables of the AWS tools or a profile name for IAM and
// STS, and where it was found; an empty one if none does. Source: AWS SDKs and Tools Reference Guide,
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
		services, err := fileSection(configFile(getenv), "services "+name)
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

// FindRole returns the role that a profile asks for with role_arn, and the credentials that assume it;
// an empty role if it asks for none. Credentials in the environment come before profiles that nobody
// has named.
func FindRole(ctx context.Context, getenv func(string) string, profile string) (wanted AssumeRole, by Credentials, err error) {
	if profile == "" && getenv("AWS_ACCESS_KEY_ID") != "" {
		return wanted, by, nil
	}
	p, err := readProfile(getenv, profile)
	role, source := p.get("role_arn")
	if err != nil || role == "" {
		return wanted, by, err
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
	case from != "":
		by, err = LookupOrRun(ctx, getenv, from)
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
