package tools

import (
	"errors"
	"net/http"
	"path/filepath"
	"testing"
	"time"

	"github.com/doorward/doorward/bench/process"
)

func init() { register("keycloak", testKeycloak) }

// keycloakIssuer has a fixed port, because the test has its own network.
const keycloakIssuer = "http://127.0.0.1:8080/realms/acme"

func testKeycloak(t *testing.T, p tool) {
	s := startSite(t)
	startKeycloak(t, p, s.Endpoint+"/console/")
	dir := p.workspace(t)
	writeFile(t, dir+"/console.mjs", readFile(t, "testdata/axe-core/console.mjs"))
	env := append(s.adminEnv(), "ISSUER="+keycloakIssuer, "NODE_LOG="+filepath.Join(s.Data, "../doorward.log"))
	run(t, dir, env, "node", "sso.mjs")
}

// startKeycloak unpacks a new copy, because Keycloak writes to its installation.
func startKeycloak(t *testing.T, p tool, consoleURL string) {
	dir := t.TempDir()
	run(t, dir, nil, "sh", "-c", `tar --strip-components=1 -xf "$0"/maven/keycloak-*.tar.gz`, p.installed)
	writeFile(t, dir+"/data/import/acme-realm.json", readFile(t, p.source+"/realm.json"))
	env := []string{
		"CONSOLE_URL=" + consoleURL,
		"JAVA_HOME=" + p.installed + "/conda/lib/jvm",
		"JAVA_OPTS_KC_HEAP=-Xmx900m",
		"JAVA_OPTS_APPEND=-XX:TieredStopAtLevel=1",
	}
	server, err := process.Start(t.Context(), dir+"/log", env, dir+"/bin/kc.sh", "start-dev", "--db", "dev-mem", "--import-realm", "--http-host", "127.0.0.1")
	check(t, err)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("Keycloak's log ends with:\n%s", server.Tail())
		}
		_ = server.Kill() // it may have ended with the test's context
	})
	check(t, server.Within(t.Context(), 15*time.Minute, func() error {
		response, err := http.Get(keycloakIssuer)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if response.StatusCode != http.StatusOK {
			return errors.New(response.Status)
		}
		return nil
	}))
}
