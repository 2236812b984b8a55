package config

import (
	"fmt"
	"strings"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/textfile"
)

// ReadKey reads the access key in the file that a setting names: ACCESSKEY:SECRET, the AWS console's
// accessKeys.csv, or a profile as `aws configure` writes it.
func ReadKey(setting, file string) (sigv4.Credentials, error) {
	text, err := textfile.Read(file, 1<<20)
	if err != nil {
		return sigv4.Credentials{}, fmt.Errorf("%s: %w", setting, err)
	}
	if strings.HasPrefix(strings.TrimSpace(string(text)), "[") {
		return readProfileKey(setting, file)
	}
	if key, found, err := parseDownloadedKey(text); found {
		if err != nil {
			err = fmt.Errorf("%s: %s: %w", setting, file, err)
		}
		return key, err
	}
	line := strings.TrimSpace(string(text))
	id, secret, found := strings.Cut(line, ":")
	if textfile.Quoted(line) || textfile.Quoted(secret) {
		return sigv4.Credentials{}, fmt.Errorf("%s: %s: %w", setting, file, textfile.ErrQuoted)
	}
	if !found || id == "" || secret == "" || strings.ContainsAny(id+secret, " \t\r\n") ||
		strings.ContainsAny(id+secret[:1], "\"'{") { // as in JSON, or with quotation marks around it
		return sigv4.Credentials{}, fmt.Errorf("%s: %s contains no access key: want one line ACCESSKEY:SECRET, the AWS console's accessKeys.csv, or a profile as `aws configure` writes it", setting, file)
	}
	return sigv4.Credentials{AccessKeyID: iam.AccessKeyID(id), Secret: secret}, nil
}

func readProfileKey(setting, file string) (sigv4.Credentials, error) {
	found, err := client.Lookup(func(name string) string {
		if name == "AWS_SHARED_CREDENTIALS_FILE" || name == "AWS_CONFIG_FILE" {
			return file
		}
		return ""
	}, "default")
	if err != nil { // not wrapped: it would get the hints for the caller's own credentials
		return sigv4.Credentials{}, fmt.Errorf("%s: %v", setting, err)
	}
	return sigv4.Credentials{AccessKeyID: iam.AccessKeyID(found.AccessKeyID), Secret: found.SecretAccessKey, Token: found.SessionToken}, nil
}
