package sidecar

import (
	"cmp"
	"strings"
	"sync"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/usagerows"
	"github.com/doorward/doorward/sidecar/protocol"
)

// maxPendingFirst and maxPendingOther are the maximum numbers of pending usage rows for the store's first account and for each other
// account. Separate caps keep a busy account from costing others detail while the store is unreachable. At the cap, rows are
// merged; see [usagerows]. 5,000 accounts at their caps take 270 MiB of memory.
const maxPendingFirst, maxPendingOther = 1 << 15, 128

// usage buffers the usage that gateways report until it is sent to the store.
type usage struct {
	mu sync.Mutex
	of map[iam.AccountID]*pendingUsage
}

// pendingUsage is the [usagerows.Table] of one account.
type pendingUsage struct {
	rows    map[iam.Usage]*iam.Usage // keyed by the row without its counters
	limiter usagerows.Limiter
}

func (p *pendingUsage) Len() int { return len(p.rows) }

func (p *pendingUsage) Has(one *iam.Usage) bool { return p.rows[one.Row()] != nil }

func (p *pendingUsage) Add(one *iam.Usage) {
	row := p.rows[one.Row()]
	if row == nil {
		row = new(one.Row())
		p.rows[*row] = row
	}
	row.Add(one)
}

func (p *pendingUsage) TakeAll() (all []iam.Usage) {
	for _, row := range p.rows {
		all = append(all, *row)
	}
	clear(p.rows)
	return all
}

func (u *usage) add(one *iam.Usage, most int) {
	u.mu.Lock()
	defer u.mu.Unlock()
	pending := u.of[one.Account]
	if pending == nil {
		if u.of == nil {
			u.of = make(map[iam.AccountID]*pendingUsage)
		}
		pending = &pendingUsage{rows: make(map[iam.Usage]*iam.Usage)}
		u.of[one.Account] = pending
	}
	pending.limiter.Add(pending, *one, most)
}

// Usage removes and returns pending rows; most is the maximum number. The caller must report them to the store.
func (a *Authorizer) Usage(most int) (all []iam.Usage) {
	u := &a.usage
	u.mu.Lock()
	defer u.mu.Unlock()
	for account, pending := range u.of {
		for key, row := range pending.rows {
			if len(all) == most {
				return all
			}
			all = append(all, *row)
			delete(pending.rows, key)
		}
		delete(u.of, account)
	}
	return all
}

// recordUsage records the usage in t for the account that is billed for it.
func (i *inquiry) recordUsage(t *protocol.Traffic) {
	row := iam.Usage{
		Hour: i.now.Hour(), Kind: kindOf(t.Action), Requests: uint64(t.Requests), Successes: uint64(t.Requests - min(t.Failed, t.Requests)), Received: t.Received, Sent: t.Sent,
	}
	if i.who != nil {
		p := &i.who.identity.Principal
		row.Account, row.Principal = p.Account, cmp.Or(p.RoleARN, p.UserARN, p.ARN)
		if u := i.who.identity.FederatedUser(); u != nil && u.Role != "" && len(u.Groups) > 0 { // the members of all mapped groups share a role
			row.Principal = u.ARN()
		}
	}
	if !t.Refused && t.Bucket != "" {
		row.Bucket = strings.Clone(t.Bucket)
		if row.Account = iam.AccountID(strings.Clone(t.Account)); row.Account == "" {
			row.Account = i.ownerOf(t.Bucket)
		}
	}
	if row.Account != "" { // an anonymous request that was denied or names no bucket has no account to bill
		i.authorizer.countUsage(&row)
	}
}

func (a *Authorizer) countUsage(row *iam.Usage) {
	most := maxPendingOther
	if a.reader(row.Account) == "" {
		most = maxPendingFirst
	}
	a.usage.add(row, most)
}

// UsageUnsent puts back rows that [Authorizer.Usage] returned but that could not be sent to the store.
func (a *Authorizer) UsageUnsent(rows []iam.Usage) {
	for n := range rows {
		a.countUsage(&rows[n])
	}
}

// kindOf returns the usage category of an action.
func kindOf(action string) iam.UsageKind {
	name, _ := strings.CutPrefix(action, "s3:")
	for _, k := range [...]struct {
		begins string
		kind   iam.UsageKind
	}{
		{"Get", iam.UsageRead}, {"Put", iam.UsageWrite}, {"Create", iam.UsageWrite}, {"List", iam.UsageList}, {"Delete", iam.UsageDelete}, {"Abort", iam.UsageDelete},
	} {
		if strings.HasPrefix(name, k.begins) {
			return k.kind
		}
	}
	return iam.UsageOther
}
