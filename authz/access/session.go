package access

import (
	"strings"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// hasCredential reports whether an identity is that of one credential, and does not stand for all sessions of a user or role.
func hasCredential(who *authz.Identity) bool {
	return who.Key != nil || who.Session != nil || who.ServiceAccount != nil
}

// HasSessionTags reports whether an identity stands for sessions that can have their own tags.
func HasSessionTags(who *authz.Identity) bool {
	return who.Role != nil && !hasCredential(who) && policy.ParseStored([]byte(who.Role.Trust), policy.Trust).MayAllow("sts:TagSession")
}

// FindSessions returns the principals of the ARNs that name a session of a role or an LDAP user.
func FindSessions(who *authz.Identity, arns []iam.ARN) (sessions []authz.Principal) {
	if hasCredential(who) {
		return nil
	}
	for _, arn := range arns {
		session := who.Principal
		session.ARN = arn
		switch {
		case arn == who.Principal.SignInARN:
			session.Type = authz.FederatedUser
			session.SignInARN = who.Principal.ARN
		case who.Role == nil, who.User != nil, arn.Account() != session.Account:
			continue
		case !strings.HasPrefix(arn.Resource(), "assumed-role/"+who.Role.Name+"/"):
			continue
		}
		sessions = append(sessions, session)
	}
	return sessions
}

// addNamedSessions adds the kinds of access that only the sessions in the bucket policy have.
func (q *Question) addNamedSessions(who *authz.Identity, answers *[Kinds]Answer) {
	for _, session := range FindSessions(who, q.sessions) {
		for kind, a := range q.answerFor(session, who.Policies) {
			if a.Reach != No && answers[kind].Reach == No {
				answers[kind] = Answer{Reach: Conditional, Action: a.Action, Gives: a.Gives, Conditions: append([]string{policy.UserID.String()}, a.Conditions...)}
			}
		}
	}
}
