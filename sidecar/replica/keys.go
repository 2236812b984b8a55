package replica

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
)

// keys holds signing keys: those that the feed brings before they are needed, and
// those that were asked for. There are no other secrets in a sidecar. A caller
// keeps the ones it has used ready for verification; this is the store behind.
type keys struct {
	source Source
	config *Config
	keeper *keeper

	mu   sync.Mutex
	held keyTable
	// asking has the running fetches. The result of one that was removed is used once, but not kept.
	asking map[keyName]*fetch
}

type keyName struct {
	id    iam.AccessKeyID
	scope wire.Scope
}

// fetch is one question for a signing key, shared by all who want it.
type fetch struct {
	done chan struct{}
	key  wire.SigningKey
	err  error
}

func newKeys(source Source, config *Config, view func() *View) *keys {
	k := &keys{source: source, config: config, held: keyTable{config: config, view: view}, asking: make(map[keyName]*fetch)}
	k.held.clear()
	return k
}

// get returns the key of id for scope, asking the source if it is not held. The
// strings of id and scope are not kept.
func (k *keys) get(ctx context.Context, id iam.AccessKeyID, scope wire.Scope) (wire.SigningKey, error) {
	id = iam.AccessKeyID(strings.Clone(string(id)))
	k.mu.Lock()
	if key, ok := k.held.find(id, scope); ok {
		k.held.markUsed(id)
		k.mu.Unlock()
		return key, nil
	}
	if ctx == Impatient {
		k.mu.Unlock()
		return wire.SigningKey{}, ErrImpatient
	}
	name := keyName{
		id,
		wire.Scope{Date: strings.Clone(scope.Date), Region: strings.Clone(scope.Region), Service: strings.Clone(scope.Service)},
	}
	f, ok := k.asking[name]
	if !ok {
		f = &fetch{done: make(chan struct{})}
		k.asking[name] = f
		// Ends with the source's answer or after Patience.
		go k.fetch(context.WithoutCancel(ctx), name, f)
	}
	k.mu.Unlock()
	select {
	case <-f.done:
		return f.key, f.err
	case <-ctx.Done():
		return wire.SigningKey{}, fmt.Errorf("%w: signing key: %w", ErrUnconfirmed, ctx.Err())
	}
}

func (k *keys) fetch(ctx context.Context, name keyName, f *fetch) {
	ctx, cancel := context.WithTimeout(ctx, k.config.Patience)
	defer cancel()
	asked := k.config.Now()
	f.key, f.err = k.source.SigningKey(ctx, name.id, name.scope)
	if k.config.Events.KeyFetched != nil {
		k.config.Events.KeyFetched(k.config.Now().Sub(asked), f.err)
	}
	if f.err == nil && (f.key.AccessKey != name.id || f.key.Scope != name.scope) {
		f.err = errors.New("source returned a signing key other than the requested one")
	}
	switch {
	case errors.Is(f.err, throttled):
		f.err = fmt.Errorf("%w: signing key: %w", ErrOverloaded, f.err)
	case f.err != nil && !definite(f.err):
		f.err = fmt.Errorf("%w: signing key: %w", ErrUnconfirmed, f.err)
	}
	k.mu.Lock()
	if k.asking[name] == f {
		delete(k.asking, name)
		if f.err == nil {
			k.held.add(f.key)
			k.held.markUsed(name.id)
			k.keeper.key(f.key)
		}
	}
	k.mu.Unlock()
	close(f.done)
}

// definite reports whether an error is the store's word on the key, and not a
// failure to ask.
func definite(err error) bool {
	return errors.Is(err, noSuchKey) || errors.Is(err, noSuchScope)
}

// push takes keys that the feed brings.
func (k *keys) push(keys []wire.SigningKey) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.held.add(keys...)
}

// save passes all keys to write, in batches. It does not hold the lock during a write, so it can omit a key that is added meanwhile.
func (k *keys) save(write func(wire.Frame) error) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	var batch []wire.SigningKey
	flush := func() error {
		k.mu.Unlock()
		defer k.mu.Lock()
		err := write(wire.SigningKeys{Keys: batch})
		batch = batch[:0]
		return err
	}
	for _, part := range []map[iam.AccessKeyID]credentialKeys{k.held.current, k.held.other} {
		for id, c := range part {
			for _, held := range c.keys {
				batch = append(batch, held.expand(id))
			}
			if len(batch) < keptChunk {
				continue
			}
			if err := flush(); err != nil {
				return err
			}
		}
	}
	return flush()
}

// forget drops the keys of an access key whose secret may have changed. Whoever
// asks from now on does not share an answer that was under way before.
func (k *keys) forget(id iam.AccessKeyID) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for name := range k.asking {
		if name.id == id {
			delete(k.asking, name)
		}
	}
	k.held.delete(id)
}

// clear drops all keys.
func (k *keys) clear() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.held.clear()
	clear(k.asking)
}

func (k *keys) expire() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.held.expire()
}
