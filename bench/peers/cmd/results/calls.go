package main

import (
	"fmt"
	"net/http"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/peers/files"
)

// identityService is one node of Doorward or MinIO.
type identityService struct {
	name, url       string
	cpu             func() (time.Duration, error)
	addUser, attach func(user string) error
}

// callSection compares the CPU time of identity calls with MinIO's.
func callSection(p *page) error {
	program, err := p.findProgram("minio")
	if err != nil {
		return err
	}
	return withStacks(func(stacks *files.Stacks) error {
		ours, err := p.startIdentityNode(stacks)
		if err != nil {
			return err
		}
		minio, err := stacks.StartPlainMinIO(p.ctx, program)
		if err != nil {
			return err
		}
		return p.compareCalls(ours, identityService{
			name: minioServer, url: minio.Endpoint(), cpu: minio.ReadCPUTime,
			addUser: func(user string) error { return minio.AddMinIOUser(p.ctx, user) },
			attach:  func(user string) error { return minio.AttachMinIOPolicy(p.ctx, user) },
		})
	})
}

func (p *page) startIdentityNode(stacks *files.Stacks) (s identityService, err error) {
	store, err := stacks.StartNode(p.ctx, p.doorward)
	if err != nil {
		return s, err
	}
	admin, err := store.Client(0)
	if err != nil {
		return s, err
	}
	api, err := bench.NewAPI(store.Nodes[0].API, rootKey(store), 1) // its connection ends with the store
	return identityService{
		name: "Doorward", url: store.Nodes[0].API, cpu: func() (time.Duration, error) { return store.ReadCPUTime(0) },
		addUser: func(user string) error {
			_, err := admin.JSON(p.ctx, http.MethodPost, "/v1/users", v1.NewUser{Name: user, SecretKey: files.UserSecret}, new(v1.WholeUser))
			return err
		},
		attach: func(user string) error {
			return api.Call(p.ctx, "iam", "AttachUserPolicy", nil, "UserName", user, "PolicyArn", "arn:aws:iam::000000000000:policy/readwrite")
		},
	}, err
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
		var products []product
		for _, s := range all {
			call, err := row.open(s)
			if err != nil {
				return err
			}
			next := 0
			products = append(products, product{s.name, func() (sample, error) {
				defer func() { next += row.count }()
				return measureCalls(s.cpu, row.count, func(n int) error { return call(fmt.Sprint("user", next+n)) })
			}})
		}
		measured, err := p.runRounds(7, products...)
		if err != nil {
			return fmt.Errorf("%s: %w", row.name, err)
		}
		table.Row(row.name, cpuMetric.compare(measured...)...)
	}
	return nil
}
