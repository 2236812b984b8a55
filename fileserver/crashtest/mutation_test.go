//go:build linux

package crashtest

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// exemption starts the comment above a sync whose removal the crash test cannot detect.
const exemption = "Not observable"

// TestTheCrashTestNeedsSyncs is the quick form of [TestEachSyncIsNeeded].
func TestTheCrashTestNeedsSyncs(t *testing.T) {
	for _, s := range setups {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			if newHost(t, s, 1, omitAll).play() == nil {
				t.Error("nothing is lost without syncs")
			}
		})
	}
}

// TestEachSyncIsNeeded removes each sync in turn, and expects the crash test to fail.
func TestEachSyncIsNeeded(t *testing.T) {
	tier.Long(t, tier.Files)
	sites := findSyncs(t)
	if len(sites) < 20 {
		t.Fatalf("found only %v", sites)
	}
	for _, site := range sites {
		t.Run(site, func(t *testing.T) {
			t.Parallel()
			if !isNeeded(t, site) {
				t.Errorf("nothing is lost without this sync: add an operation that needs it, or a comment that begins with %q", exemption)
			}
		})
	}
}

func isNeeded(t *testing.T, site string) (hasLost bool) {
	for seed := range uint64(4) {
		for _, s := range slices.Backward(setups) {
			if s.isShared != strings.HasPrefix(site, "shared/") || !s.hasAttributeFiles && strings.Contains(site, "filestore") {
				continue
			}
			t.Run(fmt.Sprint(s.name, ", seed ", seed+1), func(t *testing.T) {
				if err := newHost(t, s, seed+1, site).play(); err != nil {
					hasLost = true
					t.Log(err)
				}
			})
			if hasLost {
				return true
			}
		}
	}
	return false
}

// findSyncs returns FILE:LINE of each call of a function whose name begins with "sync", unless a comment exempts it.
// [TestTheCrashTestNeedsSyncs] covers fsync itself.
func findSyncs(t *testing.T) (sites []string) {
	for _, dir := range []string{"durable", "private", "shared"} {
		names, err := filepath.Glob(filepath.Join("..", dir, "*.go"))
		must(t, err)
		for _, name := range names {
			if !strings.HasSuffix(name, "_test.go") {
				sites = append(sites, findSyncsIn(t, name)...)
			}
		}
	}
	return sites
}

func findSyncsIn(t *testing.T, name string) (sites []string) {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, name, nil, parser.ParseComments)
	must(t, err)
	isExempt := map[int]bool{}
	for _, comment := range file.Comments {
		isExempt[files.Position(comment.End()).Line+1] = strings.HasPrefix(comment.Text(), exemption)
	}
	for node := range ast.Preorder(file) {
		call, ok := node.(*ast.CallExpr)
		if !ok {
			continue
		}
		method, ok := call.Fun.(*ast.SelectorExpr)
		line := files.Position(call.Lparen).Line
		if ok && method.Sel.Name != "Sync" && strings.HasPrefix(strings.ToLower(method.Sel.Name), "sync") && !isExempt[line] {
			sites = append(sites, fmt.Sprint(strings.TrimPrefix(name, "../"), ":", line))
		}
	}
	return sites
}
