package stage

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/internal/freeport"
)

// BuiltIn is a running `doorward dev --s3`: the identity store, the gateway and the built-in S3 server.
type BuiltIn struct {
	Endpoint             string // URL of the API
	S3                   string // URL of the gateway
	Data                 string // the data directory
	AccessKey, SecretKey string // of the root user; empty if the data directory was not new

	process *process.Process
}

// StartBuiltIn runs `doorward dev --s3` with further flags, with its data in config.Dir. The
// program doorward-s3 has to be next to config.Doorward or in PATH.
func StartBuiltIn(ctx context.Context, config Config, flags ...string) (*BuiltIn, error) {
	return StartDev(ctx, config, append([]string{"--s3"}, flags...)...)
}

// StartDev runs `doorward dev` with a gateway. The flags must have --s3 or --backend.
func StartDev(ctx context.Context, config Config, flags ...string) (*BuiltIn, error) {
	addresses, err := freeport.Addresses(3)
	if err != nil {
		return nil, err
	}
	file := filepath.Join(config.Dir, "ready.json")
	if err := os.RemoveAll(file); err != nil {
		return nil, err
	}
	b := &BuiltIn{S3: "http://" + addresses[2], Data: filepath.Join(config.Dir, "data")}
	args := []string{"dev", "--data", b.Data, "--ready-file", file,
		"--listen", addresses[0], "--http", addresses[1], "--gateway", addresses[2]}
	if b.process, err = process.Start(ctx, filepath.Join(config.Dir, "doorward.log"), nil, config.Doorward, append(args, flags...)...); err != nil {
		return nil, err
	}
	var r ready
	if err := b.process.Until(ctx, func() error { return readJSON(file, &r) }); err != nil {
		return nil, errors.Join(err, b.Close())
	}
	b.Endpoint, b.AccessKey, b.SecretKey = r.Endpoint, r.AccessKeyID, r.SecretAccessKey
	return b, nil
}

// Close stops the identity store, the gateway and the S3 server.
func (b *BuiltIn) Close() error { return b.process.Stop() }
