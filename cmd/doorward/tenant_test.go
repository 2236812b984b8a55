package main

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/doorward/doorward/test/tenanttest"
)

// scriptTenant is the tenant of a script.
type scriptTenant struct {
	t      testing.TB
	tenant *tenanttest.Remote
}

type tenantKey struct{}

func setUpTenant(env *testscript.Env) {
	env.Values[tenantKey{}] = &scriptTenant{t: env.T().(testing.TB)}
}

// tenant start PEER... starts a gateway and a tenant in the store at DOORWARD_ENDPOINT. tenant check verifies that the gateway
// serves the tenant, and denies its revoked keys, with the state of the store that is at DOORWARD_ENDPOINT now.
func tenantCommand(ts *testscript.TestScript, neg bool, args []string) {
	api := tenanttest.API{Endpoint: ts.Getenv("DOORWARD_ENDPOINT"), AccessKeyID: ts.Getenv("AWS_ACCESS_KEY_ID"), Secret: ts.Getenv("AWS_SECRET_ACCESS_KEY")}
	if neg || !ts.Value(tenantKey{}).(*scriptTenant).run(api, args) {
		ts.Fatalf("usage: tenant start PEER..., then tenant check")
	}
}

// run reports whether the arguments are valid.
func (s *scriptTenant) run(api tenanttest.API, args []string) bool {
	switch {
	case len(args) > 1 && args[0] == "start" && s.tenant == nil:
		s.tenant = tenanttest.StartRemote(s.t, api, args[1:]...)
	case len(args) == 1 && args[0] == "check" && s.tenant != nil:
		s.tenant.Check(api)
	default:
		return false
	}
	return true
}

// tenantFunction is the command tenant for shell scripts, which [runWithTenant] serves.
const tenantFunction = `tenant() { echo "$DOORWARD_ENDPOINT $AWS_ACCESS_KEY_ID $AWS_SECRET_ACCESS_KEY $*" >&3; read -r <&4; }
trap 'echo >&3' EXIT
`

// runWithTenant runs a shell script that begins with [tenantFunction], and returns its output and the number of tenant commands.
func runWithTenant(t *testing.T, shell *exec.Cmd) (output string, commands int, err error) {
	pipe := func() (r, w *os.File) {
		r, w, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { r.Close(); w.Close() })
		return r, w
	}
	requests, shellRequests := pipe()
	shellResponses, responses := pipe()
	var out strings.Builder
	shell.Stdout, shell.Stderr, shell.ExtraFiles = &out, &out, []*os.File{shellRequests, shellResponses}
	if err := shell.Start(); err != nil {
		return "", 0, err
	}
	shellRequests.Close()
	s := &scriptTenant{t: t}
	for lines := bufio.NewScanner(requests); lines.Scan() && lines.Text() != ""; commands++ { // an empty line ends the script
		words := strings.Fields(lines.Text())
		if len(words) < 4 || !s.run(tenanttest.API{Endpoint: words[0], AccessKeyID: words[1], Secret: words[2]}, words[3:]) {
			t.Fatalf("invalid tenant command: %s", lines.Text())
		}
		fmt.Fprintln(responses)
	}
	err = shell.Wait()
	return out.String(), commands, err
}
