package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/load"
	"github.com/doorward/doorward/bench/peers/etcd"
	"github.com/doorward/doorward/bench/report"
)

// seconds is how long a step takes.
func (p *page) seconds(long float64) string {
	if p.short {
		long = 0.3
	}
	return fmt.Sprint(long)
}

// authzSection loads the interfaces of a sidecar.
func authzSection(p *page) error {
	return p.run("authz", "--seconds", p.seconds(1))
}

// writeSection writes into Doorward and etcd in turns.
func writeSection(p *page) (err error) {
	b := bench.DefaultWrite()
	b.Program, b.For, b.Progress = p.doorward, 2*time.Second, bench.Progress{To: os.Stderr}
	if p.short {
		b.For = 300 * time.Millisecond
	}
	store, done, err := b.Store(p.ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, done()) }()
	leader, err := b.Leader(p.ctx, store)
	if err != nil {
		return err
	}
	defer leader.Close()
	return p.withBothEtcds(func(plain, authenticated *etcd.Cluster) error { return p.writes(b, leader, plain, authenticated) })
}

// The rates with at least comparedWriters are compared with each other, so they are medians of comparedTurns.
const comparedWriters, comparedTurns = 128, 5

// driveWrites returns the turns of each door, by the number of writers.
func (p *page) driveWrites(b bench.Write, leader *bench.Leader, competing []*bench.Door) (map[int][][]*load.Result, error) {
	seen := map[int][][]*load.Result{}
	for _, writers := range b.Writers {
		seen[writers] = make([][]*load.Result, len(competing))
	}
	for round := range comparedTurns {
		for _, writers := range b.Writers {
			turn := b
			if writers >= comparedWriters {
				turn.For = 2 * b.For
			} else if round > 0 {
				continue
			}
			for i, door := range competing {
				r, err := leader.Drive(p.ctx, turn, door, writers)
				if err != nil {
					return nil, err
				}
				seen[writers][i] = append(seen[writers][i], r)
			}
		}
	}
	return seen, nil
}

func (p *page) writes(b bench.Write, leader *bench.Leader, plain, authenticated *etcd.Cluster) error {
	competing := []*bench.Door{&leader.Log, &leader.Bare, &leader.Users, &leader.Roles, &leader.Narrowed, new(plain.Door(p.ctx)), new(authenticated.Door(p.ctx))}
	table := p.figures.Add("write", "nodes", b.Nodes, "etcd", plain.Version, "seconds", b.For.Seconds())
	lines := make([]report.Curve, len(competing))
	seen, err := p.driveWrites(b, leader, competing)
	if err != nil {
		return err
	}
	for _, writers := range b.Writers {
		for i, door := range competing {
			r := medianTurn(seen[writers][i])
			lines[i].Name = door.Name
			lines[i].Points = append(lines[i].Points, [2]float64{float64(writers), r.PerSecond()})
			table.Row(fmt.Sprintf("%s, %d writers", door.Name, writers), append([]report.Figure{{Name: "rate", Unit: report.PerSecond, Value: r.PerSecond()}},
				report.Percentiles(r.Latency)...)...)
		}
	}
	table.Settings = append(table.Settings, report.Setting{Name: repeatedRounds, Value: fmt.Sprint(leader.Elections)})
	p.addCurves("writes", lines)
	return nil
}

// medianTurn is the one whose rate lies in the middle.
func medianTurn[T interface{ PerSecond() float64 }](turns []T) T {
	slices.SortFunc(turns, func(a, b T) int { return cmp.Compare(a.PerSecond(), b.PerSecond()) })
	return turns[len(turns)/2]
}

// repeatedRounds is the setting that shows how stable the leader was.
const repeatedRounds = "rounds repeated after an election"

// fleetSection lets many sidecars follow.
func fleetSection(p *page) error {
	sizes := "1,100,1000,5000"
	if p.short {
		sizes = "1,50"
	}
	return p.run("fleet", "--sidecars", sizes)
}

// scaleSection grows.
func scaleSection(p *page) error {
	args := []string{"scale", "--sessions", "1000000"}
	if p.short {
		args = []string{"scale", "--keys", "1000,10000", "--policies", "1000", "--statements", "1,1000", "--sessions", "20000", "--lasting", "5000"}
	}
	return p.run(args...)
}
