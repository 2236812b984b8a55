package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// severalHosts lets one machine be all nodes of docs/reference/manual-setup.md: each is a folder, named
// like its loopback address, and has its certificate. Units start with the command that systemd would run;
// e2e/install tests the package with systemd itself.
const severalHosts = `set -eu -o pipefail
on() { ROOT=$TOP/$1 && cd "$ROOT" && export DOORWARD_LISTEN=$1:${PORTS}70; }
runuser() { shift 3; "$@" | tee -a "$TOP/said"; }
chown() { shift; ls "$@"; }
scp() {
	[ "$1" != -p ] || shift
	to=${*: -1}
	cp "${@:1:$#-1}" "$TOP/${to/:/}"
}
systemctl() {
	command=$(sed -n "s,^ExecStart=/usr/bin/\(.*\) /etc,\1 $ROOT/etc,p" "$UNITS/$3.service")
	$command >>"$ROOT/log" 2>&1 &
	doorward status --ready --endpoint https://$DOORWARD_LISTEN --ca-bundle "$TOP/ca/ca.crt" --wait 30s || { tail "$ROOT/log"; exit 1; }
}
doorward tls init --dir ca
for host in 127.0.0.{2,3,4}; do
	doorward tls issue --dir ca --kind node --name $host --host $host --out $host/etc/doorward
	cp ca/ca.crt $host/etc/doorward
done
`

var (
	settingsBlock = regexp.MustCompile("(?s)```yaml\n# /etc/doorward/server.yaml\n(.*?)```")
	hostBlock     = regexp.MustCompile("(?s)```sh\n# on ([^\n]+)\n(.*?)```")
	hostPath      = regexp.MustCompile(`(^|[^:\w])(/etc/doorward|/var/lib/doorward)`)
)

// TestClusterPageIsRun runs the steps by hand for several nodes in their order, each on its hosts.
func TestClusterPageIsRun(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	top, ports := t.TempDir(), freeHundred(t)
	units, err := filepath.Abs("../../deploy/systemd")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(read(t, "../../docs/reference/manual-setup.md"), "\n## Several nodes\n")
	page := strings.NewReplacer(
		"store-1", "127.0.0.2", "store-2", "127.0.0.3", "store-3", "127.0.0.4", ":847", ":"+ports+"7",
		"AWS_ACCESS_KEY_ID=… AWS_SECRET_ACCESS_KEY=…", `$(awk '/access key/ {print "AWS_SECRET_ACCESS_KEY=" $NF} /key id/ {print "AWS_ACCESS_KEY_ID=" $NF}' "$TOP/said")`,
	).Replace(section)
	settings, blocks := settingsBlock.FindStringSubmatch(page), hostBlock.FindAllStringSubmatch(page, -1)
	if settings == nil || len(blocks) < 4 {
		t.Fatalf("the section has the settings %q and %d blocks of commands", settings, len(blocks))
	}
	for _, host := range []string{"127.0.0.2", "127.0.0.3", "127.0.0.4"} {
		root := filepath.Join(top, host)
		for _, dir := range []string{"/etc/doorward", "/var/lib/doorward"} {
			if err := os.MkdirAll(root+dir, 0o700); err != nil {
				t.Fatal(err)
			}
		}
		own := strings.NewReplacer(`":`+ports, `"`+host+":"+ports, `"127.0.0.2:`, `"`+host+":", "127.0.0.2.", host+".").Replace(settings[1])
		if err := os.WriteFile(root+"/etc/doorward/server.yaml", []byte(hostPath.ReplaceAllString(own, "${1}"+root+"$2")), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	script := severalHosts
	for _, block := range blocks {
		for host := range strings.SplitSeq(block[1], " and ") {
			script += "on " + host + "\n" + hostPath.ReplaceAllString(block[2], "${1}$$ROOT$2")
		}
	}
	run := exec.Command("bash", "-xc", script)
	run.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + top, "TOP=" + top, "PORTS=" + ports, "UNITS=" + units}
	runIn(t, top, run)
}
