package embed

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// listNodesAtStart returns the nodes that a new process would try.
func listNodesAtStart(t *testing.T, state, configured string) []string {
	h, err := Open(t.Context(), Config{Nodes: []string{configured}, Name: "s3-1", State: state, Plain: true})
	if err != nil {
		t.Fatal(err)
	}
	defer h.lock.Close()
	return h.source.Nodes()
}

func TestDiscoveredNodesApplyUntilTheConfiguredOnesChange(t *testing.T) {
	const first, second, other = "127.0.0.1:1", "127.0.0.1:2", "127.0.0.1:3"
	h := &Host{config: Config{Nodes: []string{first}, State: t.TempDir()}}
	h.saveNodes([]string{second, first})
	for configured, want := range map[string][]string{first: {first, second}, other: {other}} {
		if got := listNodesAtStart(t, h.config.State, configured); !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}

func FuzzSavedNodes(f *testing.F) {
	f.Add(`{"configured":["127.0.0.1:1"],"discovered":["","x"]}`)
	f.Add(`{"configured":`)
	f.Fuzz(func(t *testing.T, text string) {
		state := t.TempDir()
		if err := os.WriteFile(filepath.Join(state, nodesFile), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := listNodesAtStart(t, state, "127.0.0.1:1"); got[0] != "127.0.0.1:1" || slices.Contains(got, "") {
			t.Errorf("the nodes are %q", got)
		}
	})
}
