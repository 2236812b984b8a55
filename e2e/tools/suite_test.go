package tools

import (
	"flag"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// installedVariable is set only in the isolated process. Its value is the directory of the installation.
const installedVariable = "TOOL_INSTALLED"

// tool is a part of the suite, with its programs installed.
type tool struct {
	name      string
	source    string // testdata/NAME, as an absolute path
	installed string // has venv, node_modules, maven and conda, depending on the pins
}

var suite = map[string]func(*testing.T, tool){}

// register adds a test to the suite. Its pins and scripts are in testdata/NAME.
func register(name string, test func(*testing.T, tool)) {
	suite[name] = test
}

// TestTools installs each tool that DOORWARD_TOOLS names, and runs the tool's test in an isolated copy of this process.
func TestTools(t *testing.T) {
	selection := os.Getenv("DOORWARD_TOOLS")
	if selection == "" {
		t.Skip("make test-tools runs this test")
	}
	names, err := selectTools(selection)
	check(t, err)
	if os.Geteuid() != 0 {
		t.Fatal("run the suite as root, which its namespaces and the shared mode need")
	}
	for _, name := range names {
		t.Run(name, func(t *testing.T) {
			p := tool{name: name, source: repositoryPath(t, "e2e/tools/testdata", name), installed: os.Getenv(installedVariable)}
			if p.installed == "" {
				p.installed = install(t, p)
				runIsolated(t, p)
				return
			}
			requireOnlyLoopback(t)
			suite[name](t, p)
		})
	}
}

func selectTools(selection string) ([]string, error) {
	all := slices.Sorted(maps.Keys(suite))
	if selection == "all" {
		return all, nil
	}
	names := strings.Split(selection, ",")
	for _, name := range names {
		if suite[name] == nil {
			return nil, fmt.Errorf("unknown tool %q: use all, or some of %s", name, strings.Join(all, ","))
		}
	}
	return names, nil
}

func TestAnUnknownToolIsAnErrorThatListsTheNames(t *testing.T) {
	_, err := selectTools("rclone,rclown")
	for name := range suite {
		if err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("the error does not list %s: %v", name, err)
		}
	}
}

// enterNamespaces prepares the new namespaces. Java needs a host name that resolves. The shell remains as process 1,
// which reaps orphans.
const enterNamespaces = `
ip link set lo up
hostname localhost
echo "127.0.0.1 localhost ` + gatewayHost + `" >"$HOME/hosts"
mount --bind "$HOME/hosts" /etc/hosts
"$@"
exit
`

// runIsolated runs a tool's test where only loopback is reachable, and where no process outlives the test.
func runIsolated(t *testing.T, p tool) {
	self, err := os.Executable()
	check(t, err)
	_, subtests, _ := strings.Cut(flag.Lookup("test.run").Value.String(), "/")
	cmd := exec.CommandContext(t.Context(), "unshare", "--net", "--uts", "--pid", "--mount-proc", "--kill-child",
		"sh", "-ec", enterNamespaces, "sh", self, "-test.v", "-test.timeout=45m", "-test.run=^TestTools$/"+subtests)
	cmd.Env = isolatedEnvironment(t, p)
	cmd.Stdout = t.Output()
	cmd.Stderr = cmd.Stdout
	check(t, cmd.Run())
}

// isolatedEnvironment has none of the caller's credentials, proxies and configuration files.
func isolatedEnvironment(t *testing.T, p tool) []string {
	path := []string{p.installed + "/venv/bin", p.installed + "/conda/bin", repositoryPath(t, "bin"), os.Getenv("PATH")}
	return []string{
		"DOORWARD_TOOLS=" + p.name,
		installedVariable + "=" + p.installed,
		"PATH=" + strings.Join(path, ":"),
		"HOME=" + t.TempDir(),
		"JAVA_HOME=" + os.Getenv("JAVA_HOME"),
		"LANG=C.UTF-8",
		"AWS_EC2_METADATA_DISABLED=true",
		"CHECKPOINT_DISABLE=1",
		"DO_NOT_TRACK=1",
	}
}

func requireOnlyLoopback(t *testing.T) {
	interfaces, err := net.Interfaces()
	check(t, err)
	for _, i := range interfaces {
		if i.Flags&net.FlagUp != 0 && i.Flags&net.FlagLoopback == 0 {
			t.Fatalf("the interface %s is up, so the test is not isolated: unset %s", i.Name, installedVariable)
		}
	}
}

// workspace returns a temporary copy of testdata/NAME, in which Node.js finds the installed packages.
func (p tool) workspace(t *testing.T) string {
	dir := t.TempDir()
	check(t, os.CopyFS(dir, os.DirFS(p.source)))
	if modules := filepath.Join(p.installed, "node_modules"); exists(modules) {
		check(t, os.Symlink(modules, filepath.Join(dir, "node_modules")))
	}
	return dir
}
