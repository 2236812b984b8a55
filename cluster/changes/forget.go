package changes

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// erasures holds the erasure requests, each of which applies to all entries before an index.
//
// A request names an account and the digest of a string that its caller may have chosen: a user name can look like an account
// ID. A digest therefore matches only users, credentials and callers of that account. Account records match only a request for the
// whole account, and limits match only through the record of their user.
type erasures struct {
	before map[iam.Forgotten]iam.Index
	limits map[string]iam.Index // likewise, by the folded names of limits

	// The ID of a password is its user's name, and the entry that creates an access key lacks the owner's unique ID.
	unclear   map[iam.Ref][]createdKey // keys with an erased ID, until the scan reaches a record of the owner
	namesakes map[createdKey]bool      // the subset of those keys whose owner is not erased
}

type createdKey struct {
	at iam.Index
	id iam.AccessKeyID
}

// isErasure reports whether an entry contains an erasure request.
func isErasure(e iam.HistoryEntry) bool {
	return slices.ContainsFunc(e.Changed, func(c iam.Changed) bool { _, is := c.Forgets(); return is })
}

// AsidePrefix starts the names of the folders in a data directory to which a rejoin moves the files of the former cluster.
const AsidePrefix = "former-"

// Forget applies the erasure requests in the log to the log and to the histories of former clusters; see [iam.Forget]. It does
// nothing if none has arrived since the last call.
func (l *Log) Forget() error {
	_, through := l.Reach()
	if !l.erasurePending.Swap(false) {
		l.erasedThrough.Store(uint64(through))
		return nil
	}
	requests, err := l.erase(nil)
	if err == nil && len(requests) > 0 {
		err = l.eraseFormer(requests)
	}
	if err != nil {
		l.erasurePending.Store(true)
		return fmt.Errorf("forget: %w", err)
	}
	l.erasedThrough.Store(uint64(through))
	return nil
}

// ErasedThrough returns the index up to which [Log.Forget] has applied all erasure requests.
func (l *Log) ErasedThrough() iam.Index { return iam.Index(l.erasedThrough.Load()) }

// erase applies the log's own erasure requests, and those of another log to all entries. It returns all requests.
func (l *Log) erase(foreign []iam.Forgotten) ([]iam.Forgotten, error) {
	all := erasures{
		before: map[iam.Forgotten]iam.Index{}, limits: map[string]iam.Index{},
		unclear: map[iam.Ref][]createdKey{}, namesakes: map[createdKey]bool{},
	}
	for _, request := range foreign {
		all.before[request] = ^iam.Index(0)
	}
	for e, err := range l.backward(^iam.Index(0), true) { // a repair makes the erasure pending again
		if err != nil {
			return nil, err
		}
		all.collect(&e)
	}
	if len(all.before) == 0 {
		return nil, nil
	}
	if err := l.Rewrite(all.applyTo); err != nil {
		return nil, err
	}
	return slices.Collect(maps.Keys(all.before)), l.eraseCopies(slices.Max(slices.Collect(maps.Values(all.before))))
}

// eraseFormer applies erasure requests to the histories that were set aside. Their indexes are those of other Raft logs.
func (l *Log) eraseFormer(requests []iam.Forgotten) error {
	data, name := filepath.Split(filepath.Clean(l.dir))
	folders, err := os.ReadDir(filepath.Clean(data))
	for _, f := range folders {
		dir := filepath.Join(data, f.Name(), name)
		if !strings.HasPrefix(f.Name(), AsidePrefix) || !f.IsDir() {
			continue
		}
		if _, missing := os.Stat(dir); errors.Is(missing, fs.ErrNotExist) {
			continue
		}
		former := New(dir, Retention{})
		failed := former.Open()
		if failed == nil {
			_, failed = former.erase(requests)
		}
		err = errors.Join(err, failed, former.Close())
	}
	return err
}

// collect records an entry's erasure requests, and the owners that it reveals for newer requests. Entries are passed newest first.
func (w erasures) collect(e *iam.HistoryEntry) {
	for i := range e.Changed {
		r := &e.Changed[i]
		if g, is := r.Forgets(); is && w.before[g] == 0 { // the newest counts
			w.before[g] = e.Index
		}
		if k := r.Is.AccessKey; k != nil && r.Was.Delete != nil && k.Owner.Kind == iam.KindUser && w.matchesText(k.Owner.Account, string(k.ID), e.Index) {
			owner := iam.Ref{Account: k.Owner.Account, Name: iam.Fold(k.Owner.Name)}
			w.unclear[owner] = append(w.unclear[owner], createdKey{e.Index, k.ID})
		}
	}
	for i := range e.Changed {
		r := &e.Changed[i]
		u := cmp.Or(r.Is.User, r.Was.User)
		if u == nil {
			continue
		}
		until, owner := w.erasedBefore(u.Account, string(u.ID)), iam.Ref{Account: u.Account, Name: iam.Fold(u.Name)}
		name := iam.Fold(u.LimitsName())
		if e.Index < until {
			w.limits[name] = max(w.limits[name], until)
		} else if r.Is.User != nil {
			for _, k := range w.unclear[owner] {
				w.namesakes[k] = true
			}
		}
		delete(w.unclear, owner)
	}
}

// applyTo removes erased records and names from an entry. It also removes the call's details, which may name the erased subject.
func (w erasures) applyTo(e *iam.HistoryEntry) (changed bool) {
	var left []iam.Changed
	for _, r := range e.Changed {
		if _, is := r.Forgets(); is {
			left = append(left, r)
			continue
		}
		// A bucket that moved between accounts stays in the history of the account that is not erased.
		was, is := w.matchesRecord(&r.Was, r.Owner, e.Index), w.matchesRecord(&r.Is, r.Owner, e.Index)
		moved := r.Was.Bucket != nil && r.Is.Bucket != nil && was != is
		switch {
		case moved && was:
			r.Was = iam.Change{Delete: &iam.Deletion{Table: iam.TableBuckets, Name: r.Is.Bucket.Name}}
		case moved:
			r.Is = iam.Change{Delete: &iam.Deletion{Table: iam.TableBuckets, Name: r.Was.Bucket.Name}}
		}
		changed = changed || was || is
		if moved || !was && !is {
			left = append(left, r)
		}
	}
	if changed {
		e.Changed, e.Call = left, nil
	}
	silent := len(e.Silent)
	e.Silent = slices.DeleteFunc(e.Silent, func(r iam.Restored) bool { return w.matchesRecord(&r.Change, r.Owner, e.Index) })
	changed = changed || len(e.Silent) < silent
	if e.Actor != iam.Somebody && w.matchesText(e.Actor.Account(), string(e.Actor), e.Index) {
		e.Actor, e.Call, changed = iam.Somebody, nil, true
	}
	return changed
}

// matchesRecord reports whether one side of a changed record must be erased. The owner comes from [iam.Changed].
func (w erasures) matchesRecord(r *iam.Change, owner iam.UniqueID, at iam.Index) bool {
	table, _, name := state.KeyOf(*r)
	account := state.AccountOf(r)
	switch {
	case table == iam.TableAccounts, table == iam.TableControls:
		return w.matchesText(iam.AccountID(name), "", at)
	case table == iam.TableLimits:
		id, ofAccount := strings.CutPrefix(name, iam.LimitsOfAccount(""))
		return at < w.limits[name] || ofAccount && w.matchesText(iam.AccountID(id), "", at)
	case account == "":
		return false
	case r.User != nil:
		return w.matchesText(account, string(r.User.ID), at)
	case r.AccessKey == nil && r.ServiceAccount == nil:
	case owner == "":
		return w.matchesText(account, name, at) && !w.namesakes[createdKey{at, iam.AccessKeyID(name)}]
	case strings.Contains(string(owner), ":") && w.matchesText(account, name, at): // the id of an SSO user changes with a sign-in
		return true
	}
	return w.matchesText(account, string(owner), at)
}

// matchesText reports whether an account's string must be erased from an entry. An empty string matches only the whole account.
func (w erasures) matchesText(account iam.AccountID, text string, at iam.Index) bool {
	return at < w.erasedBefore(account, text)
}

// erasedBefore returns the index before which an account's string must be erased.
func (w erasures) erasedBefore(account iam.AccountID, text string) iam.Index {
	whole := w.before[iam.Forgotten{Account: account}]
	if text == "" || len(w.before) == 0 {
		return whole
	}
	return max(whole, w.before[iam.Forgotten{Account: account, Digest: iam.DigestOf(text)}])
}
