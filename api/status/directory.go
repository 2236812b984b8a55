package status

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/ldapsync"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

const (
	directoryProbeTime = 2 * time.Second
	maxCheckAge        = time.Hour
)

// directoryFacts describes the LDAP directory of one account.
type directoryFacts struct {
	account iam.AccountID
	probe   error               // why this node cannot query it now
	check   *iam.DirectoryCheck // nil: none is recorded
}

// readDirectories queries only the directory of the first account, because there may be thousands.
func readDirectories(c *call.Call) (all []directoryFacts) {
	directories := c.Node.Directories()
	for _, account := range slices.Sorted(maps.Keys(directories)) {
		f := directoryFacts{account: account}
		f.check, _ = c.View.DirectoryCheck(account)
		if account == c.View.Store().Account {
			ctx, cancel := context.WithTimeout(c.Context, directoryProbeTime)
			_, f.probe = directories[account].Check(ctx)
			cancel()
		}
		all = append(all, f)
	}
	return all
}

func (c *checker) checkDirectories() {
	const component = "LDAP directory"
	for _, d := range c.directories {
		name, check := string(d.account), cmp.Or(d.check, &iam.DirectoryCheck{})
		last, age := "no complete check of its users is recorded", c.now.Sub(cmp.Or(check.Completed, check.First).Go())
		if check.Completed != 0 {
			last = "the last complete check of its users was at " + check.Completed.ISO()
		}
		switch {
		case d.check != nil && age > ldapsync.DirectoryLease && check.Problem != "":
			c.add(component, name, v1.StateOutage, "%s, so unconfirmed users are suspended: %s", last, check.Problem)
		case d.probe != nil:
			c.add(component, name, v1.StateWarning, "logins fail, and no user is offboarded: %v; %s", d.probe, last)
		case check.Problem != "":
			c.add(component, name, v1.StateWarning, "%s; %s", check.Problem, last)
		case d.check == nil:
			c.add(component, name, v1.StateUnknown, "%s", last)
		case age > maxCheckAge:
			c.add(component, name, v1.StateWarning, "%s: see the log of the leader", last)
		default:
			c.add(component, name, v1.StateOK, "%s", last)
		}
	}
}
