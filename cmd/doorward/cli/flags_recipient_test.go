package cli

import (
	"io"
	"strings"
	"testing"

	"filippo.io/age"
)

func TestARecipientCanBePostQuantum(t *testing.T) {
	t.Parallel()
	identity, err := age.GenerateHybridIdentity()
	if err != nil {
		t.Fatal(err)
	}
	recipient, err := parseRecipient(identity.Recipient().String())
	if err != nil {
		t.Fatal(err)
	}
	sealed, err := age.EncryptReader(strings.NewReader("a backup"), recipient)
	if err != nil {
		t.Fatal(err)
	}
	plain, err := age.Decrypt(sealed, identity)
	if err != nil {
		t.Fatal(err)
	}
	if text, err := io.ReadAll(plain); err != nil || string(text) != "a backup" {
		t.Errorf("got %q, %v", text, err)
	}
}
