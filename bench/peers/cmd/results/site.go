package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/doorward/doorward/bench/peers/front"
)

// schedule is the number of rounds, and the time that each route to a server gets per round.
type schedule struct {
	turns int
	each  time.Duration
}

// withSite starts a server with all routes to it, calls use, and stops them; see [front.Start].
func (p *page) withSite(versitygw string, use func(*front.Site) error) (err error) {
	dir, err := os.MkdirTemp("", "doorward-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	site, err := front.Start(p.ctx, p.doorward, versitygw, dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, site.Close()) }()
	return use(site)
}

// versitygw returns the path of the program, which lies beside Doorward's.
func (p *page) versitygw() (string, error) { return p.findProgram("versitygw") }

// findProgram returns the path of a program that `make NAME` puts beside Doorward's.
func (p *page) findProgram(name string) (string, error) {
	program := filepath.Join(filepath.Dir(p.doorward), name)
	if _, err := os.Stat(program); err != nil {
		return "", fmt.Errorf("%s is missing: make %[1]s: %w", name, err)
	}
	return program, nil
}
