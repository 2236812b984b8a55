//go:build linux

package shared

import (
	"bufio"
	"io"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// reportGroups makes the next lookup return a list of gids, whatever users the host has.
func reportGroups(t *testing.T, gids string) {
	shells := idleShells
	t.Cleanup(func() { idleShells = shells })
	idleShells = make(chan *lookupShell, 1)
	idleShells <- &lookupShell{process: new(exec.Cmd), input: io.Discard, output: bufio.NewReader(strings.NewReader("0 " + gids + "\n"))}
}

func TestCallersGetNoSystemGroups(t *testing.T) {
	s := &server{Config: Config{MinUID: 1000, GIDs: []uint32{0, 100}}}
	s.own.gid, s.anonymous.gid = 2000, 65534
	forbidden := []string{"0", "27", "999", "2000", "65534", "4294967295"} // 27 is sudo
	reportGroups(t, strings.Join(forbidden, " ")+" 100 1000")
	if id, err := s.identify("1001:1001"); err != nil || !slices.Equal(id.groups, []int{100, 1000}) {
		t.Errorf("the supplementary groups are %v, %v; want 100 and 1000", id.groups, err)
	}
	for _, gid := range forbidden {
		if _, err := s.identify("1001:" + gid); err == nil {
			t.Errorf("the primary group %s is accepted", gid)
		}
	}
}
