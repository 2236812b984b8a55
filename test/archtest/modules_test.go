package archtest

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// linkedModules lists every other module that an S3 server links by importing a package. None of
// them may be Raft, bolt or memberlist, which only a node needs.
var linkedModules = map[string][]string{
	"sidecar/client": nil,
	"embed": {
		"github.com/cespare/xxhash/v2",
		"github.com/klauspost/cpuid/v2",
		"github.com/minio/crc64nvme",
		"github.com/vmihailenco/msgpack/v5",
		"github.com/vmihailenco/tagparser/v2",
		"github.com/zeebo/xxh3",
		"golang.org/x/crypto",
		"golang.org/x/net",
		"golang.org/x/sys",
		"golang.org/x/text",
	},
}

func TestLibrariesLinkOnlyListedModules(t *testing.T) {
	for pkg, allowed := range linkedModules {
		list := exec.Command("go", "list", "-deps", "-f", "{{with .Module}}{{.Path}}{{end}}", module+"/"+pkg)
		output, err := list.Output()
		linked := slices.Compact(slices.Sorted(strings.FieldsSeq(string(output))))
		if err != nil || !slices.Contains(linked, module) {
			t.Fatalf("%v: %v, %q", list, err, output)
		}
		for _, name := range linked {
			if name != module && !slices.Contains(allowed, name) {
				t.Errorf("package %s links module %s, which is not in linkedModules", pkg, name)
			}
		}
	}
}

// The SDK is in go.mod only for tests, and a server that embeds Doorward has its own storage.
func TestProgramsAndLibrariesLinkNoNeedlessServer(t *testing.T) {
	for pkg, banned := range map[string]string{
		"cmd/doorward": "github.com/aws/", "cmd/doorward-s3": "github.com/aws/", "embed": module + "/fileserver", "middleware": module + "/fileserver",
	} {
		output, err := exec.Command("go", "list", "-deps", module+"/"+pkg).Output()
		if err != nil || strings.Contains(string(output), banned) {
			t.Errorf("%s links %s: %v", pkg, banned, err)
		}
	}
}
