package client

import (
	"cmp"
	"context"
	"fmt"
)

// FromProfileFile returns the credentials of the default profile in one file. Unlike [Lookup] it
// reads neither the environment nor another file, and the profile must name exactly one source:
// an access key, credential_process, or web_identity_token_file. The token is exchanged at the
// profile's endpoint_url, or else at defaultSTS.
func FromProfileFile(ctx context.Context, file, defaultSTS string) (Credentials, error) {
	p, err := readProfile(func(variable string) string {
		if variable == "AWS_SHARED_CREDENTIALS_FILE" || variable == "AWS_CONFIG_FILE" {
			return file
		}
		return ""
	}, "default")
	if err != nil {
		return Credentials{}, err
	}
	value := func(key string) string { text, _ := p.get(key); return text }
	key, command, tokenFile, role := value("aws_access_key_id"), value("credential_process"), value("web_identity_token_file"), value("role_arn")
	switch {
	case key != "" && command+tokenFile == "":
		if creds, err := p.staticCredentials(0); err != nil || creds.AccessKeyID != "" {
			return creds, err
		}
		return p.staticCredentials(1)
	case command != "" && key+tokenFile == "":
		return runProcess(ctx, command, file)
	case tokenFile != "" && key+command == "":
		return assumeWithWebIdentity(ctx, cmp.Or(value("endpoint_url"), defaultSTS), role, value("role_session_name"), tokenFile)
	}
	return Credentials{}, fmt.Errorf("%w: the profile [default] in %s needs exactly one of aws_access_key_id, credential_process and web_identity_token_file", ErrNoCredentials, file)
}
