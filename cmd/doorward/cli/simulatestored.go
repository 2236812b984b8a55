package cli

import (
	"context"
	"slices"
	"strings"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
)

// undetermined is the decision that meets neither value of --expect.
const undetermined = "undetermined"

// decideAll returns the decision for each action on each resource.
func (a *app) decideAll(ctx context.Context, c *client.Client, flags simulation, wanted client.Simulation) (answers []client.Simulated, err error) {
	q := v1.Question{User: flags.user, Group: flags.group, Role: flags.role, Policies: wanted.Policies, BucketPolicy: wanted.Bucket}
	if q.Context, err = contextValues(flags.context); err != nil {
		return nil, err
	}
	if flags.canBeCaller && flags.user == "" {
		a.say("Without --user, --group or --role, the decisions are those of the key that signs this command.")
		return a.decideOwn(ctx, c, wanted, q.Context)
	}
	err = flags.source(ctx, c, &wanted)
	if err == nil {
		answers, err = c.Simulate(ctx, wanted)
	}
	if flags.canBeCaller && isDenied(err) {
		if err := a.checkSignsAs(ctx, c, flags.user, err); err != nil {
			return nil, err
		}
		return a.decideOwn(ctx, c, wanted, q.Context)
	}
	if err != nil {
		return nil, err
	}
	return answers, a.applyStored(ctx, c, q, answers)
}

// decideOwn is decideAll for the signing credential.
func (a *app) decideOwn(ctx context.Context, c *client.Client, wanted client.Simulation, conditions map[string][]string) (answers []client.Simulated, _ error) {
	for _, action := range wanted.Actions {
		for _, resource := range wanted.Resources {
			x, err := a.requestExplanation(ctx, c, v1.Question{Action: action, Resource: resource, Context: conditions})
			if err != nil {
				return nil, err
			}
			answers = append(answers, a.summarizeExplanation(&x))
		}
	}
	return answers, nil
}

// applyStored replaces the simulator's answers with the store's explanations. As in AWS, the simulator ignores the stored bucket policy
// and the principal's tags.
func (a *app) applyStored(ctx context.Context, c *client.Client, q v1.Question, answers []client.Simulated) error {
	for i := range answers {
		q.Action, q.Resource = answers[i].Action, answers[i].Resource
		x, _, err := client.Do(ctx, c, v1.Explain, q)
		if err != nil {
			return err
		}
		answers[i] = a.summarizeExplanation(&x)
	}
	return nil
}

func (a *app) summarizeExplanation(x *v1.Explanation) client.Simulated {
	answer := client.Simulated{Action: x.Action, Resource: x.Resource, Decision: "implicitDeny", Missing: x.MissingContext}
	switch {
	case x.Fault != "":
		a.say("The credential itself is rejected (%s), regardless of the policies.", x.Fault)
		return answer
	case x.Effect == authz.Need.String():
		a.say("%s on %s: the decision depends on %s", x.Action, x.Resource, strings.Join(x.Missing, ", "))
		answer.Decision = undetermined
	case x.Effect == authz.Allow.String():
		answer.Decision = "allowed"
		if len(x.DependsOn) > 0 {
			a.say("%s on %s: allowed unless a condition on %s denies it", x.Action, x.Resource, strings.Join(x.DependsOn, " or "))
		}
		if x.NeedsFilePermissions {
			a.say("%s on %s: allowed only if %s", x.Action, x.Resource, v1.FilePermissions)
		}
	case x.Explicit:
		answer.Decision = "explicitDeny"
	}
	if x.By != nil {
		answer.By = slices.Grow(answer.By, 1)[:1] // the element's type has no name
		answer.By[0].Policy, answer.By[0].Type = x.By.Policy, x.PolicyType
	}
	return answer
}
