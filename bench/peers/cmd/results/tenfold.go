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

// The rows that targets refer to.
const (
	directly       = "ListBuckets at versitygw"
	throughGateway = "ListBuckets through the gateway"
	atOnce         = ", 32 clients"
)

// sized is a site of one size.
type sized struct {
	*front.Site
	ctx   context.Context
	store *client.Client
	times int // 1 or 10
	turn  int
}

// work is an operation that is measured at each size.
type work struct {
	name string
	do   func(*sized) error
}

var tenfoldWorks = []work{
	{directly, func(s *sized) error { return s.buckets(0, front.Reader, usualBuckets*s.times) }},
	{throughGateway, func(s *sized) error { return s.buckets(1, front.Reader, usualBuckets*s.times) }},
	{directly + atOnce, func(s *sized) error {
		return s.together(func() error { return s.buckets(0, front.Reader, usualBuckets*s.times) })
	}},
	{throughGateway + atOnce, func(s *sized) error {
		return s.together(func() error { return s.buckets(1, front.Reader, usualBuckets*s.times) })
	}},
	{"ListBuckets for the owner of ten buckets", func(s *sized) error { return s.buckets(1, front.Owner, front.OwnBuckets) }},
	{"page of 100 users", func(s *sized) error {
		var page struct{ Users []v1.UserSummary }
		_, err := s.store.JSON(s.ctx, http.MethodGet, "/v1/users?MaxItems=100", nil, &page)
		return counted(len(page.Users), 100, err)
	}},
	{"search for a user", func(s *sized) error {
		found, err := s.store.FindUsers(s.ctx, "user-000042")
		return counted(len(found), 1, err)
	}},
	{"list of all users", func(s *sized) error {
		users, err := s.store.ListUsers(s.ctx, "")
		return atLeastCounted(len(users), usualUsers*s.times, err)
	}},
	{"export", func(s *sized) error {
		d, err := client.Get(s.ctx, s.store, v1.Export)
		return atLeastCounted(len(d.Users), usualUsers*s.times, err)
	}},
	{"import of 200 and 2,000 users, dry run", func(s *sized) error { return s.imports(true) }},
	{"import of 200 and 2,000 users", func(s *sized) error { return s.imports(false) }},
}

func counted(got, want int, err error) error {
	if err == nil && got != want {
		err = fmt.Errorf("%d came, want %d", got, want)
	}
	return err
}

func atLeastCounted(got, want int, err error) error { return counted(min(got, want), want, err) }

func (s *sized) buckets(way int, user string, want int) error {
	got, err := s.ListBuckets(s.ctx, s.Ways[way], user)
	return counted(got, want, err)
}

// together calls do from [manyClients] goroutines, and waits for all of them.
func (s *sized) together(do func() error) error {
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

func (s *sized) imports(dryRun bool) error {
	d := portable.Document{Format: portable.Format, Users: front.Users(fmt.Sprintf("import-%d", s.turn), usualImport*s.times)}
	plan, _, err := client.Do(s.ctx, s.store, v1.Import, portable.Import{DryRun: dryRun, Document: d})
	return counted(plan.Count(portable.Create), len(d.Users), err)
}

// tenfoldSection runs the same operations at the usual size and at ten times that size.
func tenfoldSection(p *page) error {
	versitygw, err := p.versitygw()
	if err != nil {
		return err
	}
	return p.site(versitygw, func(usual *front.Site) error {
		return p.site(versitygw, func(large *front.Site) error {
			return p.tenfold(&sized{Site: usual, ctx: p.ctx, times: 1}, &sized{Site: large, ctx: p.ctx, times: 10})
		})
	})
}

func (p *page) tenfold(sites ...*sized) (err error) {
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

// tenfold is the target for listing many buckets, relative to the S3 server's own time.
func tenfold(list, clients string) func(*page) (string, bool, bool) {
	return slower(1.5, place{"tenfold", list + clients, "tenfold size"}, place{"tenfold", directly + clients, "tenfold size"})
}
