package changes

import (
	"fmt"
	"slices"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// wishes are what is to be forgotten from all entries before an index.
type wishes map[iam.Forgotten]iam.Index

// isWish reports whether an entry says that something is to be forgotten.
func isWish(e iam.HistoryEntry) bool {
	return slices.ContainsFunc(e.Changed, func(c iam.Changed) bool { _, is := c.Forgets(); return is })
}

// Forget removes what is to be forgotten: see [iam.Forget]. It does nothing if no such wish has come since the last time.
func (l *Log) Forget() error {
	if !l.wished.Swap(false) {
		return nil
	}
	all := wishes{}
	for e, err := range l.Backward(^iam.Index(0)) {
		if err != nil {
			l.wished.Store(true)
			return fmt.Errorf("forget: %w", err)
		}
		for i := range e.Changed {
			if g, is := e.Changed[i].Forgets(); is && all[g] == 0 { // the newest counts
				all[g] = e.Index
			}
		}
	}
	if len(all) == 0 {
		return nil
	}
	if err := l.Rewrite(all.fulfil); err != nil {
		l.wished.Store(true)
		return err
	}
	return nil
}

// fulfil takes records and names out of an entry. What the call said goes with them: it may name whom it was about.
func (w wishes) fulfil(e *iam.HistoryEntry) (changed bool) {
	left := slices.DeleteFunc(slices.Clone(e.Changed), func(c iam.Changed) bool { return w.haveRecord(&c, e.Index) })
	if changed = len(left) < len(e.Changed); changed {
		e.Changed, e.Call = left, nil
	}
	if e.Actor != iam.Somebody && w.have(e.Actor.Account(), string(e.Actor), e.Index) {
		e.Actor, e.Call, changed = iam.Somebody, nil, true
	}
	return changed
}

func (w wishes) haveRecord(c *iam.Changed, at iam.Index) bool {
	if _, is := c.Forgets(); is {
		return false
	}
	if table, _, name := state.KeyOf(c.Is); table == iam.TableAccounts || table == iam.TableControls || table == iam.TableLimits {
		return w.haveOfStore(name, at)
	}
	for _, r := range []*iam.Change{&c.Was, &c.Is} {
		id := string(c.Owner)
		switch {
		case r.User != nil:
			id = string(r.User.ID)
		case r.AccessKey != nil:
			id = string(r.AccessKey.ID)
		case r.ServiceAccount != nil:
			id = string(r.ServiceAccount.Key)
		}
		if account := state.AccountOf(r); account != "" && (w.have(account, id, at) || w.have(account, string(c.Owner), at)) {
			return true
		}
	}
	return false
}

// haveOfStore is haveRecord for the store's own records about accounts and limits.
func (w wishes) haveOfStore(name string, at iam.Index) bool {
	digest := iam.DigestOf(name)
	for g, index := range w {
		whole := g.Digest == "" && (name == string(g.Account) || name == iam.LimitsOfAccount(g.Account))
		if at < index && (whole || g.Digest == digest) {
			return true
		}
	}
	return false
}

// have reports whether a text of an account is to be forgotten from an entry.
func (w wishes) have(account iam.AccountID, text string, at iam.Index) bool {
	return at < w[iam.Forgotten{Account: account}] || text != "" && at < w[iam.Forgotten{Account: account, Digest: iam.DigestOf(text)}]
}
