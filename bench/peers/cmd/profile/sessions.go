package main

import (
	"context"
	"errors"

	"github.com/doorward/doorward/bench"
)

// loadSessions calls AssumeRole at a new store, without and with a session policy.
func loadSessions(ctx context.Context, writes bench.Write) (err error) {
	store, closeStore, err := writes.Store(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, closeStore()) }()
	leader, err := writes.Leader(ctx, store)
	if err != nil {
		return err
	}
	defer leader.Close()
	for _, door := range []*bench.Door{&leader.Roles, &leader.Narrowed} {
		if _, err := leader.Drive(ctx, writes, door, writes.Writers[0]); err != nil {
			return err
		}
	}
	return nil
}
