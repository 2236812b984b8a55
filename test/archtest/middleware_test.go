package archtest

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// middlewareModules are the modules that the package middleware links into its users' programs.
var middlewareModules = []string{
	"github.com/cespare/xxhash/v2",
	module,
	"github.com/klauspost/cpuid/v2",
	"github.com/minio/crc64nvme",
	"github.com/pires/go-proxyproto",
	"github.com/vmihailenco/msgpack/v5",
	"github.com/vmihailenco/tagparser/v2",
	"github.com/zeebo/xxh3",
	"golang.org/x/net",
	"golang.org/x/sys",
	"golang.org/x/text",
	"golang.org/x/time",
}

func TestTheMiddlewareImportsOnlyListedModules(t *testing.T) {
	list := exec.Command("go", "list", "-deps", "-f", "{{with .Module}}{{.Path}}{{end}}", module+"/middleware")
	list.Env = append(list.Environ(), "GOOS=linux", "GOARCH=amd64")
	sources(t) // so that a changed import invalidates the cached result
	out, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	if got := slices.Compact(slices.Sorted(strings.FieldsSeq(string(out)))); !slices.Equal(got, middlewareModules) {
		t.Errorf("the middleware imports\n%q, want\n%q", got, middlewareModules)
	}
}

func TestImportingTheMiddlewareRegistersNothing(t *testing.T) {
	if out, err := exec.Command("go", "run", "./testdata/importer").CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}
