package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/load"
	"github.com/doorward/doorward/bench/peers/gateway"
	"github.com/doorward/doorward/bench/report"
)

// gatewayWorkers ask at once.
const gatewayWorkers = 16

// gatewaySection asks what versitygw asks about a request.
func gatewaySection(p *page) error {
	program, err := p.versitygw()
	if err != nil {
		return err
	}
	table := p.figures.Add("gateway", "statements per user", gateway.Statements, "workers", gatewayWorkers)
	for _, users := range []int{10, 1_000} {
		if err := p.gateways(table, program, users); err != nil {
			return err
		}
	}
	return nil
}

// versitygw is the path of the program, which lies beside Doorward's.
func (p *page) versitygw() (string, error) {
	program, err := filepath.Abs(filepath.Join(filepath.Dir(p.doorward), "versitygw"))
	if err != nil {
		return "", err
	}
	if _, err := os.Stat(program); err != nil {
		return "", fmt.Errorf("versitygw has not been built: make versitygw: %w", err)
	}
	return program, nil
}

func (p *page) gateways(table *report.Table, program string, users int) (err error) {
	dir, err := os.MkdirTemp("", "doorward-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	population, host, err := bench.Inhabit(p.ctx, gateway.Users(users))
	if err != nil {
		return err
	}
	defer host.Close()
	run, socket, err := gateway.Start(p.ctx, program, dir, population)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, run.Kill()) }() // under load it does not hear SIGTERM for long
	step := 2 * time.Second
	if p.short {
		step = 300 * time.Millisecond
	}
	for _, door := range []bench.Door{
		gateway.Ask("Doorward", host.Gateway, population, gatewayWorkers), gateway.Ask("versitygw's IAM service", socket, population, gatewayWorkers),
	} {
		r := load.Plan{Workers: door.Workers, For: step}.Run(p.ctx, door.Ask)
		if err := checkLoad(r); err != nil {
			return fmt.Errorf("%s: %w", door.Name, err)
		}
		table.Row(fmt.Sprintf("%s, %d users", door.Name, users), append([]report.Figure{{Name: "requests", Unit: report.PerSecond, Value: r.PerSecond()}},
			report.Percentiles(r.Latency)...)...)
	}
	return nil
}
