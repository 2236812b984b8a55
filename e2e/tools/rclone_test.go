package tools

import (
	"crypto/rand"
	"path"
	"path/filepath"
	"strings"
	"testing"
)

func init() { register("rclone", testRclone) }

func testRclone(t *testing.T, p tool) {
	scripts, err := filepath.Glob(p.source + "/*.sh")
	check(t, err)
	forEachTarget(t, allTargets, func(t *testing.T, at target) {
		env := []string{"RCLONE_CONFIG=rclone.conf", "RCLONE_RETRIES=1", "REMOTE=storage:" + path.Join(targetBucket, at.folder)}
		var results []result
		for _, script := range scripts {
			dir := t.TempDir()
			writeFile(t, dir+"/rclone.conf", at.printed.section(t, "rclone.conf"))
			writeSampleTree(t, dir+"/tree")
			output, err := command(t, dir, env, "sh", "-eux", script).CombinedOutput()
			results = append(results, result{name: filepath.Base(script), failed: err != nil, output: string(output)})
		}
		p.checkResults(t, at.kind, results)
	})
}

func writeSampleTree(t *testing.T, dir string) {
	for _, name := range readLines(t, "testdata/common/names.txt") {
		writeFile(t, dir+"/k=a b/"+name, name)
	}
	writeFile(t, dir+"/empty", "")
	writeFile(t, dir+"/large", strings.Repeat(rand.Text(), 500_000))
}
