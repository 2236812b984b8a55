package replica

import (
	"cmp"
	"maps"
	"slices"
	"unique"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
)

const (
	// pastDays is how long a signature can name a day: presigned URLs live for seven days.
	pastDays = 8
	// maxOtherScopes keeps the invented regions of one access key from displacing the past days of all others.
	maxOtherScopes = 64
)

// keyTable holds signing keys in two parts with separate limits, because any client can invent a region or a past day. It is not safe
// for concurrent use.
type keyTable struct {
	config *Config
	view   func() *View

	// current has the keys for [wire.CurrentDays] and the configured regions, of Config.Keys access keys.
	current   map[iam.AccessKeyID]credentialKeys
	firstDate string // of those days
	// other has up to Config.Keys signing keys in total.
	other      map[iam.AccessKeyID]credentialKeys
	otherCount int
}

type credentialKeys struct {
	keys []heldKey
	used iam.Time // when a request last needed one of them
}

// heldKey is a [wire.SigningKey] in less than half of its memory.
type heldKey struct {
	scope    unique.Handle[wire.Scope]
	key      wire.DerivedKey
	isStrong bool
}

func (h heldKey) expand(id iam.AccessKeyID) wire.SigningKey {
	return wire.SigningKey{AccessKey: id, Scope: h.scope.Value(), Key: h.key, IsStrong: h.isStrong}
}

// with replaces any key of the same scope. The result has no spare capacity.
func (c credentialKeys) with(key heldKey) credentialKeys {
	others := slices.DeleteFunc(c.keys, func(h heldKey) bool { return h.scope == key.scope })
	c.keys = slices.Concat(others, []heldKey{key})
	return c
}

func (t *keyTable) clear() {
	t.current, t.other = map[iam.AccessKeyID]credentialKeys{}, map[iam.AccessKeyID]credentialKeys{}
	t.otherCount = 0
}

func (t *keyTable) find(id iam.AccessKeyID, scope wire.Scope) (wire.SigningKey, bool) {
	for _, keys := range [...][]heldKey{t.current[id].keys, t.other[id].keys} {
		for _, h := range keys {
			if h.scope.Value() == scope {
				return h.expand(id), true
			}
		}
	}
	return wire.SigningKey{}, false
}

// markUsed retains id.
func (t *keyTable) markUsed(id iam.AccessKeyID) {
	if c, ok := t.current[id]; ok {
		c.used = iam.At(t.config.Now())
		t.current[id] = c
	}
}

func (t *keyTable) add(keys ...wire.SigningKey) {
	t.expire()
	for _, key := range keys {
		held := heldKey{unique.Make(key.Scope), key.Key, key.IsStrong}
		if key.Scope.Date >= t.firstDate && slices.Contains(t.config.Regions, key.Scope.Region) {
			t.current[key.AccessKey] = t.current[key.AccessKey].with(held)
		} else {
			t.addOther(key.AccessKey, held)
		}
	}
	if len(t.current) > t.config.Keys+t.config.Keys/8 { // the slack makes the sorting rare
		t.trim()
	}
}

// addOther evicts at random.
func (t *keyTable) addOther(id iam.AccessKeyID, key heldKey) {
	for victim := range t.other {
		if t.otherCount < t.config.Keys {
			break
		}
		t.setOther(victim, nil)
	}
	keys := t.other[id].with(key).keys
	t.setOther(id, keys[max(0, len(keys)-maxOtherScopes):])
}

func (t *keyTable) setOther(id iam.AccessKeyID, keys []heldKey) {
	t.otherCount += len(keys) - len(t.other[id].keys)
	delete(t.other, id)
	if len(keys) > 0 {
		t.other[id] = credentialKeys{keys: keys}
	}
}

func (t *keyTable) delete(id iam.AccessKeyID) {
	delete(t.current, id)
	t.setOther(id, nil)
}

// trim evicts the credentials that are least likely to be used.
func (t *keyTable) trim() {
	v, now := t.view(), iam.At(t.config.Now())
	ranks := make(map[iam.AccessKeyID]iam.Time, len(t.current))
	for id, c := range t.current {
		ranks[id] = rankCredential(v, id, c.used, now)
	}
	ids := slices.SortedFunc(maps.Keys(ranks), func(a, b iam.AccessKeyID) int { return cmp.Compare(ranks[b], ranks[a]) })
	for _, id := range ids[t.config.Keys:] {
		delete(t.current, id)
	}
}

// rankCredential returns the time of a credential's last known use, or zero if it has expired. The store records no use of sessions.
func rankCredential(v *View, id iam.AccessKeyID, usedHere, now iam.Time) iam.Time {
	if v == nil {
		return 0
	}
	if k, ok := v.AccessKey(id); ok && (k.Expires == 0 || k.Expires > now) {
		return max(usedHere, k.LastUsed, k.Created-wire.RecentUse-1, 1)
	}
	if s, ok := v.Session(id); ok && s.Expires > now {
		return max(usedHere, now-wire.RecentUse)
	}
	return 0
}

// expire moves the keys of a past day to the other part, and drops those that no signature can name.
func (t *keyTable) expire() {
	first, _ := wire.CurrentDays(iam.At(t.config.Now()))
	if formatDay(first) == t.firstDate {
		return
	}
	t.firstDate = formatDay(first)
	for id, c := range t.current {
		c.keys = slices.DeleteFunc(c.keys, func(h heldKey) bool {
			hasEnded := h.scope.Value().Date < t.firstDate
			if hasEnded {
				t.addOther(id, h)
			}
			return hasEnded
		})
		t.current[id] = c
	}
	oldest := formatDay(first - pastDays)
	for id, c := range t.other {
		t.setOther(id, slices.DeleteFunc(c.keys, func(h heldKey) bool { return h.scope.Value().Date < oldest }))
	}
}

func formatDay(d iam.Day) string { return d.Time().Go().UTC().Format("20060102") }
