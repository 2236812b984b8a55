package client

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// credentialSetting matches the settings of a profile that hold credentials, or that select or configure a source of them.
var credentialSetting = regexp.MustCompile(`^(aws_|credential_|role_|source_profile|web_identity_|sso_|login_|mfa_serial|external_id|duration_seconds)`)

// CopyProfileSettings returns an AWS config file whose default profile has the settings of a profile, but no source of credentials.
func CopyProfileSettings(getenv func(string) string, profile string) (string, error) {
	p, err := readProfile(getenv, profile)
	if err != nil {
		return "", err
	}
	values := map[string]string{}
	maps.Copy(values, p.files[1].values)
	maps.Copy(values, p.files[0].values)
	maps.DeleteFunc(values, func(key, _ string) bool { return credentialSetting.MatchString(key) })
	values["s3"] = ""
	values["s3.signature_version"] = cmp.Or(values["s3.signature_version"], "s3v4") // otherwise boto3 presigns with version 2
	text := formatSection("default", values)
	if name := values["services"]; name != "" {
		services, err := readFileSection(configFile(getenv), "services "+name)
		if err != nil {
			return "", err
		}
		// Only nested values are its own. The others are from [DEFAULT], and can be credentials.
		maps.DeleteFunc(services.values, func(key, value string) bool { return value != "" && !strings.Contains(key, ".") })
		text += formatSection("services "+name, services.values)
	}
	return text, nil
}

// formatSection is the inverse of [readSection].
func formatSection(header string, values map[string]string) string {
	text := "[" + header + "]\n"
	keys := slices.Sorted(maps.Keys(values))
	for _, key := range keys {
		if strings.Contains(key, ".") {
			continue
		}
		text += strings.TrimSpace(key+" = "+values[key]) + "\n"
		for _, full := range keys {
			if nested, ok := strings.CutPrefix(full, key+"."); ok && values[key] == "" {
				text += "  " + nested + " = " + values[full] + "\n"
			}
		}
	}
	return text
}
