package sidecar

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
)

// lingeringSource keeps its feed open during a shutdown until beforeClose returns, as a connection does while it sends its last reports.
type lingeringSource struct {
	Source
	beforeClose func()
}

func (s lingeringSource) Follow(ctx context.Context, from wire.Position, sink func(wire.Frame) error) error {
	open, closeFeed := context.WithCancel(context.WithoutCancel(ctx))
	context.AfterFunc(ctx, func() {
		defer closeFeed()
		s.beforeClose()
	})
	return s.Source.Follow(open, from, sink)
}

func TestAChangeThatIsAcknowledgedDuringShutdownIsSaved(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		k := newKept(t)
		k.key(k.user("bob", document(readAll)).Ref(), "AKIABOB")
		var a *Authorizer
		source := lingeringSource{Source: k.store, beforeClose: func() {
			synctest.Wait() // whatever does not wait for the feed has stopped
			k.store.Write(iam.Change{Delete: &iam.Deletion{Table: iam.TableAccessKeys, Name: "AKIABOB"}})
			synctest.Wait()
			if err := a.Settle(); err != nil {
				t.Error(err)
			}
		}}
		a, stop := k.startWithSource(source)
		k.caughtUp(a)
		k.want(k.ask(a, cred("AKIAALICE"), "GET", "/bucket/x"), "")
		k.want(k.ask(a, cred("AKIABOB"), "GET", "/bucket/x"), "")
		stop()
		if a.Settle() == nil {
			t.Error("a call that has outlasted the shutdown confirms a change")
		}

		k.store.Stop()
		a, _ = k.start()
		if got, want := a.Status().Index, k.store.View().Index(); got != want {
			t.Fatalf("restarted at index %d, want %d", got, want)
		}
		k.want(k.ask(a, cred("AKIAALICE"), "GET", "/bucket/x"), "")
		k.want(k.ask(a, cred("AKIABOB"), "GET", "/bucket/x"), iam.ServiceUnavailable)
	})
}
