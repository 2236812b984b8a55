package settle

import (
	"fmt"

	"github.com/doorward/doorward/fsm"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// independent collects commands that do not depend on each other. The store rejects the change of a record that exceeds a limit
// which was lowered later. Such a command must not fail the batch of the others, so it comes last, and alone.
type independent struct {
	trial    *fsm.Rehearsal
	accepted []iam.Command
	rejected iam.Command // the first
}

func newIndependent(v *state.View, now iam.Time) *independent {
	return &independent{trial: fsm.Rehearse(v, now)}
}

func (c *independent) add(cmd iam.Command) {
	switch {
	case c.isFull():
	case c.trial.Do(cmd) == nil:
		c.accepted = append(c.accepted, cmd)
	case c.rejected == nil:
		c.rejected = cmd
	}
}

func (c *independent) isFull() bool { return len(c.accepted) == maxUserChanges }

// next returns the command of a [Step].
func (c *independent) next() iam.Command {
	if len(c.accepted) == 0 {
		return c.rejected
	}
	return iam.Batch{Commands: c.accepted}
}

// Rejection returns the error with which a state rejects the step's next command, or nil. Repeating such a step does not help.
func (step Step) Rejection(v *state.View, now iam.Time) error {
	cmd := step(v, now)
	if cmd == nil {
		return nil
	}
	if err := fsm.Rehearse(v, now).Do(cmd); err != nil {
		return iam.Errorf(err.Code, "%s cannot be changed: %s", describeRecord(v, cmd), err.Message)
	}
	return nil
}

// FindRejections returns the errors of the steps of [All] that cannot finish. The store never rejects the revocation of a session.
func FindRejections(v *state.View, now iam.Time, trust Trust) (all []error) {
	for _, step := range allRecords(v, now, trust) {
		if err := step.Rejection(v, now); err != nil {
			all = append(all, err)
		}
	}
	return all
}

func describeRecord(v *state.View, cmd iam.Command) string {
	switch cmd := cmd.(type) {
	case iam.Guarded:
		return describeRecord(v, cmd.Command)
	case iam.KeepPerson:
		return fmt.Sprintf("User %s in account %s", cmd.User.Name, cmd.User.Account)
	case iam.PutBucket:
		return "Bucket " + cmd.Bucket.Name
	case iam.UpdateServiceAccount:
		if s, ok := v.ServiceAccount(iam.AccessKeyID(cmd.ServiceAccount.Name)); ok {
			return fmt.Sprintf("A service account of user %s in account %s", s.Parent, s.Account)
		}
	}
	return "A record"
}
