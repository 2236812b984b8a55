package cli

import "testing"

func TestTheAdministratorsSecretReplacesNoChosenIdentityAndReachesNoOtherStore(t *testing.T) {
	for variable, isUsed := range map[string]bool{"OTHER": true, "DOORWARD_ENDPOINT": false, "AWS_PROFILE": false, "AWS_ACCESS_KEY_ID": false} {
		all := map[string]string{"HOME": t.TempDir(), "DOORWARD_ADMIN_SECRET": "minioadmin", variable: "chosen"}
		a := &app{Process: Process{Getenv: func(name string) string { return all[name] }}}
		key, err := a.credentials(t.Context())
		if (key.SecretAccessKey == "minioadmin") != isUsed || (err == nil) != isUsed {
			t.Errorf("with %s: %v, %v", variable, key, err)
		}
	}
}
