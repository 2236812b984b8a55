package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/load"
	"github.com/doorward/doorward/bench/peers/policies"
	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/bench/stores"
	"github.com/doorward/doorward/bench/workload"
	"github.com/doorward/doorward/iam"
)

const (
	decisionStatements = 100

	// newKeyPeriod is how long a sidecar checks with its node before it denies a request of a new key.
	newKeyPeriod = 15 * time.Second
)

// decider is a server in its own process. ask sends a question, and checks the response.
type decider struct {
	readCPUTime func() (time.Duration, error)
	ask         func(worker int, question uint64) error
}

// decisionSection measures what an S3 server pays for one decision.
func decisionSection(p *page) (err error) {
	dir, err := os.MkdirTemp("", "doorward-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	statements := workload.Mix(decisionStatements)
	questions := workload.Ask(statements, questionsAsked, seed)
	store, stop, err := bench.Write{Program: p.doorward, Nodes: 1}.Store(p.ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, stop()) }()
	ours, err := p.startSidecar(store, statements, questions)
	if err != nil {
		return err
	}
	opa, err := p.startOPA(dir, statements)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, opa.Stop()) }()
	theirs, err := p.connectOPA(opa, dir, statements, questions)
	if err != nil {
		return err
	}
	time.Sleep(newKeyPeriod)
	return p.compareDeciders(ours, theirs)
}

func (p *page) compareDeciders(ours, theirs decider) error {
	query := func(name string, d decider) product {
		return product{name, func() (sample, error) {
			return p.measureLoad(d.readCPUTime, load.Plan{Workers: 1, For: 500 * time.Millisecond}, d.ask)
		}}
	}
	all, err := p.runRounds(p.rounds, query("Doorward", ours), query("OPA", theirs))
	if err != nil {
		return err
	}
	table := p.figures.Add("decision", "statements", decisionStatements, "rounds", p.rounds)
	table.Row("CPU time", cpuMetric.compare(all...)...)
	table.Row("latency, p50", p50Metric.compare(all...)...)
	table.Row("latency, p99", p99Metric.compare(all...)...)
	return nil
}

func (p *page) startSidecar(store *stores.Store, statements []workload.Statement, questions []workload.Question) (d decider, err error) {
	admin, err := store.Client(0)
	if err != nil {
		return d, err
	}
	key := sigv4.Credentials{AccessKeyID: iam.AccessKeyID("alice"), Secret: bench.Secret}
	identities := portable.Document{
		Format:   portable.Format,
		Policies: []portable.Policy{{Name: "mix", Document: portable.Text(workload.Document(statements))}},
		Users:    []portable.User{{Name: string(key.AccessKeyID), Secret: key.Secret, Policies: []string{"mix"}}},
	}
	if _, err := client.Change(p.ctx, admin, v1.Import, portable.Import{Document: identities, RaiseLimits: true}); err != nil {
		return d, err
	}
	requests := make([]workload.Request, len(questions))
	for i, q := range questions {
		if requests[i], err = q.Sign(key, statements, time.Now()); err != nil {
			return d, err
		}
	}
	socket, err := store.StartSidecar(p.ctx)
	if err != nil {
		return d, err
	}
	door, _, err := bench.Socket(socket, requests) // the connection ends with the server
	return decider{store.ReadSidecarCPUTime, door.Ask}, err
}

func (p *page) startOPA(dir string, statements []workload.Statement) (*process.Process, error) {
	program, err := p.findProgram("opa")
	if err != nil {
		return nil, err
	}
	module := filepath.Join(dir, "mix.rego")
	if err := os.WriteFile(module, []byte(policies.RegoModule(statements)), 0o600); err != nil {
		return nil, err
	}
	return process.Start(p.ctx, filepath.Join(dir, "opa.log"), nil, program,
		"run", "--server", "--addr", "unix://"+filepath.Join(dir, "opa.sock"), "--log-level", "error", "--skip-version-check", module)
}

func (p *page) connectOPA(opa *process.Process, dir string, statements []workload.Statement, questions []workload.Question) (d decider, err error) {
	var conn net.Conn // it ends with the server
	err = opa.Until(p.ctx, func() (err error) {
		conn, err = net.Dial("unix", filepath.Join(dir, "opa.sock"))
		return err
	})
	if err != nil {
		return d, err
	}
	d.readCPUTime = opa.ReadCPUTime
	requests, wanted := make([][]byte, len(questions)), make([]string, len(questions))
	for i, q := range questions {
		input, _ := json.Marshal(policies.RegoInput(q)) // strings can always be encoded
		requests[i] = fmt.Appendf(nil, "POST /v0/data/mix/allowed HTTP/1.1\r\nHost: opa\r\nContent-Length: %d\r\n\r\n%s", len(input), input)
		wanted[i] = fmt.Sprint(workload.Allowed(statements, q))
	}
	responses := bufio.NewReader(conn)
	d.ask = func(_ int, n uint64) error {
		at := n % uint64(len(requests))
		if _, err := conn.Write(requests[at]); err != nil {
			return err
		}
		return checkDecision(responses, wanted[at])
	}
	return d, nil
}

func checkDecision(responses *bufio.Reader, want string) error {
	response, err := http.ReadResponse(responses, nil)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err == nil && string(bytes.TrimSpace(body)) != want {
		return fmt.Errorf("OPA responds %s, want %s", body, want)
	}
	return err
}
