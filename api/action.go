package api

import (
	"strings"

	"github.com/doorward/doorward/api/accounts"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/api/guard"
	"github.com/doorward/doorward/api/idp"
	"github.com/doorward/doorward/api/inspect"
	"github.com/doorward/doorward/api/ldapsync"
	"github.com/doorward/doorward/api/session"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// action is one call of the IAM or STS API.
type action struct {
	name    string
	service sigv4.Service
	params  []form.Param
	// targets are what the call is about: the caller needs the permission
	// SERVICE:NAME on each. nil stands for actions on no particular resource, which
	// policies allow on "*".
	targets func(*call.Call) []call.Target
	// writes marks calls that are decided on a consistent view, for they change
	// something.
	writes bool
	// open marks calls that need no permission: the function decides itself.
	open bool
	// unsigned marks calls that come without a signature and prove the caller by
	// other means.
	unsigned bool
	// basis are the facts outside the store that the function establishes.
	basis guard.Basis
	run   func(*call.Call) (any, error)
}

// The versions of the two APIs.
const (
	iamVersion = "2010-05-08"
	stsVersion = "2011-06-15"
)

func (a *action) version() string {
	if a.service == sigv4.STS {
		return stsVersion
	}
	return iamVersion
}

// namespace is that of the action's answers; nil stands for a request in which no
// action was recognised.
func (a *action) namespace() string {
	switch {
	case a == nil:
		return form.FaultNamespace
	case a.service == sigv4.STS:
		return form.STSNamespace
	}
	return form.IAMNamespace
}

// label names the action in metrics, which must not grow with what clients send.
func (a *action) label() string {
	if a == nil || a.run == nil {
		return "unknown"
	}
	return a.name
}

// permission is the action's name in policies.
func (a *action) permission() string { return string(a.service) + ":" + a.name }

// authorize refuses a call that the caller's policies do not allow.
func (a *action) authorize(c *call.Call) error {
	if a.open {
		return nil
	}
	if err := c.Authorize(a.permission(), a.targets); err != nil {
		return err
	}
	// What is created with tags needs the permission to tag it too, as in AWS.
	if noun, creates := strings.CutPrefix(a.name, "Create"); creates && len(c.Form.Tags()) > 0 {
		return c.Authorize("iam:Tag"+noun, a.targets)
	}
	return nil
}

// mayMake refuses a call that the caller may not make.
func mayMake(c *call.Call, action string) error { return actions[action].authorize(c) }

// unknownAction stands for an action that there is none of, so that its caller is
// authenticated before it is told.
func unknownAction(f form.Values) *action {
	if f["Version"] == stsVersion {
		return &action{name: f["Action"], service: sigv4.STS}
	}
	return &action{name: f["Action"], service: sigv4.IAM}
}

// actions is the table of all calls, by name.
var actions = func() map[string]*action {
	table := map[string]*action{}
	for _, group := range [][]action{
		userActions, groupActions, roleActions, policyActions, providerActions, profileActions, absentActions, accountActions, stsActions,
	} {
		for i := range group {
			table[group[i].name] = &group[i]
		}
	}
	return table
}()

const (
	ofUser   = iam.KindUser
	ofGroup  = iam.KindGroup
	ofRole   = iam.KindRole
	ofPolicy = iam.KindPolicy
)

func reads(name string, targets func(*call.Call) []call.Target, run func(*call.Call) (any, error), params ...form.Param) action {
	return action{name: name, service: sigv4.IAM, targets: targets, run: run, params: params}
}

func writes(name string, targets func(*call.Call) []call.Target, run func(*call.Call) (any, error), params ...form.Param) action {
	a := reads(name, targets, run, params...)
	a.writes = true
	return a
}

// asks is a call of STS, which decides itself what permission it needs.
func asks(name string, run func(*call.Call) (any, error), params ...form.Param) action {
	return action{name: name, service: sigv4.STS, run: run, params: params, open: true}
}

// begins is a call of STS that makes a session.
func begins(name string, run func(*call.Call) (any, error), params ...form.Param) action {
	a := asks(name, run, params...)
	a.writes, a.basis = true, guard.STS
	return a
}

// withToken is a call without a signature.
func withToken(a action) action {
	a.unsigned, a.basis = true, guard.SignIn
	return a
}

// basedOn declares facts outside the store that the function establishes.
func (a action) basedOn(basis guard.Basis) action { a.basis = basis; return a }

var userActions = []action{
	writes("CreateUser", entity.NewUser, entity.CreateUser, form.NewUserName.Required(), form.Path, form.Tags, form.BoundaryARN),
	reads("GetUser", entity.UserOrSelf, entity.GetUser, form.UserName.EmptyIsNone()),
	reads("ListUsers", nil, entity.ListUsers, form.PathPrefix, form.Marker, form.MaxItems),
	writes("UpdateUser", entity.MovedUser, entity.UpdateUser, form.UserName.Mandatory(), form.NewUserName.Called("NewUserName"), form.Path.Called("NewPath")),
	writes("DeleteUser", entity.TheUser, entity.DeleteUser, form.UserName.Mandatory()),
	writes("TagUser", entity.TheUser, entity.SetTags(ofUser), form.UserName.Required(), form.Tags.Required()),
	writes("UntagUser", entity.TheUser, entity.RemoveTags(ofUser), form.UserName.Required(), form.TagKeys),
	reads("ListUserTags", entity.TheUser, entity.ListTags(ofUser), form.UserName.Required(), form.Marker, form.MaxItems),
	writes("PutUserPermissionsBoundary", entity.TheUser, entity.PutBoundary(ofUser), form.UserName.Required(), form.BoundaryARN.Required()),
	writes("DeleteUserPermissionsBoundary", entity.TheUser, entity.DeleteBoundary(ofUser), form.UserName.Required()),

	writes("CreateAccessKey", entity.UserOrSelf, entity.CreateAccessKey, form.UserName),
	reads("ListAccessKeys", entity.UserOrSelf, entity.ListAccessKeys, form.UserName, form.Marker, form.MaxItems),
	writes("UpdateAccessKey", entity.UserOrSelf, entity.UpdateAccessKey, form.UserName, form.KnownKeyID, form.KeyStatus),
	writes("DeleteAccessKey", entity.UserOrSelf, entity.DeleteAccessKey, form.UserName, form.KnownKeyID),
	reads("GetAccessKeyLastUsed", entity.KeyOwner, entity.GetAccessKeyLastUsed, form.KnownKeyID),

	writes("PutUserPolicy", entity.TheUser, entity.PutInline(ofUser), form.UserName.Required(), form.PolicyName.Required(), form.Document),
	reads("GetUserPolicy", entity.TheUser, entity.GetInline(ofUser), form.UserName.Required(), form.PolicyName.Required()),
	writes("DeleteUserPolicy", entity.TheUser, entity.DeleteInline(ofUser), form.UserName.Required(), form.PolicyName.Required()),
	reads("ListUserPolicies", entity.TheUser, entity.ListInline(ofUser), form.UserName.Required(), form.Marker, form.MaxItems),
	writes("AttachUserPolicy", entity.TheUser, entity.Attach(ofUser), form.UserName.Required(), form.PolicyARN, entity.Expires),
	writes("DetachUserPolicy", entity.TheUser, entity.Detach(ofUser), form.UserName.Required(), form.PolicyARN),
	reads("ListAttachedUserPolicies", entity.TheUser, entity.ListAttached(ofUser), form.UserName.Required(), form.PathPrefix, form.Marker, form.MaxItems),
	reads("ListGroupsForUser", entity.TheUser, entity.ListGroupsForUser, form.UserName.Required(), form.Marker, form.MaxItems),
}

var groupActions = []action{
	writes("CreateGroup", entity.NewGroup, entity.CreateGroup, form.GroupName.Required(), form.Path),
	reads("GetGroup", entity.TheGroup, entity.GetGroup, form.GroupName.Required(), form.Marker, form.MaxItems),
	reads("ListGroups", nil, entity.ListGroups, form.PathPrefix, form.Marker, form.MaxItems),
	writes("UpdateGroup", entity.MovedGroup, entity.UpdateGroup, form.GroupName.Required(), form.GroupName.Called("NewGroupName"), form.Path.Called("NewPath")),
	writes("DeleteGroup", entity.TheGroup, entity.DeleteGroup, form.GroupName.Required()),
	writes("AddUserToGroup", entity.TheGroup, entity.AddUserToGroup, form.GroupName.Required(), form.UserName.Required(), entity.Expires),
	writes("RemoveUserFromGroup", entity.TheGroup, entity.RemoveUserFromGroup, form.GroupName.Required(), form.UserName.Required()),

	writes("PutGroupPolicy", entity.TheGroup, entity.PutInline(ofGroup), form.GroupName.Required(), form.PolicyName.Required(), form.Document),
	reads("GetGroupPolicy", entity.TheGroup, entity.GetInline(ofGroup), form.GroupName.Required(), form.PolicyName.Required()),
	writes("DeleteGroupPolicy", entity.TheGroup, entity.DeleteInline(ofGroup), form.GroupName.Required(), form.PolicyName.Required()),
	reads("ListGroupPolicies", entity.TheGroup, entity.ListInline(ofGroup), form.GroupName.Required(), form.Marker, form.MaxItems),
	writes("AttachGroupPolicy", entity.TheGroup, ldapsync.UpdatingGroup(entity.Attach(ofGroup)), form.GroupName.Required(), form.PolicyARN, entity.Expires),
	writes("DetachGroupPolicy", entity.TheGroup, ldapsync.UpdatingGroup(entity.Detach(ofGroup)), form.GroupName.Required(), form.PolicyARN),
	reads("ListAttachedGroupPolicies", entity.TheGroup, entity.ListAttached(ofGroup), form.GroupName.Required(), form.PathPrefix, form.Marker, form.MaxItems),
}

var roleActions = []action{
	writes("CreateRole", entity.NewRole, entity.CreateRole, form.RoleName.Required(), form.Path, form.Trust, form.Description, form.MaxSession, form.Tags, form.BoundaryARN),
	reads("GetRole", entity.TheRole, entity.About(ofRole, entity.GetRole), form.RoleName.Mandatory()),
	reads("ListRoles", nil, entity.ListRoles, form.PathPrefix, form.Marker, form.MaxItems),
	writes("UpdateRole", entity.TheRole, entity.About(ofRole, entity.UpdateRole), form.RoleName.Required(), form.Description, form.MaxSession),
	writes("UpdateRoleDescription", entity.TheRole, entity.About(ofRole, entity.UpdateRoleDescription), form.RoleName.Required(), form.Description.Required()),
	writes("UpdateAssumeRolePolicy", entity.TheRole, entity.About(ofRole, entity.UpdateAssumeRolePolicy), form.RoleName.Required(), form.Document),
	writes("DeleteRole", entity.TheRole, entity.DeleteRole, form.RoleName.Mandatory()),
	writes("TagRole", entity.TheRole, entity.SetTags(ofRole), form.RoleName.Required(), form.Tags.Required()),
	writes("UntagRole", entity.TheRole, entity.RemoveTags(ofRole), form.RoleName.Required(), form.TagKeys),
	reads("ListRoleTags", entity.TheRole, entity.ListTags(ofRole), form.RoleName.Required(), form.Marker, form.MaxItems),
	writes("PutRolePermissionsBoundary", entity.TheRole, entity.PutBoundary(ofRole), form.RoleName.Required(), form.BoundaryARN.Required()),
	writes("DeleteRolePermissionsBoundary", entity.TheRole, entity.DeleteBoundary(ofRole), form.RoleName.Required()),

	writes("PutRolePolicy", entity.TheRole, entity.PutInline(ofRole), form.RoleName.Required(), form.PolicyName.Required(), form.Document),
	reads("GetRolePolicy", entity.TheRole, entity.GetInline(ofRole), form.RoleName.Required(), form.PolicyName.Required()),
	writes("DeleteRolePolicy", entity.TheRole, entity.DeleteInline(ofRole), form.RoleName.Required(), form.PolicyName.Required()),
	reads("ListRolePolicies", entity.TheRole, entity.ListInline(ofRole), form.RoleName.Required(), form.Marker, form.MaxItems),
	writes("AttachRolePolicy", entity.TheRole, entity.Attach(ofRole), form.RoleName.Required(), form.PolicyARN, entity.Expires),
	writes("DetachRolePolicy", entity.TheRole, entity.Detach(ofRole), form.RoleName.Required(), form.PolicyARN),
	reads("ListAttachedRolePolicies", entity.TheRole, entity.ListAttached(ofRole), form.RoleName.Required(), form.PathPrefix, form.Marker, form.MaxItems),
}

var policyActions = []action{
	writes("CreatePolicy", entity.NewPolicy, entity.CreatePolicy, form.PolicyName.Required(), form.Path.PolicyPath(), form.Document, form.AnyText, form.Tags),
	reads("GetPolicy", entity.ThePolicy, entity.GetPolicy, form.PolicyARN),
	reads("ListPolicies", nil, entity.ListPolicies, form.PolicyScope, form.OnlyAttached, form.PathPrefix, form.UsageFilter, form.Marker, form.MaxItems),
	writes("DeletePolicy", entity.ThePolicy, entity.DeletePolicy, form.PolicyARN),
	reads("ListEntitiesForPolicy", entity.ThePolicy, entity.ListEntitiesForPolicy, form.PolicyARN, form.EntityFilter, form.PathPrefix, form.UsageFilter, form.Marker, form.MaxItems),
	writes("CreatePolicyVersion", entity.ThePolicy, entity.CreatePolicyVersion, form.PolicyARN, form.Document, form.SetAsDefault),
	reads("GetPolicyVersion", entity.ThePolicy, entity.GetPolicyVersion, form.PolicyARN, form.VersionID),
	reads("ListPolicyVersions", entity.ThePolicy, entity.ListPolicyVersions, form.PolicyARN, form.Marker, form.MaxItems),
	writes("DeletePolicyVersion", entity.ThePolicy, entity.DeletePolicyVersion, form.PolicyARN, form.VersionID),
	writes("SetDefaultPolicyVersion", entity.ThePolicy, entity.SetDefaultPolicyVersion, form.PolicyARN, form.VersionID),
	writes("TagPolicy", entity.ThePolicy, entity.SetTags(ofPolicy), form.PolicyARN, form.Tags.Required()),
	writes("UntagPolicy", entity.ThePolicy, entity.RemoveTags(ofPolicy), form.PolicyARN, form.TagKeys),
	reads("ListPolicyTags", entity.ThePolicy, entity.ListTags(ofPolicy), form.PolicyARN, form.Marker, form.MaxItems),
}

var providerActions = []action{
	writes("CreateOpenIDConnectProvider", idp.NewProvider, idp.CreateProvider, idp.ProviderURL, idp.ClientIDList, idp.ThumbprintList, idp.ProviderTags),
	reads("GetOpenIDConnectProvider", idp.TheProvider, idp.GetProvider, idp.ProviderARN),
	reads("ListOpenIDConnectProviders", nil, idp.ListProviders),
	writes("DeleteOpenIDConnectProvider", idp.TheProvider, idp.DeleteProvider, idp.ProviderARN),
	writes("AddClientIDToOpenIDConnectProvider", idp.TheProvider, idp.AddClientID, idp.ProviderARN, idp.ClientID),
	writes("RemoveClientIDFromOpenIDConnectProvider", idp.TheProvider, idp.RemoveClientID, idp.ProviderARN, idp.ClientID),
	writes("UpdateOpenIDConnectProviderThumbprint", idp.TheProvider, idp.UpdateThumbprints, idp.ProviderARN, idp.ThumbprintList),
	writes("TagOpenIDConnectProvider", idp.TheProvider, idp.TagProvider, idp.ProviderARN, idp.ProviderTags.Required()),
	writes("UntagOpenIDConnectProvider", idp.TheProvider, idp.UntagProvider, idp.ProviderARN, form.TagKeys),
	reads("ListOpenIDConnectProviderTags", idp.TheProvider, idp.ListProviderTags, idp.ProviderARN, form.Marker, form.MaxItems),
}

var profileActions = []action{
	writes("CreateInstanceProfile", entity.NewProfile, entity.CreateProfile, entity.ProfileName, form.Path, form.Tags),
	reads("GetInstanceProfile", entity.TheProfile, entity.GetProfile, entity.ProfileName),
	reads("ListInstanceProfiles", nil, entity.ListProfiles, form.PathPrefix, form.Marker, form.MaxItems),
	reads("ListInstanceProfilesForRole", entity.TheRole, entity.ListProfilesForRole, form.RoleName.Required(), form.Marker, form.MaxItems),
	writes("DeleteInstanceProfile", entity.TheProfile, entity.DeleteProfile, entity.ProfileName),
	writes("AddRoleToInstanceProfile", entity.TheProfile, entity.AddRoleToProfile, entity.ProfileName, form.RoleName.Required()),
	writes("RemoveRoleFromInstanceProfile", entity.TheProfile, entity.RemoveRoleFromProfile, entity.ProfileName, form.RoleName.Required()),
	writes("TagInstanceProfile", entity.TheProfile, entity.TagProfile, entity.ProfileName, form.Tags.Required()),
	writes("UntagInstanceProfile", entity.TheProfile, entity.UntagProfile, entity.ProfileName, form.TagKeys),
	reads("ListInstanceProfileTags", entity.TheProfile, entity.ListProfileTags, entity.ProfileName, form.Marker, form.MaxItems),
}

// absentActions are about what there is none of here: console passwords, MFA devices, SSH keys,
// certificates, SAML providers. Tools ask for them before they delete a user, or to take stock of
// an account.
var absentActions = []action{
	reads("ListSSHPublicKeys", entity.UserOrSelf, entity.ListSSHPublicKeys, form.UserName, form.Marker, form.MaxItems),
	reads("ListMFADevices", entity.UserOrSelf, entity.ListMFADevices, form.UserName, form.Marker, form.MaxItems),
	reads("ListVirtualMFADevices", nil, entity.ListVirtualMFADevices, entity.Assignment, form.Marker, form.MaxItems),
	reads("ListSigningCertificates", entity.UserOrSelf, entity.ListSigningCertificates, form.UserName, form.Marker, form.MaxItems),
	reads("ListServiceSpecificCredentials", entity.UserOrSelf, entity.ListServiceSpecificCredentials, form.UserName, entity.ServiceName, entity.AllUsers, form.Marker, form.MaxItems),
	reads("ListServerCertificates", nil, entity.ListServerCertificates, form.PathPrefix, form.Marker, form.MaxItems),
	reads("ListSAMLProviders", nil, entity.ListSAMLProviders),
	reads("GetAccountPasswordPolicy", nil, entity.NoPasswordPolicy),
	reads("GetLoginProfile", entity.UserOrSelf, entity.NoLoginProfile, form.UserName),
	writes("DeleteLoginProfile", entity.UserOrSelf, entity.NoLoginProfile, form.UserName),
}

var accountActions = []action{
	writes("ChangePassword", entity.TheCaller, entity.ChangePassword, entity.OldPassword, entity.NewPassword).basedOn(guard.Password),
	writes("CreateAccountAlias", nil, accounts.CreateAccountAlias, accounts.AccountAlias),
	writes("DeleteAccountAlias", nil, accounts.DeleteAccountAlias, accounts.AccountAlias),
	reads("ListAccountAliases", nil, accounts.ListAccountAliases, form.Marker, form.MaxItems),
	reads("GetAccountSummary", nil, inspect.GetAccountSummary),
	reads("GetAccountAuthorizationDetails", nil, inspect.GetAccountAuthorizationDetails, inspect.DetailFilter, form.Marker, form.MaxItems),
	writes("GenerateCredentialReport", nil, inspect.GenerateCredentialReport),
	reads("GetCredentialReport", nil, inspect.GetCredentialReport),
	reads("GenerateServiceLastAccessedDetails", inspect.ReportTargets, inspect.GenerateServiceLastAccessedDetails, inspect.AccessedARN, inspect.Granularity),
	reads("GetServiceLastAccessedDetails", nil, inspect.GetServiceLastAccessedDetails, inspect.JobID, form.Marker, form.MaxItems),
	reads("SimulatePrincipalPolicy", inspect.Simulated, inspect.SimulatePrincipalPolicy, append(inspect.Simulation, inspect.SourceARN, inspect.CallerARN)...),
	reads("SimulateCustomPolicy", nil, inspect.SimulateCustomPolicy, append(inspect.Simulation, inspect.PolicyInput.Required(), inspect.CallerARN)...),
	reads("GetContextKeysForCustomPolicy", nil, inspect.GetContextKeysForCustomPolicy, inspect.PolicyInput.Required()),
	reads("GetContextKeysForPrincipalPolicy", inspect.Simulated, inspect.GetContextKeysForPrincipalPolicy, inspect.SourceARN, inspect.PolicyInput),
}

var stsActions = []action{
	asks("GetCallerIdentity", session.GetCallerIdentity),
	begins("AssumeRole", session.WithFitDuration(session.ForMinIO(session.AssumeRole)), session.RoleARN, form.SessionName, form.SessionPolicy, form.PolicyARNs, form.DurationSeconds, form.SessionTags, form.TransitiveKeys, form.ExternalID, form.SourceIdentity, session.SelfAssume, session.FitDuration),
	begins("GetSessionToken", session.GetSessionToken, form.DurationSeconds),
	begins("GetFederationToken", session.GetFederationToken, session.FederatedName, form.SessionPolicy, form.PolicyARNs, form.DurationSeconds, form.SessionTags),
	withToken(begins("AssumeRoleWithWebIdentity", session.WithFitDuration(session.AssumeRoleWithWebIdentity),
		session.RoleARN.Required(), form.SessionName.Required(), session.WebToken, session.ProviderID, form.SessionPolicy, form.PolicyARNs, form.DurationSeconds, session.FitDuration)),
	withToken(begins("AssumeRoleWithSAML", session.AssumeRoleWithSAML,
		session.RoleARN.Required(), session.SAMLProvider, session.SAMLAssertion, form.SessionPolicy, form.PolicyARNs, form.DurationSeconds)),
	withToken(begins("AssumeRoleWithLDAPIdentity", session.WithFitDuration(session.ForMinIO(session.AssumeRoleWithLDAPIdentity)), session.LDAPName, session.LDAPPassword, session.LDAPConfig, form.DurationSeconds, session.FitDuration)),
	asks("GetAccessKeyInfo", session.GetAccessKeyInfo, form.AccessKeyID.Required()),
}
