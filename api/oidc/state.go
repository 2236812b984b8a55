package oidc

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"
)

// State is the cached status of an issuer.
type State struct {
	Fetched time.Time // when its keys were last fetched; zero: never
	Error   string    // why the last attempt to reach it failed; empty: it succeeded

	SignInErrors map[string]string // why the last sign-in failed although the issuer responded, by client ID
}

// State returns the status of an issuer. It does not wait for a fetch.
func (v *Verifier) State(issuer Issuer) State {
	v.mu.Lock()
	defer v.mu.Unlock()
	kept := v.kept[trustOf(issuer)]
	if kept == nil {
		return State{}
	}
	state := kept.state
	state.SignInErrors = maps.Clone(state.SignInErrors)
	return state
}

func (v *Verifier) recordFetch(kept *issuerKeys, err error, now time.Time) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if err != nil {
		kept.state.Error = err.Error()
		return
	}
	kept.state.Fetched = now
	kept.state.Error = ""
}

// providerFaults are the errors of a token endpoint that a caller cannot cause with an invalid code or verifier.
var providerFaults = []string{"invalid_client", "unauthorized_client", "server_error", "temporarily_unavailable", noIDToken}

// RecordSignIn updates the [State] of an issuer with the result of a sign-in. It ignores failures that an anonymous caller can cause.
func (v *Verifier) RecordSignIn(issuer Issuer, client string, err error, now time.Time) {
	rejected, isRejected := errors.AsType[*RejectedCodeError](err)
	if errors.Is(err, context.Canceled) || isRejected && !slices.Contains(providerFaults, rejected.Code) {
		return
	}
	state := &v.entry(issuer).state
	v.mu.Lock()
	defer v.mu.Unlock()
	switch {
	case errors.Is(err, ErrUnreachable):
		state.Error = cmp.Or(state.Error, err.Error())
	case err != nil:
		state.SignInErrors[client] = err.Error()
	default:
		delete(state.SignInErrors, client)
		if now.Sub(state.Fetched) <= keysLive { // otherwise the keys still cannot be fetched
			state.Error = ""
		}
	}
}
