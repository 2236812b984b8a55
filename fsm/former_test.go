package fsm

import (
	"bytes"
	"errors"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// TestANodeThatBeginsFromASnapshotKnowsFormerAccounts, and gives their numbers to nobody either.
func TestANodeThatBeginsFromASnapshotKnowsFormerAccounts(t *testing.T) {
	const number iam.AccountID = "111111111111"
	s := newSession(t)
	create := iam.CreateAccount{Account: iam.Account{ID: number, Name: "physics"}, RootKey: iam.AccessKey{ID: "AKIAPHYSICS", Secret: iam.Sealed("sealed")}}
	s.run(create)
	s.run(iam.DeleteAccount{Account: number})
	restored := New()
	if err := restored.Restore(bytes.NewReader(snapshotBytes(t, s.machine)), state.InTurn); err != nil {
		t.Fatal(err)
	}
	s.machine = restored
	if err := s.run(create).Results[0].Err; !errors.Is(err, &iam.Error{Code: iam.EntityAlreadyExists}) {
		t.Errorf("the number is given out again: %v", err)
	}
}
