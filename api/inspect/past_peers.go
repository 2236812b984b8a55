package inspect

// This file lets users share an evaluation. A change of the bucket's policy concerns every user, so without it, ten such changes with
// 50,000 users take more than twice the CPU time.

import (
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
)

// maxPastClasses bounds the memory if each user has other policies.
const maxPastClasses = 1000

// isPlainUser reports whether an identity is a local user whom only the text of policies can tell from others. A linked user can inherit
// a permissions boundary, and a Deny that names another user.
func isPlainUser(who *authz.Identity) bool {
	u := who.User
	isLocal := u != nil && who.ServiceAccount == nil && who.Role == nil && u.Role == "" && u.DN == ""
	return isLocal && u.Boundary == "" && len(u.DenyGroups)+len(u.DenyUsers) == 0
}

// isAnyUser reports whether the bucket policy and the service control policies treat a plain user like all that they do not name.
func (a *audience) isAnyUser(arn iam.ARN) bool { return a.uniform && !a.named[arn] }

// findClass returns a key that is equal for the users whom no relevant policy tells apart. then is the identity at some time. The key is
// valid until the next use of w.class.
func (w *pastWalk) findClass(who, then *authz.Identity) (key []byte, hasClass bool) {
	if !isPlainUser(who) || !w.audience.isAnyUser(who.Principal.ARN) {
		return nil, false
	}
	w.class = w.class[:0]
	for i, p := range who.Policies.Identity {
		if !w.audience.scopes.of(p.Document).Uniform {
			return nil, false
		}
		w.class = appendTexts(w.class, p.Name, p.Document, then.Policies.Identity[i].Document)
	}
	return w.class, true
}

// peers are plain users with the same relevant policies and groups, none of which expires within the walk's period. Unlike a class, they
// stay known while the bucket changes, so that the walk need not look at their records again.
type peers struct {
	isExamined bool
	version    int // of the walk, when one of them was examined
	finding    finding
}

// findPeers returns the peers of an identity, or nil. They are valid until a change affects the principal.
func (w *pastWalk) findPeers(who *authz.Identity) *peers {
	a := w.audience
	if !isPlainUser(who) || who.Refused(w.last) != authz.NoFault {
		return nil
	}
	who = a.scopes.narrow(who, a.bucket)
	if len(listStarts(who, w.since, w.last)) > 1 {
		return nil
	}
	w.class = w.class[:0]
	for _, p := range who.Policies.Identity {
		if !a.scopes.of(p.Document).Uniform {
			return nil
		}
		w.class = appendTexts(w.class, p.Name, p.Document)
	}
	for _, name := range who.User.MemberOf() {
		if !a.groupRelevance(name).covers {
			continue
		}
		if iam.ExpiresOf(who.User.GroupsUntil, name) != 0 {
			return nil
		}
		w.class = appendTexts(append(w.class, '|'), name)
	}
	found := w.peers[string(w.class)]
	if found == nil && len(w.peers) < maxPastClasses {
		found = new(peers)
		w.peers[string(w.class)] = found
	}
	return found
}

func (w *pastWalk) isLikePeers(p *pastPrincipal) bool {
	return p.peers != nil && w.audience.isAnyUser(p.arn)
}

// addAsPeer is addPrincipal for a user who is like its peers. It examines only the first of them after a change.
func (w *pastWalk) addAsPeer(p *pastPrincipal, from iam.Time) {
	if !p.peers.isExamined || p.peers.version != w.version {
		*p.peers = peers{isExamined: true, version: w.version}
		if all := w.examine(new(newAccessor(w.Call, p.ref)), from, p.to); len(all) > 0 {
			p.peers.finding = all[0]
		}
	}
	f := p.peers.finding
	f.from = from
	w.addFinding(p, rowKey{kind: p.ref.Kind.String(), name: p.ref.Name, id: p.id}, f, p.to)
}
