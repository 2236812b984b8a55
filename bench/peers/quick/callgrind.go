package quick

import (
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
)

// batches is how often a work is counted. The lowest count is used, because the runtime's background work only adds instructions.
// One process runs all batches, because it takes seconds to start under callgrind.
const batches = 2

// endBatch makes callgrind write its counts to a new profile, and reset them.
//
//go:noinline
func endBatch() {}

// instructions returns the instructions of doing a work once.
func instructions(valgrind, name string) (float64, error) {
	dir, err := os.MkdirTemp("", "callgrind")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(dir)
	profile := filepath.Join(dir, "profile")
	if err := callgrind(valgrind, name, profile); err != nil {
		return 0, err
	}
	counts, err := readBatches(profile)
	if err != nil {
		return 0, err
	}
	return math.Round(slices.Min(counts) / float64(times(name))), nil
}

// callgrind runs [Do] in a new process. It writes the counts of the warm-up to profile.1, and those of the batches to the next numbers.
func callgrind(valgrind, name, profile string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	cmd := exec.Command(valgrind, "--tool=callgrind", "--callgrind-out-file="+profile, "--dump-before=*/quick.endBatch",
		self, "-work", name, "-times", strconv.Itoa(times(name)))
	// The runtime's signals to itself are more than callgrind can follow.
	cmd.Env = append(os.Environ(), "GODEBUG=cpu.all=off,asyncpreemptoff=1", "GOGC=off", "GOMAXPROCS=1")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("valgrind: %w: %s", err, out[max(0, len(out)-2000):])
	}
	return nil
}

var totals = regexp.MustCompile(`(?m)^totals: ([1-9]\d*)$`)

// readBatches returns the instructions of each batch.
func readBatches(profile string) ([]float64, error) {
	counts := make([]float64, batches)
	for i := range counts {
		text, err := os.ReadFile(profile + "." + strconv.Itoa(i+2))
		if err != nil {
			return nil, fmt.Errorf("valgrind has not counted batch %d: %w", i+1, err)
		}
		found := totals.FindSubmatch(text)
		if found == nil {
			return nil, fmt.Errorf("valgrind has counted no instructions in batch %d", i+1)
		}
		counts[i], err = strconv.ParseFloat(string(found[1]), 64)
		if err != nil {
			return nil, err
		}
	}
	return counts, nil
}
