package cli

import (
	"context"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

const suspendUsage = "do not prompt before service accounts are suspended"

// maxPrompted is the maximum number of service accounts that a prompt lists.
const maxPrompted = 20

// confirmSuspensions prompts on a terminal if a change suspends service accounts. Elsewhere, the change's own warning names them.
func (a *app) confirmSuspensions(ctx context.Context, c *client.Client, change v1.SuspendingChange, yes bool) error {
	if yes || !a.isTerminal() {
		return nil
	}
	preview, _, err := client.Do(ctx, c, v1.PreviewSuspensions, change)
	if err != nil || preview.Count == 0 {
		return nil // the change needs other permissions, and reports its own errors
	}
	a.say("This change suspends service accounts of SSO users:")
	listed := preview.ServiceAccounts[:min(len(preview.ServiceAccounts), maxPrompted)]
	for _, s := range listed {
		a.say("  %s of %s", s.ID, s.User)
	}
	if more := preview.Count - len(listed); more > 0 {
		a.say("  and %d more", more)
	}
	return a.promptYesNo(ctx, "Suspend them? [y/N] ", "nothing was changed")
}

// describeSuspension returns the time, the reason and the remedy, or "" for nil.
func describeSuspension(s *v1.Suspension) string {
	if s == nil {
		return ""
	}
	return s.String() + ". " + s.Remedy
}

// withSuspension replaces the status of an active key whose user is suspended.
func withSuspension(status string, s *v1.Suspension) string {
	switch {
	case s == nil || status != iam.Active.String():
		return status
	case s.Since == "":
		return "Suspended (" + s.Cause + ")"
	}
	return "Suspended (" + s.Cause + ", " + s.Since + ")"
}
