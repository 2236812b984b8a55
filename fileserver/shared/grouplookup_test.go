//go:build linux

package shared

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
)

func allowsAll(int) bool { return true }

func TestLookupsSurviveTheirShellsAndGetTheirOwnResults(t *testing.T) {
	must(t, startLookupShells())
	for range maxGroupLookups {
		shell := <-idleShells
		must(t, shell.process.Process.Kill())
		idleShells <- shell
	}
	var lookups sync.WaitGroup
	for n := range 10 * maxGroupLookups {
		uid := n % 2 * alice // root, or a user that the host does not have
		lookups.Go(func() {
			if groups, err := lookUpGroups(uid, allowsAll); errors.Is(err, errUnknownUser) != (uid != 0) || slices.Contains(groups, 0) != (uid == 0) {
				t.Errorf("uid %d has the groups %v: %v", uid, groups, err)
			}
		})
	}
	lookups.Wait()
}

func FuzzAFailedLookupHasNoGroups(f *testing.F) {
	for _, seed := range []string{"0 100 5000\n", "1 \n", "137 100\n", "127 \n", "\n", "00 1"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, line string) {
		hasSucceeded := line == "0" || strings.HasPrefix(line, "0 ")
		if groups, err := parseGroups(line, allowsAll); (err == nil) != hasSucceeded || err != nil && groups != nil {
			t.Errorf("%q yields %v, %v", line, groups, err)
		}
	})
}
