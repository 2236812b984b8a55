package job

import (
	"cmp"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// treatment is how a program's environment closes a source of credentials.
type treatment int

const (
	// removeKey removes a variable that holds or selects the caller's own key.
	removeKey treatment = iota + 1
	// removeJavaProperties removes the system properties with credentials from a variable with options for the JVM.
	removeJavaProperties
	// removeSource removes a variable that SDKs try after a key in the environment, but before the container endpoint.
	removeSource
	// useEmptyFile replaces the path of a file with credentials. Without the variable, SDKs read a file in the home directory.
	useEmptyFile
)

// credentialSources lists the variables through which the default chain of an AWS SDK, of minio-go or of Rust's object_store finds
// other credentials than the session. [buildEnvironment] sets those of the config file and the container endpoint.
var credentialSources = map[string]treatment{
	"AWS_ACCESS_KEY_ID":         removeKey,
	"AWS_SECRET_ACCESS_KEY":     removeKey,
	"AWS_SESSION_TOKEN":         removeKey,
	"AWS_CREDENTIAL_EXPIRATION": removeKey,
	"AWS_SECURITY_TOKEN":        removeKey, // boto3 prefers it to AWS_SESSION_TOKEN
	"AWS_TOKEN":                 removeKey, // object_store
	"AWS_ACCESS_KEY":            removeKey, // Go, Java 1, Ruby, minio-go
	"AWS_SECRET_KEY":            removeKey, // the same, and .NET
	"AMAZON_ACCESS_KEY_ID":      removeKey, // JavaScript 2, Ruby
	"AMAZON_SECRET_ACCESS_KEY":  removeKey,
	"AMAZON_SESSION_TOKEN":      removeKey,
	"AWS_PROFILE":               removeKey, // some SDKs prefer it to a key in the environment
	"AWS_DEFAULT_PROFILE":       removeKey,

	"JAVA_TOOL_OPTIONS": removeJavaProperties, // Java 2 and Kotlin prefer them to a key in the environment
	"JDK_JAVA_OPTIONS":  removeJavaProperties,
	"_JAVA_OPTIONS":     removeJavaProperties,

	"AWS_ROLE_ARN":                           removeSource,
	"AWS_ROLE_SESSION_NAME":                  removeSource,
	"AWS_WEB_IDENTITY_TOKEN_FILE":            removeSource,
	"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI": removeSource,
	"AWS_CREDENTIAL_FILE":                    removeSource, // boto3
	"MINIO_ACCESS_KEY":                       removeSource,
	"MINIO_SECRET_KEY":                       removeSource,
	"MINIO_ROOT_USER":                        removeSource,
	"MINIO_ROOT_PASSWORD":                    removeSource,

	"AWS_SHARED_CREDENTIALS_FILE":   useEmptyFile,
	"AWS_CREDENTIAL_PROFILES_FILE":  useEmptyFile, // Java 1
	"BOTO_CONFIG":                   useEmptyFile,
	"MINIO_SHARED_CREDENTIALS_FILE": useEmptyFile,
}

// RemoveKeys returns an environment without the sources that could take precedence over a session in AWS_ACCESS_KEY_ID.
func RemoveKeys(environ []string) []string { return removeKeysAnd(keyProperty, environ) }

func removeKeysAnd(properties *regexp.Regexp, environ []string) (kept []string) {
	for _, variable := range environ {
		switch credentialSources[foldName(variable)] {
		case removeKey:
		case removeJavaProperties:
			name, options, _ := strings.Cut(variable, "=")
			kept = append(kept, name+"="+removeOptions(properties, options))
		default:
			kept = append(kept, variable)
		}
	}
	return kept
}

// foldName returns the name of NAME=VALUE in upper case, because Windows and object_store ignore its case.
func foldName(variable string) string {
	name, _, _ := strings.Cut(variable, "=")
	return strings.ToUpper(name)
}

var (
	// javaOption matches one option. The JVM splits options at white space outside of quotes, and has no escapes.
	javaOption  = regexp.MustCompile(`(?:[^\s"']|"[^"]*"|'[^']*')+`)
	keyProperty = regexp.MustCompile(`^["']?-Daws\.(accessKeyId|secretKey|secretAccessKey|sessionToken)=`)
	// sourceProperty also matches the properties that override the variables of a job.
	sourceProperty = regexp.MustCompile(keyProperty.String() +
		`|^["']?-Daws\.(profile|roleArn|webIdentityTokenFile|sharedCredentialsFile|configFile|container\w+|disableEc2Metadata)=`)
)

func removeOptions(unwanted *regexp.Regexp, options string) string {
	return javaOption.ReplaceAllStringFunc(options, func(option string) string {
		if unwanted.MatchString(option) {
			return ""
		}
		return option
	})
}

// endpoint is where a job gets its sessions.
type endpoint struct{ url, token, dir string }

// buildEnvironment returns an environment whose only source of credentials is the endpoint.
func buildEnvironment(environ []string, e endpoint) []string {
	lower, upper := findNoProxy(environ)
	settings := map[string]string{
		"AWS_CONTAINER_CREDENTIALS_FULL_URI":     e.url,
		"AWS_CONTAINER_AUTHORIZATION_TOKEN":      e.token,
		"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": filepath.Join(e.dir, tokenFile), // object_store ignores the endpoint without it
		"AWS_CONFIG_FILE":                        filepath.Join(e.dir, configFile),
		"AWS_SDK_LOAD_CONFIG":                    "1",    // otherwise JavaScript 2 ignores AWS_SHARED_CREDENTIALS_FILE
		"AWS_EC2_METADATA_DISABLED":              "true", // some SDKs try it next if the endpoint fails
		// A client reads one of the two, and the other only if that is not set.
		"no_proxy": exemptLoopback(cmp.Or(lower, upper)),
		"NO_PROXY": exemptLoopback(cmp.Or(upper, lower)),
	}
	for name, t := range credentialSources {
		if t == useEmptyFile {
			settings[name] = filepath.Join(e.dir, emptyFile)
		}
	}
	environ = slices.DeleteFunc(removeKeysAnd(sourceProperty, environ), func(variable string) bool {
		name := foldName(variable)
		return settings[name] != "" || credentialSources[name] == removeSource
	})
	for name, value := range settings {
		environ = append(environ, name+"="+value)
	}
	return environ
}

// findNoProxy returns the values of no_proxy and NO_PROXY.
func findNoProxy(environ []string) (lower, upper string) {
	for _, variable := range environ {
		switch name, value, _ := strings.Cut(variable, "="); {
		case name == "no_proxy":
			lower = value
		case strings.EqualFold(name, "NO_PROXY"):
			upper = value
		}
	}
	return lower, upper
}

// exemptLoopback adds the endpoint's host to a value of no_proxy. Most clients accept * only as the whole value.
func exemptLoopback(hosts string) string {
	switch hosts {
	case "*":
		return hosts
	case "":
		return "127.0.0.1"
	}
	return hosts + ",127.0.0.1"
}
