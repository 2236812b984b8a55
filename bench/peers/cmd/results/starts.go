package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	api "github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/peers/front"
	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/bench/stores"
	"github.com/doorward/doorward/bench/workload"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/client"
	"github.com/doorward/doorward/sidecar/protocol"
)

// store measures the startup of a node, the startup of a sidecar in another process, and the first request of a new session at
// that sidecar.
func (w waits) store() (err error) {
	store, done, err := bench.Write{Program: w.doorward, Nodes: 1}.Store(w.ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, done()) }()
	user, err := populateStore(w.ctx, store)
	if err != nil {
		return err
	}
	err = w.time(nodeStart, waitTurns, func() error { return store.StopNode(0) }, func() error {
		if err := store.StartNode(w.ctx, 0); err != nil {
			return err
		}
		return store.AwaitReady(w.ctx, 0)
	})
	if err != nil {
		return err
	}
	var socket string
	err = w.time(sidecarStart, waitTurns, store.RemoveSidecar, func() (err error) {
		socket, err = store.StartSidecar(w.ctx)
		return err
	})
	if err != nil {
		return err
	}
	return w.sessions(user, socket)
}

// inhabit populates a store, and returns the client of a user with read permission.
func populateStore(ctx context.Context, store *stores.Store) (*api.Client, error) {
	root, err := store.Client(0)
	if err != nil {
		return nil, err
	}
	const name, allow = "assumer", `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:GetObject","sts:AssumeRole"],"Resource":"*"}]}`
	users := append(front.Users("user", waitUsers), portable.User{Name: name, Secret: bench.Secret, Inline: []portable.Inline{{Name: "read", Document: allow}}})
	if err := errors.Join(front.Import(ctx, root, users), assignBuckets(ctx, root)); err != nil {
		return nil, err
	}
	return api.New(api.Config{Endpoint: store.Nodes[0].API, Credentials: api.Credentials{AccessKeyID: name, SecretAccessKey: bench.Secret}})
}

// sessions has a sidecar authorize a request immediately after the request's credentials were issued.
func (w waits) sessions(user *api.Client, socket string) error {
	sidecar, err := client.New(client.Config{Socket: socket, Name: "bench"})
	if err != nil {
		return err
	}
	defer sidecar.Close()
	var check protocol.Check
	issue := func() error {
		session, _, err := user.AssumeRole(w.ctx, api.AssumeRole{Name: "bench"})
		if err == nil {
			check, err = newReadCheck(session)
		}
		return err
	}
	ask := func() error {
		answer, err := sidecar.Check(w.ctx, &check)
		if err == nil && answer.Decision != protocol.Allow {
			err = errors.New(answer.Message)
		}
		return err
	}
	const turns = 101
	return errors.Join(w.time(newSession, turns, issue, ask), w.time("later requests of that session", turns, nil, ask))
}

// readAs returns the authorization request for a GET that a session has signed.
func newReadCheck(session api.Session) (protocol.Check, error) {
	r, err := http.NewRequest(http.MethodGet, "https://s3.example.com/"+front.Bucket(1)+"/object", nil)
	if err != nil {
		return protocol.Check{}, err
	}
	as := sigv4.Credentials{AccessKeyID: iam.AccessKeyID(session.AccessKeyID), Secret: session.SecretAccessKey, Token: session.SessionToken}
	err = sigv4.Sign(r, as, workload.Region, sigv4.S3, sigv4.UnsignedPayload, iam.At(time.Now()))
	q := bench.Question(r)
	return protocol.Check{Method: q.Method, Target: q.Target, Remote: q.Remote.String(), Headers: q.Headers}, err
}

// compileTime is the timeout for the first compilation on a machine.
const compileTime = 30 * time.Minute

// makeRun times `make run` in a copy of this clone, so that the clone's binaries and data are not changed.
func (w waits) makeRun() error {
	dir, err := os.MkdirTemp("", "doorward-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if out, err := exec.CommandContext(w.ctx, "git", "-C", "..", "checkout-index", "--all", "--prefix="+dir+"/").CombinedOutput(); err != nil {
		return fmt.Errorf("copy the clone: %w: %s", err, out)
	}
	var running *process.Process
	log := filepath.Join(dir, "log")
	stop := func() error { return errors.Join(running.Stop(), os.RemoveAll(log)) }
	defer stop()
	start := func() (err error) {
		if running, err = process.Start(w.ctx, log, []string{"MAKEFLAGS="}, "make", "-C", dir, "run"); err != nil {
			return err
		}
		return running.Within(w.ctx, compileTime, func() error {
			if text, err := os.ReadFile(log); err != nil || !bytes.Contains(text, []byte("Ctrl-C stops it.")) {
				return errors.Join(errors.New("it does not serve"), err)
			}
			return nil
		})
	}
	clean := func() error {
		return errors.Join(stop(), os.RemoveAll(filepath.Join(dir, "bin")), os.RemoveAll(filepath.Join(dir, ".doorward")))
	}
	if err := start(); err != nil { // fills the build cache
		return fmt.Errorf("make run: %w", err)
	}
	return errors.Join(w.time("`make run` in a new clone", 1, clean, start), w.time(makeRunAgain, 3, stop, start))
}
