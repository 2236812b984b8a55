package api

import (
	"errors"
	"testing"
	"time"
)

func TestAFailedChangeDoesNotStopTheReviewOfOtherUsers(t *testing.T) {
	t.Parallel()
	s := newPeopleWorld(t)
	keys := []credentials{s.program(s.signInAs(example, "1", "ann", "staff")), s.program(s.signInAs(example, "2", "bob", "staff"))}
	s.pass(31 * 24 * time.Hour)

	failure := errors.New("the first change fails")
	next := failure
	s.store.gate = func() { s.store.busy, next = next, nil }
	if err := s.server.ReviewSignIns(t.Context()); !errors.Is(err, failure) {
		t.Errorf("the review returns %v, want %v", err, failure)
	}
	disabled := 0
	for _, key := range keys {
		if s.call(key, "ListUsers").status == 403 {
			disabled++
		}
	}
	if disabled != 1 {
		t.Errorf("%d of 2 users are disabled, want 1", disabled)
	}
}
