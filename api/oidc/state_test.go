package oidc

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
)

func TestStateDoesNotWaitForAFetch(t *testing.T) {
	issuer := Issuer{URL: "idp.example.com"}
	v := new(Verifier)
	v.Dial = func(context.Context, string, string) (net.Conn, error) {
		v.State(issuer) // if this waits, the fetch ends with a timeout instead
		return nil, errors.New("no route")
	}
	if err := v.Try(t.Context(), issuer, noon); err == nil || !strings.Contains(v.State(issuer).Error, "no route") {
		t.Errorf("the state is %+v after %v", v.State(issuer), err)
	}
}

func TestACallerWhoDisconnectsDoesNotDecideTheState(t *testing.T) {
	issuer := Issuer{URL: "idp.example.com"}
	v := &Verifier{Dial: func(context.Context, string, string) (net.Conn, error) { return nil, errors.New("no route") }}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	v.RecordSignIn(issuer, "console", fmt.Errorf("%w: %w", ErrUnreachable, ctx.Err()), noon)
	if got := v.State(issuer).Error; got != "" {
		t.Errorf("a canceled sign-in is recorded: %s", got)
	}
	if err := v.Try(ctx, issuer, noon); errors.Is(err, context.Canceled) {
		t.Errorf("the caller canceled the fetch: %v", err)
	}
}

func TestASignInWithOutdatedKeysDoesNotHideAFailedFetch(t *testing.T) {
	issuer := Issuer{URL: "idp.example.com"}
	v := new(Verifier)
	later := noon.Add(2 * keysLive)
	v.recordFetch(v.entry(issuer), nil, noon)
	v.recordFetch(v.entry(issuer), errors.New("no keys"), later)
	v.RecordSignIn(issuer, "console", nil, later)
	if got := v.State(issuer).Error; got != "no keys" {
		t.Errorf("the error is %q", got)
	}
}
