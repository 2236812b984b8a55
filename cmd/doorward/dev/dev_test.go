package dev

import (
	"bytes"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOnlyLoopbackIsListenedOn(t *testing.T) {
	for address, fine := range map[string]bool{
		"127.0.0.1:0": true, "[::1]:8470": true, "localhost:8470": true, "127.8.8.8:1": true,
		":8470": false, "0.0.0.0:8470": false, "[::]:8470": false, "192.0.2.1:8470": false, "store-1:8470": false, "8470": false, "": false,
	} {
		if err := loopback(address); (err == nil) != fine {
			t.Errorf("%q: error %v, want accepted: %v", address, err, fine)
		}
	}
}

func TestAPortThatIsTakenIsPassedOverOnlyIfNobodyChoseIt(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	address := taken.Addr().String()
	if l, err := (&Config{}).listen(address, "choose another"); err == nil || !strings.Contains(err.Error(), "choose another") {
		t.Errorf("a chosen address: %v, %v; want an error that says what to do", l, err)
	}
	another, err := (&Config{unasked: []string{address}}).listen(address, "choose another")
	if err != nil {
		t.Fatal(err)
	}
	defer another.Close()
	if host, _, _ := net.SplitHostPort(another.Addr().String()); host != "127.0.0.1" {
		t.Errorf("it listens on %s", another.Addr())
	}
}

func TestAnS3ServerOfItsOwnStaysOnThisMachine(t *testing.T) {
	for _, row := range []struct {
		config Config
		want   string
	}{
		{Config{S3: true, Gateway: "0.0.0.0:8080"}, "not on loopback"},
		{Config{S3: true, Gateway: ":8080"}, "not on loopback"},
		{Config{S3: true, Backend: "http://127.0.0.1:9000"}, "choose one"},
		{Config{Sample: true}, "--s3"},
	} {
		row.config.Dir = t.TempDir()
		if err := row.config.complete(); err == nil || !strings.Contains(err.Error(), row.want) {
			t.Errorf("%+v: %v, want %q", row.config, err, row.want)
		}
	}
}

func TestASecondStartWithTheSameDataSaysWhoHasIt(t *testing.T) {
	config := func() *Config {
		c := &Config{Dir: t.TempDir(), HTTP: "127.0.0.1:0", Log: slog.New(slog.DiscardHandler)}
		if err := c.complete(); err != nil {
			t.Fatal(err)
		}
		p := &parts{Config: *c}
		t.Cleanup(func() { _ = p.stop() })
		if err := p.placeSockets(); err != nil {
			t.Fatal(err)
		}
		return &p.Config
	}
	first := config()
	sockets, err := takeSockets(first)
	if err != nil {
		t.Fatal(err)
	}
	defer sockets.Close()
	want := "another doorward process is using the data in " + first.Dir + ": stop it, or choose another directory with --data"
	if _, err := takeSockets(first); err == nil || err.Error() != want {
		t.Errorf("error %v, want %s", err, want)
	}
	if others, err := takeSockets(config()); err != nil {
		t.Error(err)
	} else {
		others.Close()
	}
}

func TestTheProgramIsCalledAsTheShellFindsIt(t *testing.T) {
	path, err := os.Executable()
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	if got := findProgram(); got != path {
		t.Errorf("outside of PATH, it is called %s: %v", got, err)
	}
	if err := os.Symlink(path, filepath.Join(dir, "doorward")); err != nil {
		t.Fatal(err)
	}
	if got := findProgram(); got != "doorward" {
		t.Errorf("in PATH, it is called %s", got)
	}
}

func TestReadyFileIsPrivateAndWhole(t *testing.T) {
	name := filepath.Join(t.TempDir(), "ready.json")
	if err := (Ready{Endpoint: "http://127.0.0.1:1", SecretAccessKey: "s"}).write(name); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(name)
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Fatalf("mode %v, %v; want 0600", info.Mode(), err)
	}
	left, err := os.ReadDir(filepath.Dir(name))
	if err != nil || len(left) != 1 {
		t.Errorf("%d files in the folder, %v; want the ready file alone", len(left), err)
	}
}

func TestALongSocketPathIsRefusedWithAWayOut(t *testing.T) {
	c := Config{Frames: filepath.Join(t.TempDir(), strings.Repeat("d", maxSocket))}
	if err := c.complete(); err == nil || !strings.Contains(err.Error(), "--frames-socket") {
		t.Errorf("error %v, want one that names --frames-socket", err)
	}
}

func TestTheWelcomeNamesTheNextSteps(t *testing.T) {
	var out bytes.Buffer
	config := Config{Out: &out}
	if err := config.welcome(Ready{Endpoint: "http://127.0.0.1:1", AccessKeyID: "AKIA", SecretAccessKey: "secret"}); err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{"export AWS_ACCESS_KEY_ID=AKIA", "Paste into another terminal:\n\n  export AWS_ACCESS_KEY_ID=AKIA\n  export AWS_SECRET_ACCESS_KEY=secret\n  export DOORWARD_ENDPOINT=http://127.0.0.1:1 "} {
		if !strings.Contains(out.String(), line) {
			t.Errorf("%q is not in\n%s", line, &out)
		}
	}
}

func TestOnlyGeneratedSecretsAreShown(t *testing.T) {
	if secret := generateSecret(); !generatedSecret.MatchString(secret) {
		t.Errorf("%s is not taken for a generated one", secret)
	}
	for _, chosen := range []string{
		"", "Chosen-by-a-person-1", "correct horse battery staple", "wJalrXUtnFEMIK7MDENGbPxRfiCYEXAMPLEKEYab",
		"ABCDEFGHIJKLMNOPQRSTUVWXYZ234567", generateSecret() + "\n", generateSecret() + "x",
	} {
		if generatedSecret.MatchString(chosen) {
			t.Errorf("%q would be shown", chosen)
		}
	}
}

func TestTheSidecarRecipeHasAWarningAndNoPlaceBesideAGateway(t *testing.T) {
	for _, gateway := range []string{"", "http://127.0.0.1:2"} {
		var out strings.Builder
		config := Config{Out: &out}
		if err := config.welcome(Ready{Endpoint: "http://127.0.0.1:1", Gateway: gateway}); err != nil {
			t.Fatal(err)
		}
		for text, want := range map[string]bool{
			"versitygw": false, "start with --s3": gateway == "", "--endpoint-url http://127.0.0.1:2 s3 ls": gateway != "",
		} {
			if strings.Contains(out.String(), text) != want {
				t.Errorf("gateway %q: contains %q is not %v:\n%s", gateway, text, want, &out)
			}
		}
	}
}
