package fleet

import (
	"bytes"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
)

// CI builds only some releases. So testdata has the data directory of one node of each release, with its test keys, and with the
// snapshot that the release itself returned.

var archive = flag.Bool("archive", false, "create the missing archives in testdata with the programs of `make old-releases`")

func TestArchivedDataOfEveryReleaseOpens(t *testing.T) {
	manifests, err := os.ReadDir("../../iam/wire/testdata/released")
	if err != nil {
		t.Fatal(err)
	}
	for _, manifest := range manifests {
		release := strings.TrimPrefix(manifest.Name(), "level-")
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			file := "testdata/" + release + ".tar.gz"
			if _, err := os.Stat(file); err != nil && *archive {
				createArchive(t, release, file)
			}
			s := &filled{t: t, dir: t.TempDir()}
			runTar(t, "-xzf", file, "-C", s.dir, "--no-same-owner")
			before, err := wire.ReadSnapshot(bytes.NewReader(s.readFile("snapshot")), state.InTurn)
			s.must(err)
			s.Fleet, err = stage.ResumeNode(t.Context(), stage.Config{Doorward: binary(t, "doorward"), Dir: s.dir})
			s.must(err)
			defer func() { s.must(s.Close()) }()
			s.AccessKey, s.SecretKey, _ = strings.Cut(string(s.readFile("access.key")), ":")
			s.checkNodeRetains(0, before.View)
		})
	}
}

func createArchive(t *testing.T, release, file string) {
	level, _ := strconv.Atoi(strings.Split(release, "-")[0])
	s := openFilled(t, binary(t, "previous-"+release), uint16(level), 1)
	backup, err := s.snapshot(0)
	s.must(err)
	s.restore(backup)
	until(t, s.createUserInLog)
	var snapshot bytes.Buffer
	s.must(s.client(0).SaveSnapshot(t.Context(), &snapshot, true))
	s.must(s.KillNode(0)) // a node that stops may move its log into a snapshot
	s.must(os.WriteFile(filepath.Join(s.dir, "snapshot"), snapshot.Bytes(), 0o600))
	s.must(os.WriteFile(filepath.Join(s.dir, "access.key"), []byte(s.AccessKey+":"+s.SecretKey), 0o600))
	runTar(t, "-czf", file, "--sparse", "-C", s.dir, "node0", "root.key", "access.key", "snapshot")
}

func (s *filled) readFile(name string) []byte {
	content, err := os.ReadFile(filepath.Join(s.dir, name))
	s.must(err)
	return content
}

func runTar(t *testing.T, args ...string) {
	if out, err := exec.CommandContext(t.Context(), "tar", args...).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}
