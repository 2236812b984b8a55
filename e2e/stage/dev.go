package stage

import (
	"context"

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

// StartBuiltIn runs `doorward dev --s3` with further flags, with its data in config.Dir. With --s3-shared, the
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
	ports := []string{"--listen", addresses[0], "--http", addresses[1], "--gateway", addresses[2]}
	dev, err := process.StartDev(ctx, config.Doorward, config.Dir, append(ports, flags...)...)
	if err != nil {
		return nil, err
	}
	return &BuiltIn{Endpoint: dev.Endpoint, S3: "http://" + addresses[2], Data: dev.Data, AccessKey: dev.AccessKeyID, SecretKey: dev.SecretAccessKey, process: dev.Process}, nil
}

// Close stops the identity store, the gateway and the S3 server.
func (b *BuiltIn) Close() error { return b.process.Stop() }
