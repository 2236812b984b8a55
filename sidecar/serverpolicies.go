package sidecar

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/durable"
	"github.com/doorward/doorward/sidecar/protocol"
)

// keeper records whether an S3 server has ever sent a bucket's owner or policy. Such a server stores
// owners and policies itself, so bucket data that it omits is unknown. The flag is persisted because
// the first request after a restart may not reveal it: servers send nothing for a bucket without
// a policy, and servers with an older client library send nothing for the source of a copy.
type keeper struct {
	known  atomic.Bool
	path   string // the empty marker file that persists known; if "", known is not persisted
	failed func(error)
}

// newKeeper returns the keeper of an S3 server, initialized from its marker file.
func (c *Config) newKeeper(server string) *keeper {
	k := &keeper{failed: c.Events.KeepFailed}
	if c.State != "" {
		k.path = filepath.Join(c.State, "keeps-bucket-policies-"+server)
		_, err := os.Stat(k.path)
		k.known.Store(!errors.Is(err, fs.ErrNotExist)) // fail closed: any other error counts as an existing marker
	}
	return k
}

// observeRequest sets known if a request includes a bucket's owner or policy.
func (k *keeper) observeRequest(owner iam.AccountID, document string, stated []protocol.Bucket) {
	if (owner != "" || document != "" || len(stated) > 0) && !k.known.Load() {
		k.markKnown()
	}
}

func (k *keeper) markKnown() {
	if k.known.Swap(true) || k.path == "" {
		return
	}
	new(durable.Background).Run(func() {
		if err := os.WriteFile(k.path, nil, 0o600); err != nil && k.failed != nil {
			k.failed(err)
		}
	})
}

// keeperOf returns the client's keeper, or the authorizer's default if client is nil.
func (a *Authorizer) keeperOf(client *keeper) *keeper {
	if client != nil {
		return client
	}
	return a.keeper
}
