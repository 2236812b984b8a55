package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/doorward/doorward/bench/load"
	"github.com/doorward/doorward/bench/report"
)

// A part is canceled after partTimeout, and killed if it has not stopped its servers and unmounted their file systems after stopTimeout.
const partTimeout, stopTimeout = 20 * time.Minute, 2 * time.Minute

// measureParts runs program once for each part. Afterwards each part has a saved file, with its error if it failed.
func (o options) measureParts(ctx context.Context, program string, run report.Run, parts []part) error {
	for _, part := range parts {
		if ctx.Err() != nil { // before the saved file is removed
			return ctx.Err()
		}
		name := part.name
		if err := os.Remove(savedFile(o.figures, name)); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
		began := time.Now()
		crash := o.runPart(ctx, program, run.ID, name)
		s, err := readSaved(o.figures, name)
		if err != nil {
			s = saved{Report: report.New(run), Error: fmt.Sprint("its process saved nothing: ", crash)}
		}
		s.Took, s.Rounds = time.Since(began), o.rounds
		if err := s.write(o.figures, name); err != nil {
			return err
		}
		fmt.Fprintf(os.Stderr, "%s took %v, and is saved in %s\n", name, s.Took.Round(time.Second), o.figures)
		if s.Error != "" {
			fmt.Fprintf(os.Stderr, "%s FAILED: %s\n", name, s.Error)
		}
	}
	return ctx.Err()
}

func (o options) runPart(ctx context.Context, program, runID, name string) error {
	ctx, cancel := context.WithTimeout(ctx, partTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, "-only", name, "-part-of", runID, "-figures", o.figures, "-doorward", o.doorward, "-programs", o.programs,
		fmt.Sprint("-rounds=", o.rounds), fmt.Sprint("-short=", o.short))
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = os.Stderr, os.Stderr, stopTimeout
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	return cmd.Run()
}

// measureHere measures a part in this process. It saves the figures that the part has added, even if the part fails.
func (o options) measureHere(ctx context.Context, part part) (err error) {
	p := &page{ctx: ctx, rounds: o.rounds, short: o.short, doorward: o.doorward, programs: o.programs, figures: report.New(report.NewRun(o.runID))}
	if o.isOtherBuild() {
		p.figures.Run.Commit = filepath.Base(filepath.Dir(o.doorward))
	}
	var failure error
	defer func() {
		if reason := recover(); reason != nil {
			failure = fmt.Errorf("panic: %v\n%s", reason, debug.Stack())
		}
		s := saved{Report: p.figures}
		if failure = errors.Join(failure, dropNonFinite(p.figures)); failure != nil {
			s.Error = failure.Error()
		}
		err = s.write(o.figures, part.name)
	}()
	failure = part.measure(p)
	return nil
}

// say reports progress on standard error.
func (*page) say(format string, args ...any) { fmt.Fprintf(os.Stderr, format+"\n", args...) }

// run runs a benchmark of the shipped binary, and adds its figures.
func (p *page) run(args ...string) error {
	args = append(append([]string{"bench"}, args...), "--output", "json", "--run", p.figures.Run.ID)
	p.say("doorward %s", strings.Join(args, " "))
	var out bytes.Buffer
	cmd := exec.CommandContext(p.ctx, p.doorward, args...)
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = &out, os.Stderr, stopTimeout/2
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) } // so that it stops its nodes
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("doorward %s: %w", strings.Join(args, " "), err)
	}
	part := &report.Report{}
	if err := json.Unmarshal(out.Bytes(), part); err != nil {
		return err
	}
	p.figures.Tables = append(p.figures.Tables, part.Tables...)
	p.figures.Curves = append(p.figures.Curves, part.Curves...)
	return nil
}

// findProgram returns the path of a peer that `make NAME` builds.
func (p *page) findProgram(name string) (string, error) {
	program := filepath.Join(p.programs, name)
	if _, err := os.Stat(program); err != nil {
		return "", fmt.Errorf("%s is missing: make %[1]s: %w", name, err)
	}
	return program, nil
}

// checkLoad returns an error if a call of a load failed, or if none was made.
func checkLoad(r *load.Result) error {
	if r.Done == 0 {
		return fmt.Errorf("no request was made in %v", r.Took)
	}
	return r.Err
}

// addPoint extends a line of a plot.
func (p *page) addPoint(plot, name string, x, y float64) {
	at := slices.IndexFunc(p.figures.Curves, func(c report.Curve) bool { return c.Plot == plot && c.Name == name })
	if at < 0 {
		at = len(p.figures.Curves)
		p.figures.Curves = append(p.figures.Curves, report.Curve{Plot: plot, Name: name})
	}
	p.figures.Curves[at].Points = append(p.figures.Curves[at].Points, [2]float64{x, y})
}
