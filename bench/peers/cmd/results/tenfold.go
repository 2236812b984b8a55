package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/bench/measure"
	"github.com/doorward/doorward/bench/peers/front"
	"github.com/doorward/doorward/bench/report"
)

// The usual size of an installation, in buckets and users.
const (
	usualBuckets = 200
	usualUsers   = 2_000
	usualImport  = 200 // users
	tenfoldTurns = 11
	manyClients  = 32
)

// The rows of the section.
const (
	directly       = "ListBuckets at versitygw"
	throughGateway = "ListBuckets through the gateway"
	atOnce         = ", 32 clients"
)

// sized is a site of one size.
type sizedSite struct {
	*front.Site
	ctx   context.Context
	store *client.Client
	times int // 1 or 10
	turn  int
}

// work is an operation that is measured at each size.
type sizedOperation struct {
	name string
	do   func(*sizedSite) error
}

var tenfoldWorks = []sizedOperation{
	{directly, func(s *sizedSite) error { return s.listBuckets(0, front.Reader, usualBuckets*s.times) }},
	{throughGateway, func(s *sizedSite) error { return s.listBuckets(1, front.Reader, usualBuckets*s.times) }},
	{directly + atOnce, func(s *sizedSite) error {
		return s.runConcurrently(func() error { return s.listBuckets(0, front.Reader, usualBuckets*s.times) })
	}},
	{throughGateway + atOnce, func(s *sizedSite) error {
		return s.runConcurrently(func() error { return s.listBuckets(1, front.Reader, usualBuckets*s.times) })
	}},
	{"ListBuckets for the owner of ten buckets", func(s *sizedSite) error { return s.listBuckets(1, front.Owner, front.OwnBuckets) }},
	{"page of 100 users", func(s *sizedSite) error {
		var page struct{ Users []v1.UserSummary }
		_, err := s.store.JSON(s.ctx, http.MethodGet, "/v1/users?MaxItems=100", nil, &page)
		return checkCount(len(page.Users), 100, err)
	}},
	{"search for a user", func(s *sizedSite) error {
		found, err := s.store.FindUsers(s.ctx, "user-000042")
		return checkCount(len(found), 1, err)
	}},
	{"list of all users", func(s *sizedSite) error {
		users, err := s.store.ListUsers(s.ctx, "")
		return checkMinCount(len(users), usualUsers*s.times, err)
	}},
	{"export", func(s *sizedSite) error {
		d, err := client.Get(s.ctx, s.store, v1.Export)
		return checkMinCount(len(d.Users), usualUsers*s.times, err)
	}},
	{"import of 200 and 2,000 users, dry run", func(s *sizedSite) error { return s.importUsers(true) }},
	{"import of 200 and 2,000 users", func(s *sizedSite) error { return s.importUsers(false) }},
}

func checkCount(got, want int, err error) error {
	if err == nil && got != want {
		err = fmt.Errorf("%d came, want %d", got, want)
	}
	return err
}

func checkMinCount(got, want int, err error) error { return checkCount(min(got, want), want, err) }

func (s *sizedSite) listBuckets(way int, user string, want int) error {
	got, err := s.ListBuckets(s.ctx, s.Routes[way], user)
	return checkCount(got, want, err)
}

// together calls do from [manyClients] goroutines, and waits for all of them.
func (s *sizedSite) runConcurrently(do func() error) error {
	done := make(chan error)
	for range manyClients {
		go func() { done <- do() }() // awaited below
	}
	var err error
	for range manyClients {
		err = errors.Join(err, <-done)
	}
	return err
}

func (s *sizedSite) importUsers(dryRun bool) error {
	d := portable.Document{Format: portable.Format, Users: front.Users(fmt.Sprintf("import-%d", s.turn), usualImport*s.times)}
	plan, _, err := client.Do(s.ctx, s.store, v1.Import, portable.Import{DryRun: dryRun, Document: d})
	return checkCount(plan.Count(portable.Create), len(d.Users), err)
}

// tenfoldSection runs the same operations at the usual size and at ten times that size.
func tenfoldSection(p *page) error {
	versitygw, err := p.versitygw()
	if err != nil {
		return err
	}
	return p.withSite(versitygw, func(usual *front.Site) error {
		return p.withSite(versitygw, func(large *front.Site) error {
			return p.tenfold(&sizedSite{Site: usual, ctx: p.ctx, times: 1}, &sizedSite{Site: large, ctx: p.ctx, times: 10})
		})
	})
}

func (p *page) tenfold(sites ...*sizedSite) (err error) {
	for _, s := range sites {
		if s.store, err = s.Fill(p.ctx, usualBuckets*s.times, usualUsers*s.times); err != nil {
			return err
		}
	}
	took := make(map[string][2][]float64)
	for turn := range tenfoldTurns + 1 { // the first opens connections
		for _, w := range tenfoldWorks {
			times := took[w.name]
			for i, s := range sites {
				s.turn = turn
				began := time.Now()
				if err := w.do(s); err != nil {
					return fmt.Errorf("%s, %d times the usual size: %w", w.name, s.times, err)
				}
				if turn > 0 {
					times[i] = append(times[i], float64(time.Since(began)))
				}
			}
			took[w.name] = times
		}
	}
	table := p.figures.Add("tenfold", "buckets", usualBuckets, "users", usualUsers, "rounds", tenfoldTurns)
	for _, w := range tenfoldWorks {
		usual, large := measure.Median(took[w.name][0]), measure.Median(took[w.name][1])
		table.Row(w.name, report.Figure{Name: "usual size", Unit: report.Nanoseconds, Value: usual},
			report.Figure{Name: "tenfold size", Unit: report.Nanoseconds, Value: large}, report.Figure{Name: "growth", Unit: report.Ratio, Value: large / usual})
	}
	return nil
}
