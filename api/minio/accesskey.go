package minio

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// hasImpliedPolicy reports whether a session has all permissions of its user.
func hasImpliedPolicy(s *v1.IssuedSession) bool { return len(s.Policies)+len(s.PolicyARNs) == 0 }

// sessionUser returns the name of a session's user, or "" for a session of a role or the root user.
func sessionUser(s *v1.IssuedSession) string {
	kind, path, _ := strings.Cut(s.Parent.Resource(), "/")
	if kind != "user" {
		return ""
	}
	return path[strings.LastIndexByte(path, '/')+1:]
}

func (r *Request) listSessions(of Parameters) ([]v1.IssuedSession, error) {
	var answer v1.Sessions
	of["MaxItems"] = unlimitedPage
	err := r.V1("GET /v1/sessions", of, nil, &answer)
	return answer.Sessions, err
}

// sessionInfo describes a temporary credential. The required permission depends on its owner.
func sessionInfo(r *Request) (any, error) {
	key, of := r.Query.Get("accessKey"), Parameters{}
	_, account := r.Caller()
	if s, ok := r.View().Session(iam.AccessKeyID(key)); ok && s.Parent.Kind == iam.KindUser && s.Parent.Account == account {
		of["user"] = s.Parent.Name
	}
	all, err := r.listSessions(of)
	if err != nil {
		return nil, err
	}
	at := slices.IndexFunc(all, func(s v1.IssuedSession) bool { return string(s.ID) == key })
	if at < 0 {
		return nil, iam.Errorf(noSuchAccessKey, "There is no access key %q.", key)
	}
	s := all[at]
	policy := noPolicy
	if len(s.Policies) > 0 {
		policy = s.Policies[0]
	}
	return keyInfo{Parent: sessionUser(&s), Status: "on", Implied: hasImpliedPolicy(&s), Policy: policy, Expires: s.Expires}, nil
}

// accessKeyInfo describes a service account or a temporary credential.
func accessKeyInfo(r *Request) (any, error) {
	kind := "Service Account"
	info, err := serviceAccountInfo(r)
	if errors.Is(err, &iam.Error{Code: noSuchServiceAccount}) {
		kind = "STS"
		info, err = sessionInfo(r)
	}
	if err != nil {
		return nil, err
	}
	return struct {
		keyInfo
		ID       string `json:"AccessKey"`
		Type     string `json:"userType"`
		Provider string `json:"userProvider"`
	}{info.(keyInfo), r.Query.Get("accessKey"), kind, "builtin"}, nil
}

// userKeys are the access keys of one user.
type userKeys struct {
	ServiceAccounts []keyJSON `json:"serviceAccounts"`
	Sessions        []keyJSON `json:"stsKeys"`
}

// listAccessKeys lists the keys of the named users, of all users, or by default of the caller.
func listAccessKeys(r *Request) (any, error) {
	kind := cmp.Or(r.Query.Get("listType"), "all")
	if !slices.Contains([]string{"all", "users-only", "sts-only", "svcacc-only"}, kind) {
		return nil, iam.Errorf(iam.InvalidInput, "The list type %q is unknown. Use all, users-only, sts-only or svcacc-only.", kind)
	}
	whose := []Parameters{{}}
	if r.Query.Get("all") == "true" {
		whose = []Parameters{{"all": "true"}}
	} else if named := r.Query["users"]; len(named) > 0 {
		whose = nil
		for _, name := range named {
			whose = append(whose, Parameters{"user": name})
		}
	}
	all := map[string]*userKeys{}
	for _, of := range whose {
		if err := r.addKeys(all, kind, of); err != nil {
			return nil, err
		}
	}
	return all, nil
}

func (r *Request) addKeys(all map[string]*userKeys, kind string, of Parameters) error {
	keysOf := func(user string) *userKeys {
		if all[user] == nil {
			all[user] = &userKeys{}
		}
		return all[user]
	}
	user, allUsers := of["user"], of["all"] == "true"
	if caller, account := r.Caller(); user == "" && !allUsers && caller == account.Root() {
		return nil // the root user has none
	}
	if kind == "users-only" && allUsers {
		users, err := listUsers(r)
		if err != nil {
			return errAllDenied
		}
		for name := range users.(map[string]userJSON) {
			keysOf(name)
		}
		return nil
	}
	accounts, err := r.listAccounts(of)
	if allUsers && errors.Is(err, &iam.Error{Code: iam.AccessDenied}) {
		return errAllDenied
	}
	if err != nil {
		return r.translateNoUser(user, err)
	}
	if user != "" {
		keysOf(user)
	}
	for _, a := range accounts {
		keys := keysOf(a.Parent)
		if kind == "all" || kind == "svcacc-only" {
			keys.ServiceAccounts = append(keys.ServiceAccounts, r.describeKey(&a))
		}
	}
	if kind != "all" && kind != "sts-only" || user == "" && !allUsers {
		return nil
	}
	sessions, err := r.listSessions(Parameters{"user": user})
	if kind == "all" && errors.Is(err, &iam.Error{Code: iam.AccessDenied}) {
		return nil // the caller can see only service accounts
	}
	for _, s := range sessions {
		if name := sessionUser(&s); name != "" {
			keys := keysOf(name)
			keys.Sessions = append(keys.Sessions, keyJSON{ID: s.ID, Expires: s.Expires, Parent: name, Status: "on", Implied: hasImpliedPolicy(&s)})
		}
	}
	return err
}

// errAllDenied has the message that makes clients fall back to listing the caller's own keys.
var errAllDenied = iam.Errorf(iam.AccessDenied, "Access Denied.")

// revokeSessions revokes all temporary credentials of a user.
func revokeSessions(r *Request) (any, error) {
	if r.Query.Get("tokenRevokeType") != "" || r.Query.Get("fullRevoke") != "true" {
		return nil, iam.Errorf(notImplemented, "Doorward does not support token revocation types. Revoke all sessions of a user with --all, or a single session with `doorward session revoke`.")
	}
	user := r.Query.Get("user")
	return nil, r.translateNoUser(user, r.V1("POST /v1/sessions/revoke", nil, map[string]string{"user": user}, nil))
}
