package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOnlyAGeneratedKeyAllowsAnAddressBeyondLoopback(t *testing.T) {
	for flags, isAllowed := range map[string]bool{
		"--volume --generate-key=key": true, "--volume --generate-key=": false, "--volume": false, "--service --generate-key=key": false,
	} {
		if _, err := parseOptions(strings.Fields(flags+" 0.0.0.0:9000 dir"), io.Discard); (err == nil) != isAllowed {
			t.Errorf("%s: %v", flags, err)
		}
	}
}

func TestAGeneratedKeyIsRandomPrivateAndKept(t *testing.T) {
	t.Setenv(keyVariable, "weak:weak")
	dir := t.TempDir()
	var keys []string
	for _, name := range []string{"a", "a", "b"} {
		path := filepath.Join(dir, name)
		reader, err := openVolume(dir, path)
		if err != nil {
			t.Fatal(err)
		}
		key, _ := io.ReadAll(reader)
		keys = append(keys, string(key))
		if info, err := os.Stat(path); err != nil || info.Mode() != 0o600 {
			t.Errorf("the file is %v, %v", info, err)
		}
	}
	if keys[0] != keys[1] || keys[0] == keys[2] {
		t.Errorf("the keys are %q", keys)
	}
	if _, err := openVolume(dir, filepath.Join(dir, "missing", "key")); err == nil {
		t.Error("the server would use a key that the gateway cannot read")
	}
}
