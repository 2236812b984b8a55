// Command results measures Doorward and its peers, and writes RESULTS.md, CAPACITY.md and their plots
// into the current folder. It prints the comparison with the last release.
//
// Each part is measured in its own process and saved as a file, so a part that fails, crashes or hangs does not
// affect the others. The page is written from these files, which are committed, and the templates in text/. With
// -saved, it is written again without measuring.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/doorward/doorward/bench/peers/front"
	"github.com/doorward/doorward/bench/report"
)

// part is a section of the page. Its template is text/NAME.tmpl.
type part struct {
	name    string
	measure func(*page) error
}

// sheet is a page. Its parts are in the order of the page, after the template text/NAME.tmpl.
type sheet struct {
	name  string
	file  string // empty if it is only printed
	parts []part
}

var (
	peerSheet = sheet{"peers", "RESULTS.md", []part{
		{"decision", decisionSection}, {"policies", policySection}, {"requests", requestSection},
		{"datapath", dataPathSection}, {"deployed", deployedSection},
		{"stack", stackSection}, {"forms", formSection}, {"files", filesSection}, {"synced", syncedSection},
		{"write", writeSection}, {"calls", callSection}, {"failover", failoverSection},
	}}
	capacitySheet = sheet{"capacity", "CAPACITY.md", []part{
		{"caches", cacheSection}, {"used", usedSection}, {"burst", burstSection}, {"fleet", fleetSection}, {"scale", scaleSection},
	}}
	releaseSheet = sheet{"release", "", []part{
		{"release-gateway", releaseGatewaySection}, {"release-changes", releaseChangeSection}, {"release-forms", releaseFormSection},
	}}
	sheets = []sheet{peerSheet, capacitySheet, releaseSheet}
)

// linkedParts measure the packages that this program links, and no other build.
var linkedParts = []string{"policies", "requests", "caches"}

// selectParts returns the sheet with the parts that names has. Its own name stands for all of them.
func (s sheet) selectParts(names []string) sheet {
	if !slices.Contains(names, s.name) {
		s.parts = slices.DeleteFunc(slices.Clone(s.parts), func(p part) bool { return !slices.Contains(names, p.name) })
	}
	return s
}

// listNames returns the names of the sheets and their parts.
func listNames() (names []string) {
	for _, s := range sheets {
		names = append(names, s.name)
		for _, part := range s.parts {
			names = append(names, part.name)
		}
	}
	return names
}

// options are the flags.
type options struct {
	rounds            int
	only              []string
	short, saved      bool
	doorward, figures string
	programs          string
	runID             string // set in the process of a part
}

// isOtherBuild reports whether the measured program is not that of this checkout.
func (o options) isOtherBuild() bool { return filepath.Dir(o.doorward) != o.programs }

func main() {
	if len(os.Args) == 5 && os.Args[1] == front.MinimalCommand {
		fmt.Fprintln(os.Stderr, "results:", front.ServeMinimal(os.Args[2], os.Args[3], os.Args[4]))
		os.Exit(1)
	}
	var o options
	flag.IntVar(&o.rounds, "rounds", 15, "`number` of rounds for in-process comparisons")
	only := flag.String("only", "", "measure these `parts` or pages, separated by commas, and print them instead of writing the pages: "+strings.Join(listNames(), ", "))
	flag.BoolVar(&o.short, "short", false, "dry run: measure briefly, and print the page instead of writing it")
	flag.BoolVar(&o.saved, "saved", false, "write the pages from the saved measurements; with -only, measure those parts again first")
	flag.StringVar(&o.doorward, "doorward", "../bin/doorward", "`program` to measure, with doorward-s3 beside it")
	flag.StringVar(&o.programs, "programs", "../bin", "`folder` of this build, the peers and the last release")
	flag.StringVar(&o.figures, "figures", "measurements", "`folder` of the saved measurements")
	flag.StringVar(&o.runID, "part-of", "", "internal: measure one part of the run with this `ID`, and save it")
	flag.Parse()
	o.only = strings.FieldsFunc(*only, func(r rune) bool { return r == ',' })
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := o.run(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "results:", err)
		os.Exit(1)
	}
}

func (o options) run(ctx context.Context) (err error) {
	for _, name := range o.only {
		if !slices.Contains(listNames(), name) {
			return fmt.Errorf("unknown part %q: want %s", name, strings.Join(listNames(), ", "))
		}
	}
	if o.saved && o.short {
		return errors.New("-short would replace saved measurements with a dry run; omit -saved or -short")
	}
	if o.doorward, err = filepath.Abs(o.doorward); err != nil {
		return err
	}
	if o.programs, err = filepath.Abs(o.programs); err != nil {
		return err
	}
	if o.isOtherBuild() && (o.saved || len(o.only) == 0) {
		return errors.New("the pages describe this build: measure another one with -only, and omit -saved")
	}
	isTrial := !o.saved && (o.short || len(o.only) > 0)
	if !o.saved && len(o.only) == 0 {
		o.only = listNames()
	}
	run := report.NewRun("")
	for _, s := range sheets {
		selected := s.selectParts(o.only)
		if o.isOtherBuild() {
			selected.parts = omitLinkedParts(selected.parts)
		}
		switch {
		case o.runID != "" && len(selected.parts) > 0:
			return o.measureHere(ctx, selected.parts[0])
		case o.runID != "":
		case isTrial || s.file == "":
			err = errors.Join(err, o.printSheet(ctx, run, selected))
		default:
			err = errors.Join(err, o.writeSheet(ctx, run, s, selected))
		}
	}
	return err
}

func omitLinkedParts(parts []part) []part {
	return slices.DeleteFunc(slices.Clone(parts), func(p part) bool {
		isLinked := slices.Contains(linkedParts, p.name)
		if isLinked {
			fmt.Fprintf(os.Stderr, "%s is omitted: it can measure only this build\n", p.name)
		}
		return isLinked
	})
}

// printSheet leaves the saved measurements unchanged.
func (o options) printSheet(ctx context.Context, run report.Run, s sheet) (err error) {
	if len(s.parts) == 0 {
		return nil
	}
	if o.figures, err = os.MkdirTemp("", "doorward-results-"); err != nil {
		return err
	}
	if err := o.measureSheet(ctx, run, s); err != nil {
		return err
	}
	text, err := render(o.figures, o.figures, s)
	fmt.Print(text)
	return err
}

// writeSheet measures the selected parts first. It leaves the page unchanged if a part has failed or is missing.
func (o options) writeSheet(ctx context.Context, run report.Run, s, selected sheet) error {
	if err := o.measureSheet(ctx, run, selected); err != nil {
		return err
	}
	text, err := render(o.figures, ".", s)
	if err != nil {
		return fmt.Errorf("%s is unchanged: %w", s.file, err)
	}
	return os.WriteFile(s.file, []byte(text), 0o644)
}

func (o options) measureSheet(ctx context.Context, run report.Run, s sheet) error {
	if err := os.MkdirAll(o.figures, 0o755); err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	return o.measureParts(ctx, self, run, s.parts)
}
