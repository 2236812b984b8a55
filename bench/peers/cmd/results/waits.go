package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/bench/measure"
	"github.com/doorward/doorward/bench/peers/browser"
	"github.com/doorward/doorward/bench/peers/front"
	"github.com/doorward/doorward/bench/report"
	"github.com/doorward/doorward/iam"
)

// The size of the installation in which waiting times are measured.
const (
	waitUsers   = 5_000
	waitBuckets = 2_000
	waitFiles   = 10_000
	waitTurns   = 5
)

// The rows of the section.
const (
	signInPage   = "console: sign-in page, with an empty cache"
	firstPage    = "console: from sign-in until the first page has loaded"
	syncRow      = "`aws s3 sync` of 10,000 files of 1 KiB, "
	newSession   = "first request of a new session at a sidecar"
	nodeStart    = "start of a node, until it is ready"
	sidecarStart = "start of a new sidecar, until it is ready"
	makeRunAgain = "`make run`, already built"
)

// waitSection measures the waiting times that users see.
func waitSection(p *page) error {
	versitygw, err := p.versitygw()
	if err != nil {
		return err
	}
	w := waits{p, p.figures.Add("waits", "users", waitUsers, "buckets", waitBuckets, "rounds", waitTurns)}
	err = p.withSite(versitygw, func(site *front.Site) error {
		store, err := site.Fill(p.ctx, waitBuckets, waitUsers)
		if err == nil {
			err = assignBuckets(p.ctx, store)
		}
		if err != nil {
			return err
		}
		return errors.Join(w.console(site), w.commands(site), w.sync(site))
	})
	return errors.Join(err, w.store(), w.makeRun())
}

// waits fills the table of waiting times.
type waits struct {
	*page
	rows *report.Table
}

func (w waits) row(name string, took []float64) {
	w.rows.Row(name, report.Figure{Name: "median", Unit: report.Nanoseconds, Value: measure.Median(took)}, report.Figure{Name: "max", Unit: report.Nanoseconds, Value: slices.Max(took)})
}

// time runs do the given number of times, and adds a row with its durations. prepare, if not nil, runs before each call and is
// not timed.
func (w waits) time(name string, turns int, prepare, do func() error) error {
	took := make([]float64, turns)
	for turn := range took {
		if prepare != nil {
			if err := prepare(); err != nil {
				return fmt.Errorf("before %s: %w", name, err)
			}
		}
		began := time.Now()
		if err := do(); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		took[turn] = float64(time.Since(began))
	}
	w.row(name, took)
	return nil
}

// ownBuckets creates a record in the store for each bucket that [front.Site.Fill] created, as if the buckets had been created
// through the gateway.
func assignBuckets(ctx context.Context, store *client.Client) error {
	var all errgroup.Group
	all.SetLimit(manyClients)
	for n := range waitBuckets {
		all.Go(func() error {
			_, err := client.Change(ctx, store, v1.AssignBucket, v1.Owner{Account: iam.FirstAccount}, v1.BucketName.Is(front.Bucket(n)))
			return err
		})
	}
	return all.Wait()
}

// signIn waits for the form, fills it in, waits until nothing on the first page is loading, and returns both times in milliseconds.
const signIn = `
const until = async (what, find) => {
	while (!find()) {
		if (performance.now() > 60000) throw new Error("there is no " + what + " on: " + document.body.innerText);
		await new Promise((resolve) => setTimeout(resolve, 5));
	}
	await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve))); // it is painted
	return performance.now();
};
const secret = () => document.querySelector("main input[type=password]");
const asked = await until("form", secret);
secret().form.querySelector("input[autocomplete=username]").value = %q;
secret().value = %q;
secret().form.requestSubmit();
const shown = await until("first page", () => !secret() && document.querySelector("main h1") && !document.querySelector("main [aria-busy]"));
const problem = [...document.querySelectorAll("main .problem")].find((part) => part.innerText);
if (problem) throw new Error(problem.innerText);
return [asked, shown - asked];`

func (w waits) console(site *front.Site) (err error) {
	dir, err := os.MkdirTemp("", "doorward-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	b, err := browser.Open(w.ctx, dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, b.Close()) }()
	var form, first []float64
	for range waitTurns + 1 {
		var took [2]float64
		if err := b.Visit(site.Store+"/console/", fmt.Sprintf(signIn, site.Root.AccessKeyID, site.Root.Secret), &took); err != nil {
			return fmt.Errorf("console: %w", err)
		}
		form, first = append(form, took[0]*1e6), append(first, took[1]*1e6)
	}
	w.row(signInPage, form[1:]) // the browser is still starting during the first visit
	w.row(firstPage, first[1:])
	return nil
}

// commands are the commands that are timed. NAME is replaced with a new name in each run.
var commands = []string{"version", "whoami", "user create NAME", "user show reader", "user list", "bucket list", "access bucket-000001", "cluster status"}

func commandRow(command string) string { return "`doorward " + command + "`" }

func (w waits) commands(site *front.Site) (err error) {
	for _, command := range commands {
		turn := 0
		err = errors.Join(err, w.time(commandRow(command), waitTurns, nil, func() error {
			turn++
			cmd := exec.CommandContext(w.ctx, w.doorward, strings.Fields(strings.Replace(command, "NAME", fmt.Sprint("new-", turn), 1))...)
			cmd.Env = site.Environment(site.Routes[1])
			if out, err := cmd.CombinedOutput(); err != nil {
				return fmt.Errorf("%w: %.500s", err, out)
			}
			return nil
		}))
	}
	return err
}

func (w waits) sync(site *front.Site) error {
	files := waitFiles
	if w.short {
		files = 100
	}
	folder, err := site.CreateFiles(files)
	if err != nil {
		return err
	}
	for _, row := range []string{syncRow, "`aws s3 sync` without changes, "} {
		for _, way := range site.Routes[:2] {
			if err := w.time(row+way.Name, 1, nil, func() error { return site.Sync(w.ctx, way, folder) }); err != nil {
				return err
			}
			arrived, err := site.CountSynced(way)
			if err := checkCount(arrived, files, err); err != nil {
				return fmt.Errorf("files, %s: %w", way.Name, err)
			}
		}
	}
	return nil
}
