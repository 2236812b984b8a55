package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/load"
	"github.com/doorward/doorward/bench/peers/doors"
	"github.com/doorward/doorward/bench/peers/etcd"
	"github.com/doorward/doorward/bench/report"
	"github.com/doorward/doorward/bench/workload"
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
	p.WriteString(`## Under load

` + "`doorward bench authz`" + `: end-to-end latency at each interface of a sidecar. Access keys follow a Zipf distribution; some are temporary, some requests are denied, some
signatures are wrong, and every answer is checked. Each interface is first saturated, then asked at fixed rates, where latency counts from the time at which a
request was due. Requests with a wrong signature are timed separately and not sent in batches: before the sidecar refuses one, it asks the store whether the secret
has changed, at most every 20 ms.

`)
	if err := p.run("authz", "--seconds", p.seconds(1.5)); err != nil {
		return err
	}
	for _, name := range []string{"authz/saturation", "authz/echo", "authz/socket", "authz/batch", "authz/http"} {
		p.table(name)
	}
	share := axis{label: "share of requests", nines: true}
	if err := p.picture("latency.svg", "Answered within", share, axis{label: "time, µs", log: true}, p.curves("latency")); err != nil {
		return err
	}
	return p.picture("throughput.svg", "Time of an answer against load", axis{label: "decisions a second", log: true}, axis{label: "p99, µs", log: true}, p.curves("throughput"))
}

// The doors take many short turns, so that each meets the machine in the same states.
const (
	doorTurns = 21
	doorTime  = 150 * time.Millisecond
)

// doorSection compares the interfaces for proxies.
func doorSection(p *page) error {
	p.WriteString(`## Interfaces for proxies

The same requests at ` + "`/auth`" + ` (HTTP, for nginx), at ext_authz (gRPC, for Envoy, in front of the sidecar's socket) and at the socket itself, by one client and by 32.
*Bare gRPC* is the same server with a handler that decides nothing and allows every request in the name of one user. The median turn counts.

`)
	c, traffic := workload.DefaultConfig(), workload.DefaultTraffic()
	c.Keys, traffic.Requests, traffic.Forged = 1000, 4096, 0
	population, host, err := bench.Inhabit(p.ctx, c)
	if err != nil {
		return err
	}
	defer host.Close()
	requests, err := population.Requests(traffic, time.Now())
	if err != nil {
		return err
	}
	envoy, end, err := doors.AskEnvoy(host.Socket, requests, 32)
	if err != nil {
		return err
	}
	defer end()
	bare, endBare, err := doors.AskBare(requests, 32)
	if err != nil {
		return err
	}
	defer endBare()
	socket, closing, err := bench.Socket(host.Socket, requests)
	if err != nil {
		return err
	}
	defer closing()
	turns := doorTurns
	if p.short {
		turns = 3
	}
	table := p.figures.Add("doors", "turns", turns)
	all := []bench.Door{socket, bench.AskHTTP(host.HTTP, requests), envoy, bare}
	for _, workers := range []int{1, 32} {
		seen := make([][]*load.Result, len(all))
		for range turns {
			for i, door := range all {
				r := load.Plan{Workers: workers, For: doorTime}.Run(p.ctx, door.Ask)
				if r.Err != nil || r.Done == 0 {
					return fmt.Errorf("%s: %d done: %w", door.Name, r.Done, r.Err)
				}
				seen[i] = append(seen[i], r)
			}
		}
		for i := range all {
			r := medianTurn(seen[i])
			table.Row(fmt.Sprintf("%s, %d at once", all[i].Name, workers), append([]report.Figure{{Name: "rate", Unit: report.PerSecond, Value: r.PerSecond()}},
				report.Percentiles(r.Latency)...)...)
		}
	}
	p.table("doors")
	return nil
}

// writeSection writes into Doorward and etcd in turns.
func writeSection(p *page) (err error) {
	p.WriteString(`## Writes

Acknowledged writes into three processes of each on the same disk, alternating. *Doorward* is what one node forwards to the leader, comparable to etcd's put: an entry
of about 160 bytes, no signature, no TLS. *Doorward API* makes a user with the whole call: signed beforehand, then verified, authorized, validated, and recorded in the audit log.
*Doorward AssumeRole* is the same for temporary credentials. *Doorward over HTTP* is the log behind a handler of net/http that checks nothing: the most that changes
can reach which come as requests of their own, where the log takes those of all callers in few messages. With 128 writers, the median of three turns counts.

`)
	dir, err := os.MkdirTemp("", "doorward-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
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
	cluster, err := etcd.Start(p.ctx, filepath.Join(filepath.Dir(p.doorward), "etcd"), dir, 32)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cluster.Close()) }()
	return p.writes(b, leader, cluster)
}

// comparedWriters is the number of writers whose rates targets hold against each other, in so many turns.
const comparedWriters, comparedTurns = 128, 3

func (p *page) writes(b bench.Write, leader *bench.Leader, cluster *etcd.Cluster) error {
	competing := []*bench.Door{&leader.Log, &leader.Bare, &leader.Users, &leader.Roles, new(cluster.Door(p.ctx))}
	table := p.figures.Add("write", "nodes of each", b.Nodes, "etcd", cluster.Version, "seconds", b.For.Seconds())
	lines := make([]line, len(competing))
	for _, writers := range b.Writers {
		turns, seen := 1, make([][]*load.Result, len(competing))
		if writers == comparedWriters {
			turns = comparedTurns
		}
		for range turns {
			for i, door := range competing {
				r, err := leader.Drive(p.ctx, b, door, writers)
				if err != nil {
					return err
				}
				seen[i] = append(seen[i], r)
			}
		}
		for i, door := range competing {
			r := medianTurn(seen[i])
			lines[i].name = door.Name
			lines[i].add(float64(writers), r.PerSecond())
			table.Row(fmt.Sprintf("%s, %d writers", door.Name, writers), append([]report.Figure{{Name: "rate", Unit: report.PerSecond, Value: r.PerSecond()}},
				report.Percentiles(r.Latency)...)...)
		}
	}
	p.table("write")
	p.elections(leader)
	return p.picture("writes.svg", "Acknowledged writes", axis{label: "writers at once", log: true}, axis{label: "writes a second", log: true}, lines)
}

// medianTurn is the one whose rate lies in the middle.
func medianTurn[T interface{ PerSecond() float64 }](turns []T) T {
	slices.SortFunc(turns, func(a, b T) int { return cmp.Compare(a.PerSecond(), b.PerSecond()) })
	return turns[len(turns)/2]
}

// elections says how steady the store was.
func (p *page) elections(leader *bench.Leader) {
	fmt.Fprintf(p, "Turns that were repeated at the new leader, because the store elected one meanwhile: %d.\n\n", leader.Elections)
}

// failoverSection kills the leader.
func failoverSection(p *page) error {
	p.WriteString(`## Failover

` + "`doorward bench failover`" + `: the time from SIGKILL of the leader of three processes until another acknowledges a write. A sidecar is asked all the time; a single
refused request fails the run.

`)
	kills := "50"
	if p.short {
		kills = "2"
	}
	if err := p.run("failover", "--kills", kills); err != nil {
		return err
	}
	p.table("failover")
	lines := p.curves("staleness")
	for i := range lines {
		lines[i].marks = i > 0
	}
	return p.picture("staleness.svg", "What a sidecar knows while leaders are killed", axis{label: "seconds"}, axis{label: "staleness, ms"}, lines)
}

// fleetSection lets many sidecars follow.
func fleetSection(p *page) error {
	p.WriteString(`## Many sidecars

` + "`doorward bench fleet`" + `: the time from the acknowledgement of a change until each sidecar, and until the last one, has it; what a sidecar costs its node and the
network; and how sidecars reconnect when the leader is killed.

`)
	sizes := "1,100,1000,5000"
	if p.short {
		sizes = "1,50"
	}
	if err := p.run("fleet", "--sidecars", sizes); err != nil {
		return err
	}
	p.table("fleet/propagation")
	p.table("fleet/storm")
	return nil
}

// scaleSection grows.
func scaleSection(p *page) error {
	p.WriteString(`## Growth

` + "`doorward bench scale`" + `: access keys in a store and in a sidecar, one in ten temporary, each of a user with one of 10,000 policies of ten statements; one user with
more and more statements; and two million temporary credentials that are issued and expire. The memory of each key includes its share of the policies.
*Restore* reads a snapshot in a process that holds an older state, as a node does that was left behind; *at its start*, the process holds nothing else. Medians of three.

`)
	args := []string{"scale", "--sessions", "2000000"}
	if p.short {
		args = []string{"scale", "--keys", "1000,10000", "--policies", "1000", "--statements", "1,1000", "--sessions", "20000", "--lasting", "5000"}
	}
	if err := p.run(args...); err != nil {
		return err
	}
	for _, name := range []string{"scale/store", "scale/sidecar", "scale/statements", "scale/sessions"} {
		p.table(name)
	}
	if err := p.picture("identities.svg", "Growth with identities", axis{label: "access keys", log: true}, axis{label: "ms", log: true}, p.curves("identities")); err != nil {
		return err
	}
	if err := p.picture("statements.svg", "Growth with the statements of a user", axis{label: "statements", log: true}, axis{label: "KiB, ms", log: true}, p.curves("statements")); err != nil {
		return err
	}
	return p.picture("sessions.svg", "Memory while sessions are issued and expire", axis{label: "issued"}, axis{label: "MiB"}, p.curves("sessions"))
}
