package client

import (
	"cmp"
	"maps"
	"strings"
)

// ProfileVariables returns the environment variables that give a program the endpoints, region and CA bundle of a profile, without
// its credentials. It omits the settings that the environment overrides. The result is empty if neither the argument nor the
// environment names a profile, because programs read the default profile themselves.
func ProfileVariables(getenv func(string) string, profile string) (map[string]string, error) {
	if profile+getenv("AWS_PROFILE")+getenv("AWS_DEFAULT_PROFILE") == "" {
		return nil, nil
	}
	p, err := readProfile(getenv, profile)
	if err != nil {
		return nil, err
	}
	variables := map[string]string{}
	variables["AWS_ENDPOINT_URL"], _ = p.get("endpoint_url")
	ignores, _ := p.get("ignore_configured_endpoint_urls")
	variables["AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"] = cmp.Or(ignores, "false") // otherwise the default profile decides
	variables["AWS_CA_BUNDLE"], _ = p.get("ca_bundle")
	if getenv("AWS_DEFAULT_REGION") == "" {
		variables["AWS_REGION"], _ = p.get("region")
		variables["AWS_DEFAULT_REGION"] = variables["AWS_REGION"] // boto3 reads only this variable
	}
	if name, _ := p.get("services"); name != "" && getenv("AWS_ENDPOINT_URL") == "" {
		services, err := readFileSection(configFile(getenv), "services "+name)
		if err != nil {
			return nil, err
		}
		for key, value := range services.values {
			if service, ok := strings.CutSuffix(key, ".endpoint_url"); ok {
				variables["AWS_ENDPOINT_URL_"+strings.ToUpper(service)] = value
			}
		}
	}
	maps.DeleteFunc(variables, func(name, value string) bool { return value == "" || getenv(name) != "" })
	return variables, nil
}
