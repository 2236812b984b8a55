package dev

import (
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
	longest := strings.Repeat("d", maxSocket-len(parent+"//versitygw.sock.new"))
	for name, isMoved := range map[string]bool{"a b": false, longest: false, longest + "d": true, "a:b": true} {
		dir := filepath.Join(parent, name)
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		p := &parts{Config: Config{Dir: dir, S3: true, Frames: dir + "/own"}}
		if err := p.placeSockets(); err != nil || (p.Socket != dir+"/versitygw.sock") != isMoved || p.Frames != dir+"/own" {
			t.Errorf("%s has the sockets %s and %s: %v", dir, p.Socket, p.Frames, err)
		}
		if info, err := os.Stat(filepath.Dir(p.Socket)); err != nil || info.Mode().Perm() != 0o700 {
			t.Errorf("the directory of %s is not private: %v", p.Socket, err)
		}
		if err := p.stop(); err != nil {
			t.Error(err)
		}
		if _, err := os.Stat(filepath.Dir(p.Socket)); (err != nil) != isMoved {
			t.Errorf("after the stop, the directory of %s: %v", p.Socket, err)
		}
	}
}
