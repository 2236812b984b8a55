package cli

import (
	"context"
	"errors"
	"slices"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/printable"
)

// maxNamedCredentials is the maximum number of credentials that a message names.
const maxNamedCredentials = 10

// retireKey runs retire, which disables or deletes a key or replaces its secret. It then names the credentials that the key has
// issued, because they keep working. It looks for them first, as the key may be the one that signs.
func (a *app) retireKey(ctx context.Context, c *client.Client, key string, retire func() error) error {
	issued, isKnown := listIssued(ctx, c, key)
	if err := retire(); err != nil {
		return err
	}
	a.reportIssued(key, issued, isKnown)
	return nil
}

// listIssued returns the usable credentials that a key has issued, without its sessions, if the caller can find them.
func listIssued(ctx context.Context, c *client.Client, key string) (issued []v1.DerivedCredential, isKnown bool) {
	reach, _, err := client.Do(ctx, c, v1.QuarantineKey, v1.KeyToQuarantine{DryRun: true, ListOnly: true}, v1.AccessKeyID.Is(key))
	issued = slices.DeleteFunc(reach.Credentials, func(x v1.DerivedCredential) bool { return string(x.ID) == key || x.Kind == v1.KindSession })
	return issued, err == nil || errors.Is(err, &client.Error{Code: iam.NoSuchEntity})
}

func (a *app) reportIssued(key string, issued []v1.DerivedCredential, isKnown bool) {
	switch {
	case !isKnown:
		a.say("Any service accounts, links and access keys that %s issued keep working.", key)
	case len(issued) == 0:
		return
	default:
		a.say("These credentials that %s issued keep working:", key)
	}
	for _, x := range issued[:min(len(issued), maxNamedCredentials)] {
		a.say("  %s", describeCredential(&x))
	}
	if more := len(issued) - maxNamedCredentials; more > 0 {
		a.say("  and %d more", more)
	}
	a.say("If the key has leaked: doorward access-key quarantine %s", printable.ShellWord(key))
}
