package job

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

var testEndpoint = endpoint{url: "http://127.0.0.1:1/credentials", token: "random", dir: "/job"}

func toMap(t *testing.T, environ []string) map[string]string {
	t.Helper()
	variables := map[string]string{}
	for _, variable := range environ {
		name, value, _ := strings.Cut(variable, "=")
		if _, isRepeated := variables[name]; isRepeated {
			t.Errorf("%s is set twice", name)
		}
		variables[name] = value
	}
	return variables
}

// The variables are listed here a second time, so that the test fails if a row is missing or changes.
func TestEverySourceOfCredentialsIsClosed(t *testing.T) {
	t.Parallel()
	const own, removed = "-Daws.secretKey=own", "(removed)"
	rows := []struct{ names, inExec, inJob string }{
		{`AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY AWS_SESSION_TOKEN AWS_CREDENTIAL_EXPIRATION AWS_SECURITY_TOKEN AWS_TOKEN AWS_ACCESS_KEY
			AWS_SECRET_KEY AMAZON_ACCESS_KEY_ID AMAZON_SECRET_ACCESS_KEY AMAZON_SESSION_TOKEN AWS_PROFILE AWS_DEFAULT_PROFILE`, removed, removed},
		{"JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS", "", ""},
		{`AWS_ROLE_ARN AWS_ROLE_SESSION_NAME AWS_WEB_IDENTITY_TOKEN_FILE AWS_CONTAINER_CREDENTIALS_RELATIVE_URI AWS_CREDENTIAL_FILE
			MINIO_ACCESS_KEY MINIO_SECRET_KEY MINIO_ROOT_USER MINIO_ROOT_PASSWORD`, own, removed},
		{"AWS_SHARED_CREDENTIALS_FILE AWS_CREDENTIAL_PROFILES_FILE BOTO_CONFIG MINIO_SHARED_CREDENTIALS_FILE", own, filepath.Join("/job", emptyFile)},
		{"AWS_CONFIG_FILE", own, filepath.Join("/job", configFile)},
		{"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", own, filepath.Join("/job", tokenFile)},
		{"AWS_CONTAINER_AUTHORIZATION_TOKEN", own, testEndpoint.token},
		{"AWS_CONTAINER_CREDENTIALS_FULL_URI", own, testEndpoint.url},
		{"AWS_SDK_LOAD_CONFIG", own, "1"},
		{"AWS_EC2_METADATA_DISABLED", own, "true"},
		{"AWS_access_key_id", removed, removed},
		{"AWS_role_arn AWS_container_credentials_full_uri", own, removed},
		{"AWS_REGION AWS_ENDPOINT_URL MINIO_ALIAS HOME http_proxy", own, own},
	}
	valueIn := func(environ []string, name string) string {
		if value, ok := toMap(t, environ)[name]; ok {
			return value
		}
		return removed
	}
	untested := maps.Clone(credentialSources)
	for _, row := range rows {
		for _, name := range strings.Fields(row.names) {
			delete(untested, name)
			if got := valueIn(RemoveKeys([]string{name + "=" + own}), name); got != row.inExec {
				t.Errorf("%s is %q, want %q", name, got, row.inExec)
			}
			if got := valueIn(buildEnvironment([]string{name + "=" + own}, testEndpoint), name); got != row.inJob {
				t.Errorf("%s is %q in a job, want %q", name, got, row.inJob)
			}
			if got := valueIn(buildEnvironment(nil, testEndpoint), name); row.inJob != own && row.inJob != "" && got != row.inJob {
				t.Errorf("%s is %q in a job whose caller has not set it, want %q", name, got, row.inJob)
			}
		}
	}
	if len(untested) > 0 {
		t.Errorf("no row has %v", untested)
	}
}

func TestAJobReachesItsEndpointWithoutAProxy(t *testing.T) {
	t.Parallel()
	for before, want := range map[string]string{
		"":                      "127.0.0.1 127.0.0.1",
		"no_proxy=a,.b":         "a,.b,127.0.0.1 a,.b,127.0.0.1",
		"NO_PROXY=a":            "a,127.0.0.1 a,127.0.0.1",
		"no_proxy= NO_PROXY=a":  "a,127.0.0.1 a,127.0.0.1",
		"no_proxy=a NO_PROXY=b": "a,127.0.0.1 b,127.0.0.1",
		"No_Proxy=a":            "a,127.0.0.1 a,127.0.0.1",
		"NO_PROXY=*":            "* *",
		"no_proxy=* NO_PROXY=b": "* b,127.0.0.1",
	} {
		after := toMap(t, buildEnvironment(strings.Fields(before), testEndpoint))
		if got := after["no_proxy"] + " " + after["NO_PROXY"]; got != want {
			t.Errorf("%q: got %q, want %q", before, got, want)
		}
	}
}

var (
	keyOptions    = []string{"-Daws.accessKeyId=a", "-Daws.secretKey='a b'", `"-Daws.secretAccessKey=a b"`, "-Daws.sessionToken="}
	sourceOptions = []string{
		"-Daws.profile=a", "-Daws.roleArn=a", "-Daws.webIdentityTokenFile=a", `-Daws.sharedCredentialsFile="/a b"`, "-Daws.configFile=a",
		"-Daws.containerCredentialsPath=/a", "-Daws.containerCredentialsFullUri=a", "-Daws.disableEc2Metadata=false",
	}
	otherOptions = []string{"-Xmx1g", "-Daws.region=lab", `-Dnote="a -Daws.secretKey=b"`, "-Daws.profiler=on", `-Dquote='"'`}
)

func TestOnlyTheJavaOptionsWithCredentialsAreRemoved(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		options := rapid.SliceOf(rapid.SampledFrom(slices.Concat(keyOptions, sourceOptions, otherOptions))).Draw(t, "options")
		space := rapid.SampledFrom([]string{" ", "\t", " \n"}).Draw(t, "space")
		without := func(unwanted ...string) string {
			kept := slices.Clone(options)
			for i, option := range kept {
				if slices.Contains(unwanted, option) {
					kept[i] = ""
				}
			}
			return "JAVA_TOOL_OPTIONS=" + strings.Join(kept, space)
		}
		if got, want := RemoveKeys([]string{without()})[0], without(keyOptions...); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		if got, want := buildEnvironment([]string{without()}, testEndpoint)[0], without(slices.Concat(keyOptions, sourceOptions)...); got != want {
			t.Errorf("got %q in a job, want %q", got, want)
		}
	})
}

func FuzzJavaOptions(f *testing.F) {
	f.Add(strings.Join(slices.Concat(keyOptions, sourceOptions, otherOptions), " "))
	f.Fuzz(func(t *testing.T, options string) {
		got := removeOptions(sourceProperty, options)
		if !strings.Contains(options, "-Daws.") && got != options {
			t.Errorf("got %q", got)
		}
		if got := removeOptions(keyProperty, "-Daws.secretKey=a "+options); got != " "+removeOptions(keyProperty, options) {
			t.Errorf("got %q after a key", got)
		}
	})
}
