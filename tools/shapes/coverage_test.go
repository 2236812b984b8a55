package main

import (
	"strings"
	"testing"
)

func TestACommandThatIsNeitherComparedNorOmittedIsReported(t *testing.T) {
	names := []string{"bench authz", "request", "request list", "user list", "user show", "users"}
	unlisted := findUnlisted(names, []string{"request list --all", "user show ann"}, []string{"bench: prints measurements", "user list: none"})
	if len(unlisted) != 2 || !strings.HasPrefix(unlisted[0], "doorward request:") || !strings.HasPrefix(unlisted[1], "doorward users:") {
		t.Errorf("got %q, want request and users", unlisted)
	}
}

func TestHelpWithoutCommandsIsReported(t *testing.T) {
	if len(findUnlisted(nil, []string{"whoami"}, nil)) == 0 {
		t.Error("an empty list of commands was accepted")
	}
}
