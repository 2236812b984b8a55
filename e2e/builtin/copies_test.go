package builtin

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/internal/tier"
)

// copies runs the guide's script for backups on a server's directory. The suite site runs it with systemd.
type copies struct {
	*standalone
	target string
	day    int
}

// readBlock returns the block of the guide that begins with a text, with the paths of the test.
func (c *copies) readBlock(first string) string {
	page, err := os.ReadFile("../../docs/object-backups.md")
	c.must(err)
	found := regexp.MustCompile("(?s)```sh\n(" + regexp.QuoteMeta(first) + ".*?)```").FindSubmatch(page)
	if found == nil {
		c.Fatalf("no block begins with %s", first)
	}
	return strings.NewReplacer("/var/lib/doorward-objects", c.dir, "/mnt/backup", c.target).Replace(string(found[1]))
}

func (c *copies) shell(script string) (string, error) {
	bin, err := filepath.Abs("../../bin")
	c.must(err)
	command := exec.Command("bash", "-c", script)
	command.Dir, command.Env = c.target, []string{"PATH=" + bin + ":/usr/bin:/bin"}
	out, err := command.CombinedOutput()
	return string(out), err
}

// backUp runs the script on the next day. atStop runs between the two passes. The server must be started again in any case.
func (c *copies) backUp(atStop string) (string, error) {
	c.day++
	out, err := c.shell(`systemctl() { echo "unit $1"; if [ $1 = stop ]; then ` + atStop + `; fi; }
		date() { command date -d "+` + strconv.Itoa(c.day) + ` days" "$@"; }` + "\n" + c.readBlock("#!/bin/bash"))
	c.expect("unit start", out)
	return out, err
}

func (c *copies) inspect(script string) string {
	out, err := c.shell(script)
	if err != nil {
		c.Fatalf("%s: %v: %s", script, err, out)
	}
	return out
}

func TestTheGuidesBackupKeepsTheLastGoodCopy(t *testing.T) {
	tier.CI(t)
	stage.Require(t, "rsync", "/usr/bin/python3")
	c := &copies{standalone: newStandalone(t), target: t.TempDir()}
	c.start("DOORWARD_BUCKETS=photos")
	for _, key := range []string{"large", "tagged", "same"} {
		c.expect("200 OK", c.send("s3", "PUT", c.s3+"/photos/"+key, "content"))
	}
	c.stop()
	live := c.dir + "/s3/photos/"
	succeed := func(atStop string) string {
		if out, err := c.backUp(atStop); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return strings.TrimSpace(c.inspect("readlink copies/latest"))
	}
	first := succeed(":")
	second := succeed(`/usr/bin/python3 -c 'import os; os.setxattr("` + live + `tagged", "user.object-legal-hold", b"\1")'`)
	const listHolds = `/usr/bin/python3 -c 'import os, sys; print(["user.object-legal-hold" in os.listxattr("copies/%s/s3/photos/tagged" % c) for c in sys.argv[1:]])' `
	c.expect("[False, True]", c.inspect(listHolds+first+" "+second))
	c.inspect("test copies/" + first + "/s3/photos/same -ef copies/" + second + "/s3/photos/same")

	for fault, atStop := range map[string]string{
		"a failed copy":       "rsync() { return 23; }",
		"a damaged file":      "truncate -s 1 " + live + "large; touch -r latest/s3/photos/large " + live + "large",
		"a file from a shell": "echo new >" + live + "shell",
	} {
		if out, err := c.backUp(atStop); err == nil || strings.TrimSpace(c.inspect("readlink copies/latest")) != second {
			t.Errorf("with %s, the script has succeeded or replaced the latest copy: %s", fault, out)
		}
		c.expect("content", c.inspect("cat copies/latest/s3/photos/large"))
		c.inspect("rm -f " + live + "shell\n" + c.readBlock("cp --preserve"))
	}

	const units = `systemctl() { echo "unit $1"; }; flock() { command flock "$1" ${2:+true} && "${@:2}"; }` + "\n"
	c.expect("unit stop", c.inspect(units+c.readBlock("touch ")))
	if out, err := c.shell(units + c.readBlock("#!/bin/bash")); err == nil || strings.Contains(out, "unit start") || !strings.Contains(out, c.dir+".restoring") {
		t.Errorf("during a restore, the script returns %v: %s", err, out)
	}
	c.expect("unit start", c.inspect(units+c.readBlock("rm ")))
	last := succeed(":")

	c.inspect("cd copies; for n in $(seq 10 49); do mkdir 2000-01-${n}T000000 2999-01-${n}T000000; done")
	c.inspect(c.readBlock("cd /mnt/backup/copies"))
	c.expect("30 content", c.inspect("echo $(ls -d copies/2* | wc -l) $(cat copies/"+last+"/s3/photos/large)"))
}
