package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/printable"
)

// quarantineFlags holds the flags of the command quarantine.
type quarantineFlags struct {
	since, gateway     string
	dryRun, otherUsers bool
	signIns            bool
}

// quarantineReport is the JSON output of the command.
type quarantineReport struct {
	v1.Quarantine
	keyTrail
	Undo []string `json:"undo"` // the request IDs for doorward undo
}

func newAccessKeyQuarantine(a *app) *cobra.Command {
	var f quarantineFlags
	cmd := &cobra.Command{
		Use:   "quarantine ACCESS-KEY-ID",
		Short: "Disable a leaked key and everything that it issued",
		Long: `Disable an access key or revoke a session, together with the access keys, service accounts,
links, sessions and tokens that it issued, directly or indirectly. Then list these credentials,
their changes and their object accesses. The operator needs no --account for a tenant's key.

After a stolen password, name the LDAP or SSO user instead. The name stands for all sign-ins
of that user. Reset the password first, because a quarantine does not prevent new sign-ins.

The leaked key, its user's credentials and unused join tokens end at once. The credentials of
other users and a SCIM token need a confirmation, or --other-users. Nodes, gateways and
sidecars that have joined are only listed. The exit code is 1 if a credential still works.

A key stays quarantined until it gets a new secret, the quarantine is undone, or the key is
enabled with --lift-quarantine.`,
		Example: `  doorward access-key quarantine AKIAEXAMPLE000000001
  doorward access-key quarantine AKIAEXAMPLE000000001 --since 3d --dry-run
  doorward access-key quarantine alice --other-users
  doorward access-key quarantine ann --sign-ins --since 3d`,
		RunE: a.call(func(ctx context.Context, c *client.Client, args []string) error {
			return a.quarantine(ctx, c, args[0], &f)
		}),
	}
	flags := cmd.Flags()
	flags.StringVar(&f.since, "since", "", "only what the key issued since a `TIME`, a day, or a duration ago such as 3d (default: any time)")
	flags.BoolVar(&f.dryRun, "dry-run", false, "list what would be disabled, and change nothing")
	flags.BoolVar(&f.otherUsers, "other-users", false, "also end the credentials of other users and a SCIM token, without a prompt")
	flags.BoolVar(&f.signIns, "sign-ins", false, "select the sign-ins of the LDAP or SSO user with this name, even if a key has the same ID")
	flags.StringVar(&f.gateway, "gateway", "", "`URL` of a gateway, for the access log (default the s3_url of the store)")
	return cmd
}

func (a *app) quarantine(ctx context.Context, c *client.Client, key string, f *quarantineFlags) error {
	since, err := parsePastTime(f.since, time.Now(), 0)
	if err != nil {
		return err
	}
	in, report := v1.KeyToQuarantine{Since: v1.TimeOf(since), OtherUsers: f.otherUsers, DryRun: f.dryRun, SignIns: f.signIns, Review: true}, &quarantineReport{Undo: []string{}}
	if err := a.quarantineOnce(ctx, c, key, in, report); err != nil {
		return a.explainRejection(ctx, c, key, err)
	}
	if report.Account != "" {
		a.say("%s belongs to account %s.", key, report.Account)
		a.chosen = append(a.chosen, "--account "+string(report.Account))
		if c, err = c.InAccount(report.Account); err != nil {
			return err
		}
	}
	if report.Unconfirmed > 0 && !f.dryRun && a.isTerminal() && a.confirmOtherUsers(ctx, key, report) {
		in.OtherUsers = true
		if err := a.quarantineOnce(ctx, c, key, in, report); err != nil {
			return withHint(err, "%s and the credentials of its user are disabled. Repeat the command for the other users.", key)
		}
	}
	report.keyTrail = readKeyTrail(ctx, c, f.gateway, report.Review)
	report.Review = nil // the trail has it
	if err := a.printQuarantine(report, f.dryRun); err != nil {
		return err
	}
	return a.concludeQuarantine(key, report, f.dryRun)
}

// quarantineOnce adds the result of one call to the report.
func (a *app) quarantineOnce(ctx context.Context, c *client.Client, key string, in v1.KeyToQuarantine, report *quarantineReport) error {
	result, meta, err := client.Do(ctx, c, v1.QuarantineKey, in, v1.AccessKeyID.Is(key))
	if err != nil {
		return err
	}
	a.warnBehind(meta.Fence)
	if !in.DryRun && slices.ContainsFunc(result.Credentials, isUndoable) {
		report.Undo = append(report.Undo, meta.RequestID)
	}
	earlier := slices.DeleteFunc(report.Credentials, func(x v1.DerivedCredential) bool { return x.Outcome != v1.OutcomeEnded })
	result.Credentials, result.Ended = append(result.Credentials, earlier...), result.Ended+report.Ended
	result.Account = cmp.Or(result.Account, report.Account)
	report.Quarantine = result
	return nil
}

func isUndoable(x v1.DerivedCredential) bool {
	return x.Outcome == v1.OutcomeEnded && x.Kind != v1.KindSession && x.Kind != v1.KindJoinToken && !isRootKey(&x)
}

func isRootKey(x *v1.DerivedCredential) bool { return x.Kind == v1.KindAccessKey && x.User == "" }

// explainRejection adds the commands that are the way out of a rejected quarantine.
func (a *app) explainRejection(ctx context.Context, c *client.Client, key string, err error) error {
	e, ok := errors.AsType[*client.Error](err)
	switch {
	case !ok:
	case e.Reason == iam.ReasonOwnerOnly:
		e.Message = a.withTargetFlags(e.Message)
		return withHint(err, "") // the message has the remedies
	case e.Reason == iam.ReasonLastAdministrator:
		return withHint(fmt.Errorf("%w\nThe key still works. To replace it safely, create a new key and sign the quarantine with that:\n  %s",
			err, strings.Join(a.listReplacementSteps(ctx, c, key), "\n  ")), "")
	}
	return err
}

// listReplacementSteps returns the commands by which callers replace their own last key.
func (a *app) listReplacementSteps(ctx context.Context, c *client.Client, key string) []string {
	create, quarantine := []string{"doorward access-key create"}, "doorward access-key quarantine "+printable.ShellWord(key)
	if user, _ := userOrSelf(ctx, c, nil); user != "" { // without a name, the command acts on the caller too
		create = append(create, printable.ShellWord(user))
	}
	if a.endpointFrom != "" && a.endpointFrom != "DOORWARD_ENDPOINT" { // not the context or profile, which sign with the leaked key
		quarantine += " --endpoint " + printable.ShellWord(a.endpoint)
	}
	if a.caBundle != "" {
		quarantine += " --ca-bundle " + printable.ShellWord(a.caBundle)
	}
	return []string{
		"(umask 077; " + strings.Join(append(create, a.chosen...), " ") + " --output json >new-key.json)",
		`eval "$(doorward env new-key.json)"`,
		quarantine,
	}
}

// nameOfCredential returns the ID of a key, session or join token, or the name of a member.
func nameOfCredential(x *v1.DerivedCredential) string { return orDash(cmp.Or(string(x.ID), x.Name)) }

func (a *app) confirmOtherUsers(ctx context.Context, key string, report *quarantineReport) bool {
	a.say("%s is quarantined. It also issued %d credentials that others depend on:", key, report.Unconfirmed)
	for _, x := range report.Credentials {
		if x.Outcome == v1.OutcomeUnconfirmed {
			a.say("  %s, issued at %s", describeCredential(&x), x.Issued)
		}
		if x.Outcome == v1.OutcomeUnconfirmed && x.Reason != "" {
			a.say("    %s", x.Reason)
		}
	}
	return a.promptYesNo(ctx, "End them too? [y/N] ", "not confirmed") == nil
}

func (a *app) printQuarantine(report *quarantineReport, isDryRun bool) error {
	credentials := &table{header: []string{"ACCESS KEY ID", "KIND", "ACCOUNT", "USER", "ISSUED", "OUTCOME", "REASON"}}
	for _, x := range report.Credentials {
		outcome := x.Outcome
		if isDryRun && outcome == v1.OutcomeEnded {
			outcome = "would end"
		}
		credentials.add(nameOfCredential(&x), x.Kind, string(x.Account), orDash(x.User), x.Issued, outcome, orDash(x.Reason))
	}
	if err := a.list(report, credentials); err != nil || a.output != outputTable {
		return err
	}
	return a.printKeyTrail(&report.keyTrail)
}

// concludeQuarantine prints the next steps, and fails if a credential still works.
func (a *app) concludeQuarantine(key string, report *quarantineReport, isDryRun bool) error {
	a.reportTrailCoverage(&report.keyTrail)
	if more := report.Ended + report.Unconfirmed + report.Left - len(report.Credentials); more > 0 {
		a.say("%d more credentials are not listed.", more)
	}
	if report.Untraced > 0 {
		a.say("%d keys of other users were created before cluster version 13, so their issuer is unknown. Compare `doorward access-key list --all` with the audit log.", report.Untraced)
	}
	for _, note := range report.Notes {
		a.say("%s", note)
	}
	a.reportRemedies(report, isDryRun)
	if isDryRun {
		a.say("Nothing was changed.")
		return nil
	}
	if len(report.Undo) > 0 {
		a.say("To restore the keys, service accounts and links after a false alarm: doorward undo %s", strings.Join(report.Undo, " "))
	}
	switch {
	case report.Unconfirmed > 0:
		return withHint(fmt.Errorf("%s is quarantined, but %d credentials that it issued still work", key, report.Unconfirmed+report.Left),
			"Add --other-users to end those that are unconfirmed, and --since to spare the older ones.")
	case report.Left > 0:
		return withHint(fmt.Errorf("%s is quarantined, but %d credentials that it issued still work", key, report.Left), "See the reasons above.")
	}
	if report.SignIns {
		a.say("The sign-ins of %s are quarantined, and %d credentials have ended.", key, report.Ended)
		return nil
	}
	a.say("%s is quarantined, and %d credentials have ended.", key, report.Ended)
	return nil
}

// reportRemedies prints the commands that end what the quarantine leaves, and that replace what others depend on.
func (a *app) reportRemedies(report *quarantineReport, isDryRun bool) {
	printed := map[string]bool{"": true}
	for _, x := range report.Credentials {
		switch isEnded := x.Outcome == v1.OutcomeEnded && !isDryRun; {
		case !printed[x.Remedy]:
			printed[x.Remedy] = true
			a.say("To end %s: %s", describeCredential(&x), x.Remedy)
		case isEnded && x.Kind == v1.KindSCIMToken:
			a.say("Offboarding has stopped. Give the identity provider a new token: doorward scim token")
		case isEnded && isRootKey(&x) && (report.Account != "" || a.account != ""):
			a.say("To give the root user a new key: doorward account replace-root-key %s", x.Account)
		}
	}
}

func describeCredential(x *v1.DerivedCredential) string {
	name := strings.TrimSpace(x.Kind + " " + cmp.Or(string(x.ID), x.Name))
	return name + " of " + cmp.Or(x.User, "account "+string(x.Account))
}
