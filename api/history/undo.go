package history

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/fsm"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
)

// Undo takes changes back, or says what that would do.
func Undo(c *call.Call, in *v1.ChangesToUndo) (*v1.Undone, error) {
	s, err := see(c)
	if err != nil {
		return nil, err
	}
	if err := mayTakeBack(c); err != nil {
		return nil, err
	}
	u := undoingIn(s)
	if err := u.choose(in.Changes); err != nil {
		return nil, err
	}
	answer := &v1.Undone{Changes: []v1.PastChange{}, Effects: []v1.Effect{}}
	for i := range u.chosen {
		x := describe(&u.chosen[i])
		x.Effects = []v1.Effect{}
		answer.Changes = append(answer.Changes, x)
	}
	return u.carryOut(answer, in.DryRun)
}

// mayTakeBack refuses to put records back while a node of the store does not know how.
func mayTakeBack(c *call.Call) error {
	if level := wire.LevelOf(iam.Restore{}); c.View.Level() < level {
		return iam.Errorf(iam.ServiceUnavailable, "Changes can be taken back once all nodes of the store have been upgraded: it is at cluster version %d, and needs %d.", c.View.Level(), level)
	}
	return nil
}

// carryOut puts the records back as they are to be, or says what that would do.
func (u *undoing) carryOut(answer *v1.Undone, dryRun bool) (*v1.Undone, error) {
	c := u.Call
	cmd, err := u.command()
	if err != nil {
		return nil, err
	}
	answer.Stays, answer.InTheWay = u.stays, u.inTheWay
	if len(cmd.Records) == 0 {
		return answer, u.blocked(dryRun)
	}
	answer.Effects, answer.More = u.effectsOf(u.effects(cmd))
	if len(u.inTheWay) > 0 {
		return answer, u.blocked(dryRun)
	}
	tried := fsm.Rehearse(c.View, c.Now)
	if refused := tried.Do(cmd); refused != nil {
		answer.InTheWay = []string{refused.Message}
		if dryRun {
			return answer, nil
		}
		return nil, refused
	}
	if err := cmp.Or(c.MayByHand(cmd, tried), u.mayLimit(u.effects(cmd))); err != nil || dryRun {
		return answer, err
	}
	c.Token = "" // what was refused for what was in the way may be possible now
	for _, part := range inParts(cmd) {
		if err := c.Propose(part); err != nil {
			return nil, err
		}
	}
	return answer, nil
}

// inParts splits a command that is too large for one entry, or that both sets and removes limits. A command does not see its own
// changes: it would remove [iam.FlagLimits] with what it takes for the last limits.
func inParts(cmd iam.Restore) []iam.Restore {
	if !slices.ContainsFunc(cmd.Records, func(r iam.Restored) bool { return r.Change.Limited != nil }) {
		return wire.RestoreParts(cmd)
	}
	var first, last iam.Restore
	for _, r := range cmd.Records {
		if d := r.Change.Delete; d != nil && d.Table == iam.TableLimits {
			last.Records = append(last.Records, r)
		} else {
			first.Records = append(first.Records, r)
		}
	}
	return append(wire.RestoreParts(first), wire.RestoreParts(last)...)
}

// blocked refuses to change anything while something is in the way.
func (u *undoing) blocked(dryRun bool) error {
	if dryRun || len(u.inTheWay) == 0 {
		return nil
	}
	return iam.Errorf(iam.DeleteConflict, "Nothing was changed. %s", strings.Join(u.inTheWay, " "))
}

// place names a record as package state does.
type place struct {
	table   iam.Table
	account iam.AccountID
	name    string
}

func placeOf(c iam.Change) place {
	table, account, name := state.KeyOf(c)
	return place{table, account, name}
}

// undoing collects the records as they are to be.
type undoing struct {
	sight
	chosen  []iam.HistoryEntry // newest first
	later   map[place][]string // changes of each record that are not chosen, and come behind one that is
	moved   map[place]string   // likewise, of users and roles that came, went or got another name
	targets map[place]*target
	order   []place

	stays, inTheWay []string
}

func undoingIn(s sight) *undoing {
	return &undoing{sight: s, later: map[place][]string{}, moved: map[place]string{}, targets: map[place]*target{}}
}

type target struct {
	now, to iam.Change
	owner   iam.UniqueID
}

// callTime is for how long one call may make changes.
const callTime = time.Minute

// choose reads back to the changes with the ids, and takes each back as it comes.
func (u *undoing) choose(ids []string) error {
	if len(ids) == 0 {
		return iam.Errorf(iam.ValidationError, "No changes are named. GET /v1/history lists them with their ids.")
	}
	if err := u.current(); err != nil {
		return err
	}
	found, until := make(map[string]string, len(ids)), iam.Time(0)
	for e, err := range u.Node.History.Backward(^iam.Index(0)) {
		if err != nil {
			return fmt.Errorf("read the history: %w", err)
		}
		if err := u.Context.Err(); err != nil {
			return call.Unavailable(err)
		}
		if len(found) == len(ids) && e.Time < until {
			break
		}
		n := slices.IndexFunc(ids, func(id string) bool { return named(&e, id) })
		if n < 0 {
			u.note(&e)
			continue
		}
		if _, _, notIndex := parseID(ids[n]); notIndex == nil && found[ids[n]] != "" {
			return iam.Errorf(iam.ValidationError, "%s are several changes: say %s, %s.0 or another one that the history lists.", ids[n], found[ids[n]], ids[n])
		}
		found[ids[n]], until = idOf(&e), e.Time.Add(-callTime)
		if request, err := u.reopen(&e); err != nil {
			return err
		} else if request != "" && !slices.Contains(ids, request) {
			ids = append(ids, request)
			found[request] = idOf(&e)
		}
		seen := u.of(&e)
		if len(seen) != len(e.Changed) {
			return missing(ids[n])
		}
		u.chosen = append(u.chosen, e)
		u.takeBack(&e)
	}
	for _, id := range ids {
		if found[id] == "" {
			return missing(id)
		}
	}
	return nil
}

// reopen goes on in the account that a change has deleted. It returns the id of the call, which may have taken several changes, and
// has disabled the account before.
func (u *undoing) reopen(e *iam.HistoryEntry) (request string, err error) {
	for i := range e.Changed {
		a := e.Changed[i].Was.Account
		if a == nil || e.Changed[i].Is.Delete == nil || !u.store || u.Caller.Account == a.ID {
			continue
		}
		if u.Caller.Inside {
			return "", iam.Errorf(iam.ValidationError, "Several of the changes have deleted accounts. Take back one of them at a time.")
		}
		if err := u.EnterDeleted(a.ID); err != nil {
			return "", err
		}
		request = describe(e).Request
	}
	return request, nil
}

func missing(id string) error {
	return iam.Errorf(iam.NoSuchEntity, "The history has no change %s that you may take back. It may be older than the history, or also be about other accounts.", id)
}

// current waits until the history is where the call's view is.
func (u *undoing) current() error {
	for range 20 {
		if _, to := u.Node.History.Reach(); to >= u.View.Index() {
			return nil
		}
		select {
		case <-time.After(50 * time.Millisecond):
		case <-u.Context.Done():
			return call.Unavailable(u.Context.Err())
		}
	}
	return call.Unavailable(errors.New("the history of this node is not complete yet; ask another node"))
}

// note remembers a change that stays.
func (u *undoing) note(e *iam.HistoryEntry) {
	for i := range e.Changed {
		r := &e.Changed[i]
		at := placeOf(r.Is)
		u.later[at] = append(u.later[at], idOf(e))
		if r.Was.Delete != nil || r.Is.Delete != nil {
			u.moved[at] = idOf(e)
		}
	}
}

// takeBack works one change out on top of those that were made behind it.
func (u *undoing) takeBack(e *iam.HistoryEntry) {
	arns := renamed(e)
	gone := map[place]bool{}
	for i := range e.Changed {
		if r := &e.Changed[i]; r.Is.Delete != nil {
			gone[placeOf(r.Is)] = true
		}
	}
	for i := range e.Changed {
		r := &e.Changed[i]
		at := placeOf(r.Is)
		if follows(r, arns) || r.Is.Table() == iam.TableControls || limitsFlag(r) { // which follow from accounts and limits
			continue
		}
		t := u.targets[at]
		if t == nil {
			now := u.View.Inverse(r.Is)
			t = &target{now: now, to: now}
			u.targets[at], u.order = t, append(u.order, at)
		}
		t.owner = cmp.Or(r.Owner, t.owner)
		if reason := u.keep(e, r, t, gone); reason != "" {
			u.stays = append(u.stays, reason)
			continue
		}
		u.back(e, r, t)
	}
}

// back sets what a record is to be.
func (u *undoing) back(e *iam.HistoryEntry, r *iam.Changed, t *target) {
	name, later := placeName(r), ""
	if who, limits := u.limited(r, e.Changed); limits {
		name = "A limit of " + nameOf(who)
	}
	if ids := u.later[placeOf(r.Is)]; len(ids) > 0 {
		later = ": see " + changes(ids)
	}
	block := func(format string, args ...any) {
		u.inTheWay = append(u.inTheWay, fmt.Sprintf(format, args...)+later+".")
	}
	is := t.to.Delete == nil
	switch {
	case r.Is.Delete != nil && is:
		was := r.Was
		if a := was.Account; a != nil { // which was disabled before it was deleted
			as := *a
			as.Status, was.Account = t.to.Account.Status, &as
		}
		if !unchanged(was, t.to) {
			block("%s exists again", name)
		}
	case r.Is.Delete != nil && later != "":
		block("%s was changed since", name)
	case r.Is.Delete != nil:
		t.to = r.Was
		u.trusts(r)
	case r.Was.Delete != nil && !is:
	case r.Was.Delete != nil && !unchanged(r.Is, t.to):
		block("%s was changed since", name)
	case r.Was.Delete != nil:
		t.to = r.Was
	case !is:
		block("%s was deleted since", name)
	default:
		to, conflicts := merge(r.Was, r.Is, t.to)
		if len(conflicts) > 0 {
			block("%s was changed since in %s", name, strings.Join(conflicts, " and "))
		}
		t.to = to
	}
}

// mostNamed is how many changes a message names.
const mostNamed = 5

// changes names some, the oldest first.
func changes(ids []string) string {
	ids = slices.Clone(ids)
	slices.Reverse(ids)
	if len(ids) > mostNamed {
		ids = append(ids[:mostNamed], "others")
	}
	if len(ids) == 1 {
		return "change " + ids[0]
	}
	return "changes " + strings.Join(ids, ", ")
}

// keep says why a credential stays as it is, although the change is taken back. Those that ended for themselves are not to come back
// with something else, and those that their user ended are the user's affair.
func (u *undoing) keep(e *iam.HistoryEntry, r *iam.Changed, t *target, gone map[place]bool) string {
	k, sa := r.Was.AccessKey, r.Was.ServiceAccount
	if k == nil && sa == nil || t.to.Delete == nil && r.Is.Delete != nil {
		return ""
	}
	id, parent := iam.AccessKeyID(""), iam.Ref{}
	if sa != nil {
		id, parent = sa.Key, sa.ParentRef()
	} else if id, parent = k.ID, k.Owner; parent.Kind == iam.KindServiceAccount {
		parent = u.parentOf(e, id)
	}
	what := "Access key"
	if sa != nil {
		what = "Service account"
	} else if k.Owner.Kind == iam.KindServiceAccount {
		what = ""
	}
	later := u.later[place{iam.TableAccessKeys, "", string(id)}] // which service accounts have, too
	byUser := e.Actor.Account() == parent.Account && iam.Fold(entity.UserOf(e.Actor)) == iam.Fold(parent.Name) && !gone[place{iam.TableUsers, parent.Account, iam.Fold(parent.Name)}]
	switch {
	case r.Is.Delete != nil && u.isLink(e, id):
		return stays(what, id, "it signs a link, which has ended for good.")
	case len(later) > 0:
		return stays(what, id, fmt.Sprintf("it was changed since, for itself: see %s.", changes(later)))
	case r.Is.Delete != nil && !u.opens(e, id):
		return stays(what, id, "its secret was encrypted with an encryption key that the store has no longer.")
	case byUser && (u.Caller.Account != parent.Account || !u.Caller.Is(parent.Name)):
		return stays(what, id, fmt.Sprintf("user %s has ended it, who alone can take that back.", parent.Name))
	}
	return ""
}

// opens reports whether the store can still use the secret of an access key.
func (u *undoing) opens(e *iam.HistoryEntry, id iam.AccessKeyID) bool {
	for i := range e.Changed {
		if k := e.Changed[i].Was.AccessKey; k != nil && k.ID == id {
			_, err := u.Node.Secrets.OpenSecret(id, k.Secret)
			return err == nil
		}
	}
	return true
}

// silent is the reason of the key of a service account, which is told of once.
const silent = "-"

func stays(what string, id iam.AccessKeyID, why string) string {
	if what == "" {
		return silent
	}
	return fmt.Sprintf("%s %s stays as it is: %s", what, id, why)
}

// parentOf returns the user of a service account that a change is about.
func (u *undoing) parentOf(e *iam.HistoryEntry, id iam.AccessKeyID) iam.Ref {
	if sa := u.serviceAccountIn(e, id); sa != nil {
		return sa.ParentRef()
	}
	return iam.Ref{}
}

func (u *undoing) isLink(e *iam.HistoryEntry, id iam.AccessKeyID) bool {
	sa := u.serviceAccountIn(e, id)
	return sa != nil && sa.IsLink()
}

func (u *undoing) serviceAccountIn(e *iam.HistoryEntry, id iam.AccessKeyID) *iam.ServiceAccount {
	for i := range e.Changed {
		if sa := e.Changed[i].Was.ServiceAccount; sa != nil && sa.Key == id {
			return sa
		}
	}
	sa, _ := u.View.ServiceAccount(id)
	return sa
}

// trusts looks at whom the policy of a role or bucket names that comes back: a name may mean somebody else by now.
func (u *undoing) trusts(r *iam.Changed) {
	var names *iam.Names
	switch {
	case r.Was.Role != nil:
		names = r.Was.Role.Named
	case r.Was.Bucket != nil:
		names = r.Was.Bucket.Named
	}
	for _, n := range names.All() {
		table, path := iam.TableUsers, strings.Split(n.Now.Resource(), "/")
		if path[0] == "role" {
			table = iam.TableRoles
		}
		if id := u.moved[place{table, n.Now.Account(), iam.Fold(path[len(path)-1])}]; id != "" {
			u.inTheWay = append(u.inTheWay, fmt.Sprintf("The policy of %s names %s, who is somebody else since change %s.", placeName(r), n.Now, id))
		}
	}
}

// renamed are the ARNs of users and roles that a change has given another name, by what stood for them before.
func renamed(e *iam.HistoryEntry) map[string]string {
	was, is := map[iam.UniqueID]iam.ARN{}, map[iam.UniqueID]iam.ARN{}
	add := func(to map[iam.UniqueID]iam.ARN, c *iam.Change) {
		if c.User != nil {
			to[c.User.ID] = c.User.ARN()
		} else if c.Role != nil {
			to[c.Role.ID] = c.Role.ARN()
		}
	}
	for i := range e.Changed {
		add(was, &e.Changed[i].Was)
		add(is, &e.Changed[i].Is)
	}
	arns := map[string]string{}
	for id, arn := range was {
		if now := cmp.Or(is[id], iam.ARN(id)); now != arn {
			arns[string(arn)] = string(now)
		}
	}
	for id, arn := range is {
		if was[id] == "" {
			arns[string(id)] = string(arn)
		}
	}
	return arns
}

// follows reports whether the policy of a role or bucket has changed only because somebody whom it names has another name, or is
// gone or back. The store does the same when that is taken back.
func follows(r *iam.Changed, arns map[string]string) bool {
	if len(arns) == 0 || r.Was.Delete != nil || r.Is.Delete != nil {
		return false
	}
	to := func(name string) string { return cmp.Or(arns[name], name) }
	switch {
	case r.Was.Role != nil:
		was := *r.Was.Role
		was.Trust, was.Named = policy.RenamePrincipals(was.Trust, to), r.Is.Role.Named
		return unchanged(r.Is, iam.Change{Role: &was})
	case r.Was.Bucket != nil:
		was := *r.Was.Bucket
		was.Policy, was.Named = policy.RenamePrincipals(was.Policy, to), r.Is.Bucket.Named
		return unchanged(r.Is, iam.Change{Bucket: &was})
	}
	return false
}

// command has the records that are to be another than they are.
func (u *undoing) command() (cmd iam.Restore, err error) {
	u.stays = slices.DeleteFunc(u.stays, func(reason string) bool { return reason == silent })
	for _, at := range u.order {
		t := u.targets[at]
		if t.to.Delete != nil && t.now.Delete != nil || t.to.Delete == nil && t.now.Delete == nil && unchanged(t.to, t.now) {
			continue
		}
		switch {
		case t.to.Bucket != nil:
			if t.to, err = u.bucket(t); err != nil {
				return cmd, err
			}
		case t.to.Provider != nil && !u.Operator(): // whom the operator has to allow again
			p := *t.to.Provider
			p.Pending = p.Pending || t.now.Provider == nil || t.now.Provider.Pending
			t.to.Provider = &p
		case t.to.Account != nil && t.now.Delete != nil && t.to.Account.Status != iam.Active:
			u.stays = append(u.stays, fmt.Sprintf("Account %s comes back disabled, as it was.", t.to.Account.Name))
		}
		cmd.Records = append(cmd.Records, iam.Restored{Change: t.to, Owner: t.owner})
	}
	slices.SortStableFunc(cmd.Records, func(a, b iam.Restored) int {
		return cmp.Or(cmp.Compare(turn(a.Change), turn(b.Change)), cmp.Compare(placeOf(a.Change).name, placeOf(b.Change).name))
	})
	return cmd, nil
}

// turn orders records so that none needs a later one, if they are too many for one command: what others refer to comes first and goes
// last. A service account and its key, which have one name, stand together.
func turn(c iam.Change) int {
	n := slices.Index([]iam.Table{
		iam.TableAccounts, iam.TableLimits, iam.TablePolicies, iam.TableGroups, iam.TableRoles, iam.TableUsers, iam.TableAccessKeys, iam.TableProfiles, iam.TableBuckets,
	}, c.Table())
	switch {
	case c.Table() == iam.TableServiceAccounts:
		n = 6
	case c.AccessKey != nil && c.AccessKey.Owner.Kind == iam.KindRoot: // which comes back with its account alone
		n = 0
	}
	if c.Delete != nil {
		return 20 - n
	}
	return n
}

// bucket has the block of public access hold that there is now.
func (u *undoing) bucket(t *target) (iam.Change, error) {
	b := entity.Bucket{Bucket: *t.to.Bucket}
	own, block := entity.OwnPolicy(b.Policy)
	if t.now.Bucket != nil {
		_, block = entity.OwnPolicy(t.now.Bucket.Policy)
	}
	err := cmp.Or(entity.CheckPublic(u.Call, &b, own, block), entity.SetPolicy(u.Call, &b, own, block))
	return iam.Change{Bucket: &b.Bucket}, err
}

// effects are the records as they are and as they are to be.
func (u *undoing) effects(cmd iam.Restore) (all []iam.Changed) {
	for _, r := range cmd.Records {
		all = append(all, iam.Changed{Was: u.View.Inverse(r.Change), Is: r.Change})
	}
	return all
}
