package guard

import (
	"reflect"

	"github.com/doorward/doorward/iam"
)

// commandRule declares how the guard authorizes a command. The zero value denies it.
type commandRule struct {
	// isForCallers is set if a call can propose the command. The guard then authorizes each of its effects.
	isForCallers bool
	// permission, if set, is also needed. It covers what the command changes outside the records, where it has no effect.
	permission string
}

var (
	byEffects = commandRule{isForCallers: true}
	internal  = commandRule{} // only the store proposes it
)

func needs(permission string) commandRule { return commandRule{true, permission} }

// commands declares every command.
var commands = map[reflect.Type]commandRule{
	reflect.TypeFor[iam.AddUserToGroup]():          byEffects,
	reflect.TypeFor[iam.AttachPolicy]():            byEffects,
	reflect.TypeFor[iam.Batch]():                   byEffects,
	reflect.TypeFor[iam.CreateAccessKey]():         byEffects,
	reflect.TypeFor[iam.CreateAccount]():           byEffects,
	reflect.TypeFor[iam.CreateEnrolment]():         byEffects,
	reflect.TypeFor[iam.CreateGroup]():             byEffects,
	reflect.TypeFor[iam.CreateInstanceProfile]():   byEffects,
	reflect.TypeFor[iam.CreatePolicy]():            byEffects,
	reflect.TypeFor[iam.CreatePolicyVersion]():     byEffects,
	reflect.TypeFor[iam.CreateProvider]():          byEffects,
	reflect.TypeFor[iam.CreateRole]():              byEffects,
	reflect.TypeFor[iam.CreateServiceAccount]():    byEffects,
	reflect.TypeFor[iam.CreateSession]():           byEffects,
	reflect.TypeFor[iam.CreateUser]():              byEffects,
	reflect.TypeFor[iam.DeleteAccessKey]():         byEffects,
	reflect.TypeFor[iam.DeleteAccount]():           byEffects,
	reflect.TypeFor[iam.DeleteBucket]():            byEffects,
	reflect.TypeFor[iam.DeleteEnrolment]():         byEffects,
	reflect.TypeFor[iam.DeleteGroup]():             byEffects,
	reflect.TypeFor[iam.DeleteInlinePolicy]():      byEffects,
	reflect.TypeFor[iam.DeleteInstanceProfile]():   byEffects,
	reflect.TypeFor[iam.DeletePolicy]():            byEffects,
	reflect.TypeFor[iam.DeletePolicyVersion]():     byEffects,
	reflect.TypeFor[iam.DeleteProvider]():          byEffects,
	reflect.TypeFor[iam.DeleteRole]():              byEffects,
	reflect.TypeFor[iam.DeleteServiceAccount]():    byEffects,
	reflect.TypeFor[iam.DeleteUser]():              byEffects,
	reflect.TypeFor[iam.DetachFromAll]():           byEffects,
	reflect.TypeFor[iam.DetachPolicy]():            byEffects,
	reflect.TypeFor[iam.EmptyGroup]():              byEffects,
	reflect.TypeFor[iam.EndSharedBuckets]():        byEffects,
	reflect.TypeFor[iam.Guarded]():                 byEffects,
	reflect.TypeFor[iam.KeepPerson]():              byEffects,
	reflect.TypeFor[iam.MapGroups]():               byEffects,
	reflect.TypeFor[iam.PlaceBucket]():             byEffects,
	reflect.TypeFor[iam.Provision]():               byEffects,
	reflect.TypeFor[iam.PutAccessRequest]():        byEffects,
	reflect.TypeFor[iam.PutApprovers]():            byEffects,
	reflect.TypeFor[iam.PutBucket]():               byEffects,
	reflect.TypeFor[iam.PutInlinePolicy]():         byEffects,
	reflect.TypeFor[iam.PutSettings]():             byEffects,
	reflect.TypeFor[iam.RemoveUserFromGroup]():     byEffects,
	reflect.TypeFor[iam.Restore]():                 byEffects,
	reflect.TypeFor[iam.RevokeSessions]():          byEffects,
	reflect.TypeFor[iam.SetAccountAlias]():         byEffects,
	reflect.TypeFor[iam.SetBackends]():             byEffects,
	reflect.TypeFor[iam.SetBoundary]():             byEffects,
	reflect.TypeFor[iam.SetDefaultPolicyVersion](): byEffects,
	reflect.TypeFor[iam.SetLimits]():               byEffects,
	reflect.TypeFor[iam.SetOrigin]():               byEffects,
	reflect.TypeFor[iam.SetProfileRole]():          byEffects,
	reflect.TypeFor[iam.SetReadLogging]():          byEffects,
	reflect.TypeFor[iam.SetTags]():                 byEffects,
	reflect.TypeFor[iam.UpdateAccessKey]():         byEffects,
	reflect.TypeFor[iam.UpdateAccount]():           byEffects,
	reflect.TypeFor[iam.UpdateGroup]():             byEffects,
	reflect.TypeFor[iam.UpdateProvider]():          byEffects,
	reflect.TypeFor[iam.UpdateRole]():              byEffects,
	reflect.TypeFor[iam.UpdateServiceAccount]():    byEffects,
	reflect.TypeFor[iam.UpdateUser]():              byEffects,

	reflect.TypeFor[iam.Forget](): needs("doorward:ForgetHistory"),

	reflect.TypeFor[iam.DeleteAuthority]():   internal,
	reflect.TypeFor[iam.EnrolNode]():         internal,
	reflect.TypeFor[iam.ExpireSessions]():    internal,
	reflect.TypeFor[iam.Initialize]():        internal,
	reflect.TypeFor[iam.PutAuthority]():      internal,
	reflect.TypeFor[iam.PutBuiltins]():       internal,
	reflect.TypeFor[iam.PutDirectoryCheck](): internal,
	reflect.TypeFor[iam.PutForwarded]():      internal,
	reflect.TypeFor[iam.PutGossip]():         internal,
	reflect.TypeFor[iam.PutNode]():           internal,
	reflect.TypeFor[iam.PutRecords]():        internal,
	reflect.TypeFor[iam.RaiseLevel]():        internal,
	reflect.TypeFor[iam.RecordFollowers]():   internal,
	reflect.TypeFor[iam.RecordLastUsed]():    internal,
	reflect.TypeFor[iam.Recorded]():          internal,
	reflect.TypeFor[iam.RenewEnrolment]():    internal,
	reflect.TypeFor[iam.Reseal]():            internal,
	reflect.TypeFor[iam.SkipIndexes]():       internal,
	reflect.TypeFor[iam.StageAuthority]():    internal,
	reflect.TypeFor[iam.TakeEnrolment]():     internal,
	reflect.TypeFor[iam.UseAuthority]():      internal,
}

// CheckCommand denies a command that is internal or undeclared, or that contains such a command.
func CheckCommand(cmd iam.Command) error {
	return walkCommand(cmd, func(iam.Command, commandRule) error { return nil })
}

// walkCommand calls visit for a command and each command in it, up to the first that callers cannot propose.
func walkCommand(cmd iam.Command, visit func(iam.Command, commandRule) error) error {
	rule := commands[reflect.TypeOf(cmd)]
	if !rule.isForCallers {
		return errNoRule
	}
	switch outer := cmd.(type) {
	case iam.Guarded:
		return walkCommand(outer.Command, visit)
	case iam.Batch:
		for _, inner := range outer.Commands {
			if err := walkCommand(inner, visit); err != nil {
				return err
			}
		}
		return nil
	}
	return visit(cmd, rule)
}

// authorizeCommand checks the permission that a command needs in addition to those of its effects.
func (g *guard) authorizeCommand(cmd iam.Command, rule commandRule) error {
	if forget, ok := cmd.(iam.Forget); ok {
		if err := g.checkForgotten(forget.Gone); err != nil {
			return err
		}
	}
	if rule.permission == "" {
		return nil
	}
	return g.need(onAll(rule.permission))
}

// checkForgotten allows only identifiers of the caller's account. The operator can also erase a whole account.
func (g *guard) checkForgotten(all []iam.Forgotten) error {
	for _, gone := range all {
		if isAccount := gone.Digest == ""; isAccount && !g.Caller.IsOperator(g.View) || !isAccount && gone.Account != g.Caller.Account {
			return errNoRule
		}
	}
	return nil
}
