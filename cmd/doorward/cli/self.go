package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// The functions of this file let callers without administrative permissions use the commands on themselves.

func isDenied(err error) bool { return errors.Is(err, &client.Error{Code: iam.AccessDenied}) }

// findCaller describes the caller. The result is zero if that fails, and the command's own call then reports the error.
func findCaller(ctx context.Context, c *client.Client) *v1.Caller {
	caller, _ := client.Get(ctx, c, v1.GetCaller)
	return &caller
}

// hasPermission reports whether the caller has a permission on any resource.
func hasPermission(caller *v1.Caller, action string) bool {
	return slices.Contains(caller.Permissions, action) || slices.Contains(caller.Partial, action)
}

func isUser(caller *v1.Caller, name string) bool {
	return name != "" && iam.Fold(cmp.Or(caller.User, caller.FederatedUser)) == iam.Fold(name)
}

// seesOnlyOwnDenials reports whether the caller is known to lack the permission for the account's denied requests.
func seesOnlyOwnDenials(caller *v1.Caller) bool {
	return caller.ARN != "" && !slices.Contains(caller.Permissions, "doorward:ListRefusedRequests")
}

// ownDenials is marked so that a script cannot mistake it for the account's list.
type ownDenials struct {
	v1.OwnRefused
	OnlyOwn bool `json:"only_own"`
}

// listOwnDenied prints the caller's denied requests, optionally those for one bucket.
func (a *app) listOwnDenied(ctx context.Context, c *client.Client, caller *v1.Caller, bucket string, limit int) error {
	requested := limit
	if bucket != "" && limit > 0 { // the route has no filter
		requested = max(limit, maxDeniedRequests)
	}
	own, err := client.Get(ctx, c, v1.ListCallerRefused, v1.Limit.Is(requested))
	if err != nil {
		return err
	}
	requests := slices.DeleteFunc(own.Requests, func(r v1.RefusedRequest) bool {
		return bucket != "" && r.Bucket != strings.TrimPrefix(bucket, "s3://")
	})
	if limit > 0 {
		requests = requests[:min(len(requests), limit)]
	}
	a.say("You see only your own recent requests, without those of disabled, expired or unknown keys.")
	if caller.User == "" {
		a.say("Requests of your other sessions are not listed.")
	}
	if !own.Complete {
		a.say("Requests may be missing, because a node or sidecar did not respond.")
	}
	own.Requests = requests
	return a.list(ownDenials{OwnRefused: own, OnlyOwn: true}, a.tabulateDenied(requests, caller.Account))
}

// requestExplanation explains a request of the principal that q names. It explains the signing credential if q names no principal, or
// names the caller, who is not allowed to simulate policies.
func (a *app) requestExplanation(ctx context.Context, c *client.Client, q v1.Question) (v1.Explanation, error) {
	if q.User+q.Role+string(q.AccessKeyID) != "" {
		x, _, err := client.Do(ctx, c, v1.Explain, q)
		if !isDenied(err) {
			return x, err
		}
		if string(q.AccessKeyID) != a.signer.AccessKeyID {
			if err := a.checkSignsAs(ctx, c, q.User, err); err != nil {
				return x, hintOn(iam.AccessDenied, err, "Ask an administrator. Or sign with the credential in question, and omit --user, --role and --access-key.")
			}
		}
	}
	x, _, err := client.Do(ctx, c, v1.ExplainCaller, v1.Inquiry{Action: q.Action, Resource: q.Resource, Context: q.Context, Unknown: q.Unknown})
	return x, err
}

// checkSignsAs returns denial unless the signing credential belongs to a user. It fails for a session or a service account of that
// user, which can have other permissions.
func (a *app) checkSignsAs(ctx context.Context, c *client.Client, user string, denial error) error {
	switch caller := findCaller(ctx, c); {
	case !isUser(caller, user):
		return denial
	case a.signer.SessionToken != "" || caller.Kind != iam.KindUser.String():
		return withHint(fmt.Errorf("cannot decide for the user %s, because the signing key %s can have other permissions", user, a.signer.AccessKeyID),
			"Sign with the user's own key, or as an administrator. To test the signing key, omit --user.")
	}
	return nil
}

// changeOwnPassword calls ChangePassword if the user is the caller, and returns the access key ID. Otherwise it returns denial.
func (a *app) changeOwnPassword(ctx context.Context, c *client.Client, user, secret string, denial error) (id string, meta client.Meta, err error) {
	caller := findCaller(ctx, c)
	id = string(caller.SecretKeyID)
	old := a.signer.SecretAccessKey
	switch {
	case !isUser(caller, user):
		return "", meta, denial
	case id == "", a.signer.SessionToken != "", !a.isTerminal() && a.signer.AccessKeyID != id:
		return "", meta, withHint(denial, "To change your own secret key, sign with the current one. If you have none, ask an administrator.")
	case !hasPermission(caller, "iam:ChangePassword"):
		return "", meta, withHint(denial, "To change your own secret key, ask an administrator for the policy IAMUserChangePassword.")
	case a.isTerminal():
		old, err = a.ask(ctx, "Old secret key: ", false)
		if err != nil {
			return "", meta, err
		}
	}
	meta, err = c.ChangePassword(ctx, old, secret)
	return id, meta, hintOn(iam.AccessDenied, err, "The secret key was not changed.")
}
