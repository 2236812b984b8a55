package oidc

import (
	"context"
	"errors"
	"io"
	"net"
	"testing"
	"time"
)

func TestATokenWithUsableKeysWaitsForNoOtherCallersFetch(t *testing.T) {
	i := newIssuer(t)
	for name, age := range map[string]time.Duration{"current keys": 59 * time.Minute, "old keys of a failing issuer": 23 * time.Hour} {
		t.Run(name, func(t *testing.T) {
			v, now := i.verifier(), noon.Add(age)
			if err := i.tokenAt(v, i.trusted(), "r", noon); err != nil {
				t.Fatal(err)
			}
			v.Dial = func(context.Context, string, string) (net.Conn, error) { return nil, errors.New("refused") }
			_ = i.tokenAt(v, i.trusted(), "r", now.Add(-time.Minute)) // fetches only old keys
			fetched := hangFetch(t, i, v, now)
			_, err := v.Discover(t.Context(), i.trusted(), now)
			if err := errors.Join(err, i.tokenAt(v, i.trusted(), "r", now)); err != nil {
				t.Error(err)
			}
			if v.entry(i.trusted()).mu.TryLock() {
				t.Error("the token has waited until the fetch timed out")
			}
			fetched()
		})
	}
}

// hangFetch starts a fetch, by a token with an unknown key. The issuer responds only after finish is called.
func hangFetch(t *testing.T, i *issuer, v *Verifier, now time.Time) (finish func()) {
	hung, resume := context.WithCancel(t.Context())
	accepted, done := make(chan struct{}, 2), make(chan struct{})
	v.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := i.verifier().Dial(ctx, network, address)
		accepted <- struct{}{}
		<-hung.Done()
		return conn, err
	}
	go func() {
		defer close(done)
		_ = i.tokenAt(v, i.trusted(), "unknown", now)
	}()
	<-accepted
	return func() {
		resume()
		<-done
	}
}

func TestAFetchDoesNotProlongAWithdrawnKey(t *testing.T) {
	i := newIssuer(t)
	all := i.keys
	for age, hasFailed := range map[time.Duration]bool{2 * time.Hour: false, 25 * time.Hour: true} {
		i.keys = all
		v, now := i.verifier(), noon.Add(age)
		if err := i.tokenAt(v, i.trusted(), "r", noon); err != nil {
			t.Fatal(err)
		}
		if hasFailed {
			v.recordFetch(v.entry(i.trusted()), io.EOF, noon)
		}
		i.keys = all[1:]
		finish := hangFetch(t, i, v, now)
		time.AfterFunc(100*time.Millisecond, finish)
		if err := i.tokenAt(v, i.trusted(), "r", now); !errors.Is(err, ErrRefused) {
			t.Errorf("with keys of the age %v: %v", age, err)
		}
		finish()
	}
}
