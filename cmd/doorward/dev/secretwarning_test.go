package dev

import (
	"io"
	"strings"
	"testing"
)

func TestOnlyAWelcomeWithASecretHasItsWarning(t *testing.T) {
	for secret, want := range map[string]bool{"secret": true, "": false} {
		var messages strings.Builder
		err := announce(Config{JSON: true, Out: io.Discard, Err: &messages, SecretWarning: "chmod"}, Ready{SecretAccessKey: secret})
		if err != nil || strings.Contains(messages.String(), "chmod") != want {
			t.Errorf("with the secret %q: %v, %s", secret, err, &messages)
		}
	}
}
