package tools

import (
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/wait"
)

func init() {
	register("boto3", testBoto3)
	register("fsspec", testFsspec)
	register("mountpoint", testMountpoint)
	register("obstore", testObstore)
	register("pyarrow", testPyarrow)
}

// runPytest runs files of testdata/NAME, with the fixtures of testdata/common/s3_fixtures.py.
func (p tool) runPytest(t *testing.T, kind targetKind, env []string, files ...string) {
	t.Helper()
	args := []string{"-X", "pycache_prefix=" + p.installed + "/pycache", "-m", "pytest", "-p", "no:cacheprovider",
		"-p", "s3_fixtures", "--tb=short", "--junitxml=" + reportFile}
	env = append(env, "PYTHONPATH="+filepath.Join(p.source, "../common"))
	for _, file := range files {
		args = append(args, filepath.Join(p.source, file))
	}
	p.runTests(t, kind, command(t, t.TempDir(), env, "python", args...))
}

func testBoto3(t *testing.T, p tool) {
	forEachTarget(t, allTargets, func(t *testing.T, at target) {
		env := append(at.placeEnv(), "SETTINGS="+at.printed.section(t, "boto3"), "CONFIG="+at.printed.section(t, "~/.aws/config"))
		p.runPytest(t, at.kind, env, "test_boto3.py")
	})
}

func testFsspec(t *testing.T, p tool) {
	forEachTarget(t, allTargets, func(t *testing.T, at target) {
		config := filepath.Join(t.TempDir(), "config")
		writeFile(t, config, at.printed.section(t, "~/.aws/config"))
		files := []string{"test_zarr.py", "test_presigned.py"}
		if at.kind != folderKey {
			files = append([]string{"test_abstract.py"}, files...)
		}
		p.runPytest(t, at.kind, append(at.placeEnv(), "AWS_CONFIG_FILE="+config), files...)
	})
}

func testMountpoint(t *testing.T, p tool) {
	forEachTarget(t, allTargets, func(t *testing.T, at target) {
		p.runPytest(t, at.kind, at.env(t), "test_mountpoint.py")
	})
}

func testObstore(t *testing.T, p tool) {
	forEachTarget(t, allTargets, func(t *testing.T, at target) {
		p.runPytest(t, at.kind, at.env(t, manualCode(t, "applications.md", "AWS_ALLOW_HTTP=")), "test_obstore.py")
	})
	t.Run("renewal", func(t *testing.T) {
		// obstore ignores AWS_EC2_METADATA_DISABLED.
		metadata := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			t.Errorf("obstore has requested %s from the instance metadata service", r.URL)
			w.WriteHeader(http.StatusBadRequest)
		}))
		defer metadata.Close()
		at := startBuiltInTarget(t, plainBucket)
		at.doorward(t, "settings", "set", "min_session=1")
		env := at.env(t, "AWS_ALLOW_HTTP=true", "AWS_METADATA_ENDPOINT="+metadata.URL, "DOORWARD_ENDPOINT="+at.Endpoint)
		t.Log(run(t, "", env, "doorward", "exec", "--renew", "--duration", "4s", "--bucket", targetBucket, "--prefix", "42/", "--access", "read,write",
			"--", "python", filepath.Join(p.source, "renewal.py")))
	})
}

func testPyarrow(t *testing.T, p tool) {
	forEachTarget(t, allTargets, func(t *testing.T, at target) {
		at.put(t, "payroll", "")
		p.runPytest(t, at.kind, at.env(t), "test_pyarrow.py")

		// pyarrow identifies the server by its response to the bucket $extremelyunlikelytoexist$.
		var denied string
		wait.Until(t, "the last request is listed as denied", func() bool {
			denied = at.doorward(t, "denied", "--output", "json")
			return strings.Contains(denied, "payroll")
		})
		if strings.Contains(denied, "extremelyunlikelytoexist") {
			t.Errorf("doorward denied lists pyarrow's probe:\n%s", denied)
		}
	})
}
