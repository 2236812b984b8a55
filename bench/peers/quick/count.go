package quick

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
)

// Costs are those of one work.
type Costs struct {
	Instructions float64 `json:"instructions,omitempty"` // zero: not counted
	Allocations  float64 `json:"allocations"`
	Bytes        float64 `json:"bytes,omitempty"` // allocated; counted only for a call
}

// Counted is what was counted on one architecture.
type Counted struct {
	Go    string           `json:"go"`
	Works map[string]Costs `json:"works"`
}

// Recorded is what was counted before, by architecture.
type Recorded map[string]Counted

// Margin is by how much a count of instructions may exceed what was recorded.
const Margin = 0.03

// maxRouting is the share of instructions that the choice among several S3 servers may add to a GET.
const maxRouting = 0.02

// times is how often a work is done to be counted: the runtime's own instructions, some
// ten thousand more or less, have to be few beside it.
func times(name string) int {
	switch {
	case strings.HasPrefix(name, "decide/"):
		return 20_000
	case name == "buckets": // which takes as long as a thousand others
		return 50
	case name == newSession:
		return 500
	case strings.HasSuffix(name, "/GET"), strings.HasSuffix(name, "/PUT"):
		return 2_000
	}
	return 5_000
}

// required says that what cannot be counted is a failure, as in CI.
func required() bool { return os.Getenv("DOORWARD_REQUIRE_CLIENTS") != "" }

// Count counts allocations, and instructions if there is a valgrind.
func Count() (Counted, error) {
	c := Counted{Go: runtime.Version(), Works: map[string]Costs{}}
	valgrind, err := exec.LookPath("valgrind")
	if err != nil && required() {
		return c, errors.New("valgrind is not installed: install it, it is in .ci/packages")
	}
	below := map[string]float64{"": 0}
	for _, name := range names {
		work, end, err := prepare(name)
		if err != nil {
			return c, fmt.Errorf("%s: %w", name, err)
		}
		allocations, bytes := countMemory(work)
		costs := Costs{Allocations: allocations}
		if err := end(); err != nil {
			return c, err
		}
		switch {
		case isCall(name):
			costs = Costs{Bytes: bytes}
		case isDeployed(name):
		case valgrind != "":
			if costs.Instructions, err = instructions(valgrind, name); err != nil {
				return c, fmt.Errorf("%s: %w", name, err)
			}
			under := floorOf(name)
			if _, counted := below[under]; !counted {
				if below[under], err = instructions(valgrind, under); err != nil {
					return c, fmt.Errorf("%s: %w", under, err)
				}
			}
			costs.Instructions -= below[under]
		}
		c.Works[name] = costs
	}
	return c, nil
}

// Read reads what was recorded.
func Read(file string) (r Recorded, err error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(text, &r); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return r, nil
}

// Record puts what was counted in the place of what was recorded on this architecture.
func (c Counted) Record(file string) error {
	r, err := Read(file)
	if errors.Is(err, os.ErrNotExist) {
		r, err = Recorded{}, nil
	}
	if err != nil {
		return err
	}
	r[runtime.GOARCH] = c
	text, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(file, append(text, '\n'), 0o644)
}

// Compare writes both counts of each work, and returns an error that names every work
// that has become dearer. What cannot be compared is said aloud.
func Compare(to io.Writer, recorded Recorded, counted Counted) error {
	was, ok := recorded[runtime.GOARCH]
	comparable := ok && was.Go == counted.Go
	switch {
	case !ok:
		fmt.Fprintf(to, "INSTRUCTIONS ARE NOT COMPARED: nothing is recorded for %s. Record it with: make bench-record\n", runtime.GOARCH)
	case !comparable:
		fmt.Fprintf(to, "INSTRUCTIONS ARE NOT COMPARED: they were recorded with %s, and this is %s. Record them anew with: make bench-record\n", was.Go, counted.Go)
	}
	var worse []error
	for _, name := range sorted(counted.Works) {
		now, before := counted.Works[name], was.Works[name]
		if now.Bytes > 0 {
			fmt.Fprintf(to, "%-12s %8.0f bytes        (recorded %8.0f)\n", name, now.Bytes, before.Bytes)
			if comparable && now.Bytes > before.Bytes*(1+Margin) {
				worse = append(worse, fmt.Errorf("%s allocates %.0f bytes, recorded are %.0f", name, now.Bytes, before.Bytes))
			}
			continue
		}
		fmt.Fprintf(to, "%-12s %8.0f instructions (recorded %8.0f)  %3.0f allocations (recorded %3.0f)\n", name, now.Instructions, before.Instructions, now.Allocations, before.Allocations)
		if now.Allocations > before.Allocations {
			worse = append(worse, fmt.Errorf("%s allocates %.0f times, recorded are %.0f", name, now.Allocations, before.Allocations))
		}
		switch {
		case isDeployed(name):
		case now.Instructions == 0:
			fmt.Fprintf(to, "INSTRUCTIONS OF %s ARE NOT COMPARED: valgrind is not installed\n", name)
		case comparable && now.Instructions > before.Instructions*(1+Margin):
			worse = append(worse, fmt.Errorf("%s takes %.0f instructions, %.1f %% more than the recorded %.0f; %.0f %% are allowed",
				name, now.Instructions, 100*(now.Instructions/before.Instructions-1), before.Instructions, 100*Margin))
		}
	}
	if routed, direct := counted.Works["routed/GET"].Instructions, counted.Works["gateway/GET"].Instructions; routed > direct*(1+maxRouting) {
		worse = append(worse, fmt.Errorf("routing adds %.1f %% to the instructions of a GET; %.0f %% are allowed", 100*(routed/direct-1), 100*maxRouting))
	}
	return errors.Join(worse...)
}

func sorted(works map[string]Costs) (list []string) {
	for name := range works {
		list = append(list, name)
	}
	slices.SortFunc(list, func(a, b string) int { return cmp.Compare(slices.Index(names, a), slices.Index(names, b)) })
	return list
}
