package tools

import (
	"encoding/json"
	"strings"
	"testing"
)

func init() { register("scim2-cli", testSCIM2CLI) }

// testSCIM2CLI provisions a user. The client builds its commands from the discovery endpoints, and validates each response by them.
func testSCIM2CLI(t *testing.T, _ tool) {
	s := startSite(t)
	var connection struct{ Token string }
	check(t, json.Unmarshal([]byte(s.doorward(t, "scim", "token", "--output", "json")), &connection))
	env := []string{"SCIM_CLI_HEADERS=Authorization: Bearer " + connection.Token}
	url := s.Endpoint + "/scim/v2"
	run(t, "", env, "scim2", "--url", url, "create", "user", "--user-name", "provisioned")
	for _, list := range []string{run(t, "", env, "scim2", "--url", url, "query", "user"), s.doorward(t, "user", "list")} {
		if !strings.Contains(list, "provisioned") {
			t.Errorf("the user is missing from %s", list)
		}
	}
}
