package fsm

import "github.com/doorward/doorward/iam"

// maxSessionPolicies is the most managed policies that a session may name (STS
// API, PolicyArns of AssumeRole).
const maxSessionPolicies = 10

func (s *step) createSession(c iam.CreateSession) *iam.Error {
	n := clone(&c.Session)
	if err := s.bindParent(n); err != nil {
		return err
	}
	if err := first(
		checkKeyID(n.Key),
		s.keyIDFree(n.Key, n.Parent.Account),
		checkSealed(n.Secret),
		checkLength("The session name", n.Name, 0, maxUserName),
		checkLength("The source identity", n.SourceIdentity, 0, s.maxSourceIdentity()),
		checkLength("The subject", n.Subject, 0, s.maxSourceIdentity()),
		s.checkTags(n.Tags),
		checkTransitive(n.TransitiveTags),
		s.checkSessionPolicies(n),
		s.checkIssuer(n.Issuer),
	); err != nil {
		return err
	}
	if n.Parent.Kind == iam.KindRole && n.Person == (iam.Person{}) && s.view.Level() >= iam.BeginnerLevel {
		n.Person.Subject = s.beginner(n.Issuer)
	}
	if n.Expires <= n.Issued {
		return iam.Errorf(iam.ValidationError, "The session would expire at %s, before it begins at %s.", n.Expires.ISO(), n.Issued.ISO())
	}
	n.NeedsUser = isSignIn(n) && s.isMapped(n.Parent, providerOf(n))
	s.put(iam.Change{Session: n})
	return nil
}

// checkIssuer refuses what was asked for with a key or session that was revoked before it takes effect: the revocation
// also ended the sessions that there were, and does not cover another, or a new key.
func (s *step) checkIssuer(issuer iam.AccessKeyID) *iam.Error {
	if issuer == "" || s.view.Level() < iam.IssuerLevel {
		return nil
	}
	if before, ok := s.view.Session(issuer); ok && s.active(before.Parent) {
		return nil
	}
	if key, ok := s.view.AccessKey(issuer); ok && key.Status == iam.Active {
		if u := s.userOf(key); u == nil || u.Status == iam.Active {
			return nil
		}
	}
	return revoked(issuer)
}

func revoked(signer iam.AccessKeyID) *iam.Error {
	return iam.Errorf(iam.InvalidClientTokenID, "The access key %s, which signed the request, was revoked during the request.", signer)
}

// active reports whether the sessions of a parent may be used.
func (s *step) active(parent iam.Ref) bool {
	switch parent.Kind {
	case iam.KindUser:
		u, ok := s.view.User(parent.Account, parent.Name)
		return ok && u.Status == iam.Active
	case iam.KindServiceAccount:
		sa, ok := s.view.ServiceAccount(iam.AccessKeyID(parent.Name))
		return ok && sa.Status == iam.Active && s.active(sa.ParentRef())
	}
	return true
}

// beginner says whose a key or session is that begins one of a role, which may last longer than either: the unique id
// of a user, or what [iam.Session.Beginner] says. It is empty if nobody is known.
func (s *step) beginner(issuer iam.AccessKeyID) string {
	if before, ok := s.view.Session(issuer); ok {
		return before.Beginner()
	}
	key, ok := s.view.AccessKey(issuer)
	if !ok {
		return ""
	}
	if u := s.userOf(key); u != nil {
		return string(u.ID)
	}
	return ""
}

// userOf returns the user who has a key, also one of a service account; nil: it is the root's.
func (s *step) userOf(key *iam.AccessKey) *iam.User {
	owner := key.Owner
	if sa, ok := s.view.ServiceAccount(key.ID); ok {
		owner = sa.ParentRef()
	}
	u, _ := s.view.User(owner.Account, owner.Name)
	return u
}

// maxSourceIdentity has room for the subject of a token from cluster version 10 on.
func (s *step) maxSourceIdentity() int {
	if s.view.Level() < iam.SubjectLevel {
		return maxUserName
	}
	return 1024
}

// bindParent makes sure that the parent is still the one that the proposer saw: a
// namesake that was created meanwhile is somebody else.
func (s *step) bindParent(n *iam.Session) *iam.Error {
	var id iam.UniqueID
	switch n.Parent.Kind {
	case iam.KindUser:
		u, err := s.user(n.Parent)
		if err != nil {
			return err
		}
		n.Parent, id = u.Ref(), u.ID
	case iam.KindRole:
		r, err := s.role(n.Parent)
		if err != nil {
			return err
		}
		n.Parent, id = r.Ref(), r.ID
	case iam.KindServiceAccount:
		sa, _, err := s.serviceAccount(n.Parent)
		if err != nil {
			return err
		}
		u, err := s.user(sa.ParentRef())
		if err != nil {
			return err
		}
		n.Parent, id = sa.Ref(), u.ID
	case iam.KindRoot:
		if err := s.checkAccount(n.Parent.Account); err != nil {
			return err
		}
		n.Parent.Name, id = "", iam.UniqueID(n.Parent.Account)
	default:
		return wantKind(n.Parent, iam.KindUser, iam.KindRole, iam.KindServiceAccount, iam.KindRoot)
	}
	if n.ParentID != id {
		return iam.Errorf(iam.NoSuchEntity, "The %s %s with unique ID %s no longer exists. Authenticate again.", n.Parent.Kind, n.Parent.Name, n.ParentID)
	}
	return nil
}

func checkTransitive(keys []string) *iam.Error {
	if len(keys) > maxTags {
		return tooMany("TransitiveTagKeys", maxTags)
	}
	for _, key := range keys {
		if err := checkLength("A transitive tag key", key, 1, maxTagKey); err != nil {
			return err
		}
	}
	return nil
}

func (s *step) checkSessionPolicies(n *iam.Session) *iam.Error {
	total := 0
	for _, document := range n.Policies {
		if err := s.checkDocument(n.Parent.Account, document); err != nil {
			return err
		}
		total += len(document)
	}
	limit := maxSessionPolicies
	if n.Kind == iam.SessionFederated && n.Entry() != "" && s.view.Level() >= iam.SignInLevel { // the policies of an LDAP user's groups
		limit = mostAttached
	}
	if total > maxDocuments || len(n.PolicyARNs) > limit {
		return iam.Errorf(iam.PackedPolicyTooLarge, "The session has %d managed policies and %d bytes of inline policies; the limits are %d policies and %d bytes.", len(n.PolicyARNs), total, limit, maxDocuments)
	}
	for _, arn := range n.PolicyARNs {
		if err := s.attachable(arn); err != nil {
			return err
		}
	}
	return nil
}

// revokeSessions ends one session, or those of a parent that were issued before an
// instant, up to maxChanges of them: the caller repeats while Count is that much.
func (s *step) revokeSessions(c iam.RevokeSessions) *iam.Error {
	if c.Key != "" {
		if _, ok := s.view.Session(c.Key); !ok {
			return iam.Errorf(iam.NoSuchEntity, "The session with access key id %s cannot be found.", c.Key)
		}
		s.endSession(c.Key)
		return nil
	}
	for session := range s.view.SessionsOf(c.Parent) {
		if s.count >= maxChanges {
			break
		}
		if session.Issued < c.IssuedBefore {
			s.endSession(session.Key)
		}
	}
	return nil
}

// expireSessions tidies up, soonest expired first.
func (s *step) expireSessions(c iam.ExpireSessions) *iam.Error {
	most := min(int(c.Max), maxChanges)
	for session := range s.view.Expiring(c.Cutoff) {
		if s.count >= most {
			break
		}
		s.endSession(session.Key)
	}
	return nil
}

func (s *step) endSession(key iam.AccessKeyID) {
	s.delete(iam.TableSessions, "", string(key))
	s.count++
}
