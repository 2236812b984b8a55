package cli

import (
	"context"
	"encoding/json"
	"strings"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
)

// The names of the setting of the service control policies: levels, each a list of documents.
var serviceControl = []string{"service_control_policies", "guard_rails"}

// administrative are actions of the other services that stand for what each of their kind
// does.
var administrative = []string{
	"iam:ListUsers", "iam:GetUser", "iam:CreateUser", "iam:DeleteUser", "iam:CreateAccessKey", "iam:DeleteAccessKey",
	"iam:CreatePolicy", "iam:AttachUserPolicy", "iam:PutUserPolicy", "iam:CreateRole", "sts:AssumeRole",
	"doorward:GetSettings", "doorward:UpdateSettings", "doorward:DescribeCluster", "doorward:ChangeMembers", "doorward:SaveSnapshot",
}

// confirmServiceControl shows which actions a change of the service control policies takes
// from everybody, and asks. Without a terminal it shows them and goes on, as scripts expect.
func (a *app) confirmServiceControl(ctx context.Context, c *client.Client, change client.Settings, yes bool) error {
	var before, after [][]string
	if changes, err := levelsIn(change, &after); !changes || err != nil {
		return nil // the store says what is wrong with it
	}
	settings, err := c.GetSettings(ctx)
	if err != nil {
		return err
	}
	if _, err := levelsIn(settings, &before); err != nil {
		return err
	}
	taken := takenAway(before, after)
	if len(taken) == 0 {
		return nil
	}
	a.say("These service control policies deny %d more actions to all principals, on some or all resources:\n  %s\n"+
		"The root user of the store's first account can still read and change the settings.", len(taken), strings.Join(taken, " "))
	return a.confirm(ctx, yes, "Change the policies? [y/N] ", "nothing was changed")
}

// levelsIn reads the service control policies of settings, if they have any.
func levelsIn(settings client.Settings, levels *[][]string) (there bool, err error) {
	for _, name := range serviceControl {
		if text, is := settings[name]; is {
			return true, json.Unmarshal(text, levels)
		}
	}
	return false, nil
}

// takenAway returns the actions that levels of service control policies allowed on all
// resources and others do not.
func takenAway(before, after [][]string) (taken []string) {
	actions := administrative
	for action := s3.Action(1); action.Name() != ""; action++ {
		actions = append(actions[:len(actions):len(actions)], action.Name())
	}
	for _, action := range actions {
		if letsThrough(before, action) && !letsThrough(after, action) {
			taken = append(taken, action)
		}
	}
	return taken
}

// letsThrough asks for an administrator whom nothing else limits.
func letsThrough(levels [][]string, action string) bool {
	const everything = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"*","Resource":"*"}]}`
	policies := authz.Policies{Identity: authz.PolicySet{{Name: "everything", Document: everything}}}
	for _, level := range levels {
		var set authz.PolicySet
		for _, document := range level {
			set = append(set, authz.Policy{Name: "service control", Document: document})
		}
		policies.ServiceControl = append(policies.ServiceControl, set)
	}
	administrator := iam.ARN("arn:aws:iam::" + string(iam.FirstAccount) + ":user/administrator")
	return authz.Reference(policies, &authz.Request{
		Principal: authz.Principal{Type: authz.User, Account: iam.FirstAccount, ARN: administrator},
		Action:    action, Resource: "*", ResourceAccount: iam.FirstAccount,
	}).Allowed()
}
