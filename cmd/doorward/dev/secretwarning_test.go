package dev

import (
	"io"
	"strings"
	"testing"
)

func TestTheOutputIsProtectedOnlyBeforeASecret(t *testing.T) {
	for secret, want := range map[string]bool{"secret": true, "": false} {
		var out strings.Builder
		isProtected := false
		protect := func() { isProtected = out.Len() == 0 }
		err := announce(Config{JSON: true, Out: &out, Err: io.Discard, ProtectOut: protect}, Ready{SecretAccessKey: secret})
		if err != nil || isProtected != want {
			t.Errorf("with the secret %q: %v, %t", secret, err, isProtected)
		}
	}
}
