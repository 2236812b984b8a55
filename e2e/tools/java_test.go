package tools

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func init() {
	register("hadoop", testHadoop)
	register("java", testJavaSDK)
}

// shortLivedJVM saves the CPU time of optimizations that a test does not run long enough to gain from.
const shortLivedJVM = "JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"

// compileJava compiles files, whose paths are relative to testdata/NAME, and returns the class path.
func (p tool) compileJava(t *testing.T, files ...string) string {
	classes := t.TempDir()
	classPath := classes + ":" + filepath.Join(p.installed, "maven/*")
	args := []string{"-proc:none", "-nowarn", "-d", classes, "-cp", classPath}
	run(t, p.source, []string{shortLivedJVM}, "javac", append(args, files...)...)
	return classPath
}

func testJavaSDK(t *testing.T, p tool) {
	classPath := p.compileJava(t, "../common/Report.java", "Transfers.java")
	forEachTarget(t, allTargets, func(t *testing.T, at target) {
		at.put(t, "payroll", "")
		p.runTests(t, at.kind, command(t, t.TempDir(), at.env(t, shortLivedJVM), "java", "-cp", classPath, "Report", "Transfers"))
	})
}

func testHadoop(t *testing.T, p tool) {
	classPath := p.compileJava(t, "../common/Report.java", "Contract.java", "ContractSuite.java")
	forEachTarget(t, wholeBuckets, func(t *testing.T, at target) {
		if at.kind == sharedBucket { // the tests empty the whole bucket
			check(t, os.RemoveAll(filepath.Join(at.directory, "users")))
			check(t, os.Chown(at.directory, posixID, posixID))
		}
		properties := strings.ReplaceAll(at.applicationSettings(t, "fs.s3a.endpoint="), "spark.hadoop.", "")
		env := at.keyEnv(t, shortLivedJVM, "SETTINGS="+properties)
		p.runTests(t, at.kind, command(t, t.TempDir(), env, "java", "-cp", classPath, "Report", "ContractSuite"))
	}, folderObjectsFlag(t))
}

// The suite proves the list of expected failures, so this holds for the programs too.
func TestVersioningCausesNoFailureOfAFileSystemTest(t *testing.T) {
	for _, name := range []string{"fsspec", "hadoop", "spark"} {
		plain := expectedAt(name, plainBucket)
		for test := range expectedAt(name, versionedBucket) {
			if _, fails := plain[test]; !fails {
				t.Errorf("%s: %s fails on a versioned bucket, but not on a plain one", name, test)
			}
		}
	}
}
