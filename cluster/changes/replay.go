package changes

import (
	"slices"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/platform"
)

// resealed holds the secrets of entries that the Raft log is about to replay. The history may have re-encrypted them with a newer
// key, while the Raft log has them under a key that the node no longer has.
type resealed map[secretAt]iam.Sealed

// secretAt identifies a secret in the history. The time distinguishes the entries of two logs, for example after a recovery.
type secretAt struct {
	index   iam.Index
	command uint32
	time    iam.Time
	of      iam.AccessKeyID
	before  bool // in the record before the change
}

// secretsAfter returns the secrets of the entries after an index, back to the newest damaged file.
func (l *Log) secretsAfter(index iam.Index) (resealed, error) {
	all := resealed{}
	for e, err := range l.Backward(^iam.Index(0)) {
		if platform.IsFileFailure(err) {
			return nil, err
		}
		if err != nil || e.Index <= index {
			break
		}
		eachSecret(&e, func(at secretAt, secret *iam.Sealed) {
			if len(*secret) > 0 {
				all[at] = *secret
			}
		})
	}
	return all, nil
}

// restoreSecrets puts the saved secrets back into a replayed entry. Each secret is used once.
func (all resealed) restoreSecrets(e *iam.HistoryEntry) {
	if len(all) == 0 {
		return
	}
	eachSecret(e, func(at secretAt, secret *iam.Sealed) {
		if had, ok := all[at]; ok {
			*secret = had
			delete(all, at)
		}
	})
}

// eachSecret calls do for each secret of an entry. It copies the records first, because the state may share them.
func eachSecret(e *iam.HistoryEntry, do func(secretAt, *iam.Sealed)) {
	e.Changed = slices.Clone(e.Changed)
	for i := range e.Changed {
		for side, c := range []*iam.Change{&e.Changed[i].Was, &e.Changed[i].Is} {
			at := secretAt{index: e.Index, command: e.Command, time: e.Time, before: side == 0}
			switch {
			case c.AccessKey != nil:
				k := *c.AccessKey
				c.AccessKey, at.of = &k, k.ID
				do(at, &k.Secret)
			case c.Provider != nil && c.Provider.SignIn != nil:
				p, signIn := *c.Provider, *c.Provider.SignIn
				c.Provider, p.SignIn, at.of = &p, &signIn, p.SecretID()
				do(at, &signIn.Secret)
			}
		}
	}
}
