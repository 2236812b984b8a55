package call

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/api/effect"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// GrantKey identifies a policy or membership of a user, group or role, in the audit log and in [iam.Grantor]. For a membership,
// name is the group's unique id.
func GrantKey(holder iam.UniqueID, what effect.Aspect, name string) string {
	switch what {
	case effect.Attached:
		return iam.PolicyGrant(holder, iam.ARN(name))
	case effect.Inline:
		return iam.InlineGrant(holder, name)
	}
	return iam.GroupGrant(holder, iam.UniqueID(name))
}

// maxGrantsPerRecord is the maximum number of grants in one audit record.
const maxGrantsPerRecord = 1000

// newGrants returns the keys of the policies and memberships that the effects add. Extensions do not count.
func newGrants(effects []effect.Effect, after *state.View, now iam.Time) (all []string) {
	for _, e := range effects {
		given := (e.OldExpiry == 0 || e.OldExpiry <= now) && e.NewExpiry > now
		if !given || len(all) == maxGrantsPerRecord || e.Aspect != effect.Attached && e.Aspect != effect.Inline && e.Aspect != effect.Member {
			continue
		}
		if g, ok := after.Group(e.Subject.Account, e.Name); ok && e.Aspect == effect.Member {
			e.Name = string(g.ID)
		}
		all = append(all, GrantKey(e.SubjectID, e.Aspect, e.Name))
	}
	return all
}

// listAccounts returns the accounts that the effects concern.
func listAccounts(effects []effect.Effect) (all []iam.AccountID) {
	for _, e := range effects {
		if of := e.Subject.Account; of.Valid() && !slices.Contains(all, of) {
			all = append(all, of)
		}
	}
	return all
}

// Given holds when and by whom something was granted. It is zero if the audit log has no record of the grant.
type Given struct {
	Since string
	By    iam.ARN

	sequence uint64
}

const (
	// maxScannedRecords is how many of the newest audit records are searched.
	maxScannedRecords = 50_000
	givenChunk        = 1000
)

// grantCache indexes the grants in the newest audit records. An access review is requested page by page, and with the cache each
// record is read only once.
type grantCache struct {
	mu   sync.Mutex
	of   map[string]Given
	last uint64 // sequence number of the last record that was read
	hash string // of that record
}

// AccountInLog returns the caller's account as audit records name it. It is empty for the store's first account.
func (c *Request) AccountInLog() iam.AccountID {
	if c.Caller.Account == c.View.Store().Account {
		return ""
	}
	return c.Caller.Account
}

// Given returns the time and grantor for each [GrantKey]. If the error is not nil, some may be missing.
func (n *Node) Given(gifts []string) ([]Given, error) {
	k, found := &n.grants, make([]Given, len(gifts))
	k.mu.Lock()
	defer k.mu.Unlock()
	err := k.catchUp(n.Audit)
	for i, gift := range gifts {
		found[i] = k.of[gift]
	}
	return found, err
}

// catchUp reads the records that were appended since the last call.
func (k *grantCache) catchUp(log nodeapi.Auditor) error {
	newest, _ := log.Head()
	if err := k.check(log); err != nil {
		return err
	}
	oldest := newest - min(newest, maxScannedRecords)
	for k.last = max(k.last, oldest); k.last < newest; {
		entries, err := log.Read(k.last, givenChunk)
		if err != nil || len(entries) == 0 {
			return err
		}
		for _, e := range entries {
			if err := k.take(e); err != nil {
				return err
			}
		}
	}
	maps.DeleteFunc(k.of, func(_ string, g Given) bool { return g.sequence <= oldest })
	return nil
}

// check clears the cache if the log no longer has the last record that was read. A node truncates uncommitted records.
func (k *grantCache) check(log nodeapi.Auditor) error {
	if k.last > 0 {
		entries, err := log.Read(k.last-1, 1)
		if err != nil {
			return err
		}
		if len(entries) == 1 && entries[0].Hash == k.hash {
			return nil
		}
	}
	k.of, k.last = map[string]Given{}, 0
	return nil
}

func (k *grantCache) take(e audit.Entry) error {
	var r audit.Record
	if err := json.Unmarshal(e.Record, &r); err != nil {
		return fmt.Errorf("audit record: %w", err)
	}
	k.last, k.hash = r.Sequence, e.Hash
	for _, gift := range r.Gave {
		k.of[gift] = Given{r.Time, r.Caller, r.Sequence}
	}
	return nil
}
