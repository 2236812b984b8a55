package tools

import (
	"fmt"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"strings"
	"testing"
)

func init() { register("spark", testSpark) }

func testSpark(t *testing.T, p tool) {
	// Iceberg and Hadoop each bring an AWS SDK, and Iceberg needs its own, newer one.
	iceberg, err := filepath.Glob(p.installed + "/maven/iceberg-*")
	check(t, err)
	jars := strings.Join(append(iceberg, p.installed+"/maven/*"), ":")

	forEachTarget(t, []targetKind{versionedBucket, sharedBucket}, func(t *testing.T, at target) {
		properties := manualBlock(t, "applications.md", "fs.s3a.endpoint=",
			"https://s3.example.org", at.s3URL(),
			"s3://lake/", "s3://lake/"+at.folder,
			"postgresql://db.example.org/iceberg", "sqlite:catalog.db")
		env := at.keyEnv(t, shortLivedJVM, "SPARK_LOCAL_IP=127.0.0.1", "JARS="+jars, "SETTINGS="+properties)
		files := []string{"test_files.py", "test_iceberg.py"}
		if at.kind == sharedBucket {
			env = append(env, "DIRECTORY="+at.directory, fmt.Sprintf("OWNER=%d:%[1]d", posixID))
			files = append(files, "test_shell.py")
		} else {
			env = append(env, prepareSparkRole(t, at)...)
			files = append(files, "test_role.py")
		}
		p.runPytest(t, at.kind, env, files...)
	}, folderObjectsFlag(t))
}

func folderObjectsFlag(t *testing.T) string {
	return manualCode(t, "applications.md", "--s3-folder")
}

// prepareSparkRole creates a bucket that only a role can use, and returns the variables with the role's settings.
func prepareSparkRole(t *testing.T, at target) []string {
	at.put(t, "archive", "")
	createLakeRole(t, at.site, "app")

	// S3A reaches STS only through HTTPS, which `doorward dev` does not serve.
	store, err := url.Parse(at.Endpoint)
	check(t, err)
	sts := httptest.NewTLSServer(httputil.NewSingleHostReverseProxy(store))
	t.Cleanup(sts.Close)
	dir := t.TempDir()
	writeFile(t, dir+"/sts.der", string(sts.Certificate().Raw))
	run(t, dir, nil, "keytool", "-importcert", "-noprompt", "-file", "sts.der", "-keystore", "trusted", "-storepass", "changeit")

	return []string{
		"ROLE_SETTINGS=" + manualBlock(t, "integrations.md", "fs.s3a.assumed.role.arn", "store.example.com:8470", sts.Listener.Addr().String()),
		"AWS_ENDPOINT_URL_STS=" + sts.URL,
		"SPARK_SUBMIT_OPTS=-Djavax.net.ssl.trustStorePassword=changeit -Djavax.net.ssl.trustStore=" + dir + "/trusted",
	}
}

// createLakeRole creates the role lake, which can use every bucket, with the manual's trust policy for a user.
func createLakeRole(t *testing.T, s site, user string) {
	trust := filepath.Join(t.TempDir(), "trust.json")
	writeFile(t, trust, manualBlock(t, "integrations.md", `/catalog"`, "catalog", user))
	s.doorward(t, "role", "create", "lake", "--trust", trust, "--policy", "readwrite")
}
