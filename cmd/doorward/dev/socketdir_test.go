package dev

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOnlyDefaultSocketsThatDoNotFitAreMoved(t *testing.T) {
	parent, err := os.MkdirTemp("/tmp", "")
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(parent)
	longest := strings.Repeat("d", maxSocket-len(parent+"//sidecar.sock.new"))
	for name, isMoved := range map[string]bool{"a b": false, longest: false, longest + "d": true, "a:b": true} {
		dir := filepath.Join(parent, name)
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		p := &parts{Config: Config{Dir: dir, S3: true, Shared: true}}
		if err := p.placeSockets(); err != nil || (p.Frames != dir+"/sidecar.sock") != isMoved {
			t.Errorf("%s has the socket %s: %v", dir, p.Frames, err)
		}
		if info, err := os.Stat(filepath.Dir(p.Frames)); err != nil || info.Mode().Perm() != 0o700 {
			t.Errorf("the directory of %s is not private: %v", p.Frames, err)
		}
		chosen := &parts{Config: Config{Dir: dir, Frames: dir + "/own"}}
		if err := errors.Join(chosen.placeSockets(), chosen.stop()); err != nil || chosen.Frames != dir+"/own" {
			t.Errorf("the chosen socket is at %s: %v", chosen.Frames, err)
		}
		if err := p.stop(); err != nil {
			t.Error(err)
		}
		if _, err := os.Stat(filepath.Dir(p.Frames)); (err != nil) != isMoved {
			t.Errorf("after the stop, the directory of %s: %v", p.Frames, err)
		}
	}
}
