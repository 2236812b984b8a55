// Command results measures Doorward and its peers in one run, and writes RESULTS.md and its plots into the
// current folder.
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

// parts are in the order of the page.
var parts = []part{
	{"decision", decisionSection}, {"policies", policySection}, {"requests", requestSection}, {"caches", cacheSection}, {"authz", authzSection},
	{"datapath", dataPathSection}, {"deployed", deployedSection}, {"flood", floodSection},
	{"stack", stackSection}, {"forms", formSection}, {"idle", idleSection}, {"files", filesSection}, {"synced", syncedSection},
	{"waits", waitSection}, {"used", usedSection}, {"tenfold", tenfoldSection},
	{"write", writeSection}, {"changes", changeSection}, {"calls", callSection}, {"large", largeSection},
	{"overload", overloadSection}, {"burst", burstSection},
	{"failover", failoverSection}, {"fleet", fleetSection}, {"scale", scaleSection},
}

func names() (names []string) {
	for _, part := range parts {
		names = append(names, part.name)
	}
	return names
}

// options are the flags.
type options struct {
	rounds            int
	only              []string
	short, saved      bool
	doorward, figures string
	runID             string // set in the process of a part
}

func main() {
	if len(os.Args) == 4 && os.Args[1] == front.ProxyCommand {
		fmt.Fprintln(os.Stderr, "results:", front.Proxy(os.Args[2], os.Args[3]))
		os.Exit(1)
	}
	if len(os.Args) == 5 && os.Args[1] == front.MinimalCommand {
		fmt.Fprintln(os.Stderr, "results:", front.ServeMinimal(os.Args[2], os.Args[3], os.Args[4]))
		os.Exit(1)
	}
	var o options
	flag.IntVar(&o.rounds, "rounds", 15, "`number` of rounds for in-process comparisons")
	only := flag.String("only", "", "measure these `parts`, separated by commas, and print them instead of writing the page: "+strings.Join(names(), ", "))
	flag.BoolVar(&o.short, "short", false, "dry run: measure briefly, and print the page instead of writing it")
	flag.BoolVar(&o.saved, "saved", false, "write the page from the saved measurements; with -only, measure those parts again first")
	flag.StringVar(&o.doorward, "doorward", "../bin/doorward", "`program` to measure")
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
		if !slices.Contains(names(), name) {
			return fmt.Errorf("unknown part %q: want %s", name, strings.Join(names(), ", "))
		}
	}
	if o.doorward, err = filepath.Abs(o.doorward); err != nil {
		return err
	}
	if o.runID != "" {
		return o.measureHere(ctx, parts[slices.Index(names(), o.only[0])])
	}
	isTrial, measured := !o.saved && (o.short || len(o.only) > 0), o.only
	if !o.saved && len(o.only) == 0 {
		measured = names()
	}
	switch {
	case o.saved && o.short:
		return errors.New("-short would replace saved measurements with a dry run; omit -saved or -short")
	case isTrial:
		if o.figures, err = os.MkdirTemp("", "doorward-results-"); err != nil {
			return err
		}
	}
	if err := os.MkdirAll(o.figures, 0o755); err != nil {
		return err
	}
	fmt.Fprintln(os.Stderr, "measurements are saved in", o.figures)
	self, err := os.Executable()
	if err != nil {
		return err
	}
	if err := o.measureParts(ctx, self, report.NewRun(""), measured); err != nil {
		return err
	}
	if isTrial {
		text, err := render(o.figures, o.figures, measured)
		fmt.Print(text)
		return err
	}
	return writePage(o.figures)
}

// writePage leaves RESULTS.md unchanged if a part has failed or is missing.
func writePage(figures string) error {
	text, err := render(figures, ".", names())
	if err != nil {
		return fmt.Errorf("RESULTS.md is unchanged: %w", err)
	}
	return os.WriteFile("RESULTS.md", []byte(text), 0o644)
}
