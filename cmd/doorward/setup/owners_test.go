package setup

import (
	"io/fs"
	"path"
	"testing"
)

func TestKeptSettingsAreUsableAndPrivateAfterAnyCopy(t *testing.T) {
	_, h := newRebuiltHost(t, withTLS(builtin, "a"))
	p := h.plan(t, restore)
	p.server.PreviousEncryptionKey.File = settingsDir + "private/previous"
	for _, row := range []struct {
		name string
		mode fs.FileMode
		want access
	}{
		{".", 0o700, access{"root", "root", 0o755}},
		{"admin.json", 0o644, access{"root", "root", 0o600}},
		{"server.env", 0o644, access{"root", "root", 0o600}},
		{"previous-tls.key", 0o644, access{"root", "root", 0o640}},
		{"backup.pass", 0o644, access{backupOwner, backupOwner, 0o600}},
		{"backend.key", 0o644, access{serviceOwner, serviceOwner, 0o600}},
		{"a.example.org.key", 0o644, access{serviceOwner, serviceOwner, 0o600}},
		{"private/previous", 0o644, access{serviceOwner, serviceOwner, 0o600}},
		{"private", 0o700, access{"root", serviceOwner, 0o750}},
		{"server.yaml", 0o600, access{"root", serviceOwner, 0o640}},
		{"a.example.org.crt", 0o600, access{"root", serviceOwner, 0o640}},
		{"client.sh", 0o666, access{"root", "root", 0o644}},
		{"notes", 0o600, access{"root", "root", 0o600}},
	} {
		if got := p.chooseAccess(path.Join(settingsDir, row.name), access{"root", "root", row.mode}); got != row.want {
			t.Errorf("%s: got %v, want %v", row.name, got, row.want)
		}
	}
}
