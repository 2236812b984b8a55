package tools

import "testing"

func init() { register("axe-core", testAxeCore) }

func testAxeCore(t *testing.T, p tool) {
	const secret = "The secret key of an ordinary user"
	s := startSite(t, "--sample")
	s.doorward(t, "group", "create", "staff")
	s.doorward(t, "group", "attach", "staff", "readonly")
	s.doorward(t, "user", "create", "reader", "--secret-key", secret, "--group", "staff", "--bucket", "photos", "--access", "write")
	t.Log(run(t, p.workspace(t), s.adminEnv(), "node", "scan.mjs", "reader", secret))
}
