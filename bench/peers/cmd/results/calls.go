package main

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/peers/files"
	"github.com/doorward/doorward/bench/report"
	"github.com/doorward/doorward/bench/stores"
	"github.com/doorward/doorward/internal/freeport"
)

// identityService is one node of Doorward or MinIO.
type identityService struct {
	name, url       string
	cpu             func() (time.Duration, error)
	addUser, attach func(user string) error
}

// withNode runs use with a store of one node.
func (p *page) withNode(use func(*stores.Store, *client.Client) error) (err error) {
	store, done, err := bench.Write{Program: p.doorward, Nodes: 1}.Store(p.ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, done()) }()
	admin, err := store.Client(0)
	if err != nil {
		return err
	}
	return use(store, admin)
}

// callSection compares the CPU time of identity calls with MinIO's.
func callSection(p *page) (err error) {
	dir, err := os.MkdirTemp("", "doorward-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	address, err := freeport.Address()
	if err != nil {
		return err
	}
	minio, err := files.StartMinIO(p.ctx, p.findMinIO(), filepath.Join(dir, "minio"), address)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, minio.Kill()) }()
	peer := identityService{
		name: minioServer, url: "http://" + address, cpu: minio.ReadCPUTime,
		addUser: func(user string) error { return minio.AddMinIOUser(p.ctx, user) },
		attach:  func(user string) error { return minio.AttachMinIOPolicy(p.ctx, user) },
	}
	return p.withNode(func(store *stores.Store, admin *client.Client) error {
		api, err := bench.NewAPI(store.Nodes[0].API, rootKey(store), 1)
		if err != nil {
			return err
		}
		defer api.Close()
		return p.compareCalls(identityService{
			name: "Doorward", url: store.Nodes[0].API, cpu: func() (time.Duration, error) { return store.ReadCPUTime(0) },
			addUser: func(user string) error {
				_, err := admin.JSON(p.ctx, http.MethodPost, "/v1/users", v1.NewUser{Name: user, SecretKey: files.UserSecret}, new(v1.WholeUser))
				return err
			},
			attach: func(user string) error {
				return api.Call(p.ctx, "iam", "AttachUserPolicy", nil, "UserName", user, "PolicyArn", "arn:aws:iam::000000000000:policy/readwrite")
			},
		}, peer)
	})
}

func (p *page) compareCalls(all ...identityService) error {
	const usersPerRound = 20
	table := p.figures.Add("calls")
	for _, row := range []struct {
		name  string
		count int
		open  func(identityService) (call func(user string) error, err error)
	}{
		{"creating a user with a secret key", usersPerRound, func(s identityService) (func(string) error, error) { return s.addUser, nil }},
		{"attaching a policy", usersPerRound, func(s identityService) (func(string) error, error) { return s.attach, nil }},
		{"AssumeRole", 200, func(s identityService) (func(string) error, error) {
			api, err := bench.NewAPI(s.url, sigv4.Credentials{AccessKeyID: "user0", Secret: files.UserSecret}, 1)
			door := bench.Roles(p.ctx, s.name, api)
			return func(string) error { return door.Ask(0, 0) }, err
		}},
	} {
		var contestants []contestant
		for _, s := range all {
			call, err := row.open(s)
			if err != nil {
				return err
			}
			next := 0
			contestants = append(contestants, contestant{s.name, func() (float64, error) {
				defer func() { next += row.count }()
				return timePerCall(s.cpu, row.count, func(n int) error { return call(fmt.Sprint("user", next+n)) })
			}})
		}
		figures, err := p.alternate(7, report.Nanoseconds, contestants...)
		if err != nil {
			return fmt.Errorf("%s: %w", row.name, err)
		}
		table.Row(row.name, figures...)
	}
	return nil
}
