package status

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/ldap"
	"github.com/doorward/doorward/api/ldapsync"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/internal/health"
)

const (
	maxCheckAge    = time.Hour
	maxCompleteAge = 10 * time.Minute // a complete check that is older was not the last check
)

// directoryFacts describes the LDAP directory of one account.
type directoryFacts struct {
	account iam.AccountID
	probe   error               // why this node cannot query it now
	check   *iam.DirectoryCheck // nil: none is recorded

	isProbed       bool
	isUnconfigured bool // this node lacks the settings
}

// readDirectories queries only the directory of the first account, because there may be thousands.
func readDirectories(ctx context.Context, n *call.Node, v *state.View, mayReuse bool) (all []directoryFacts) {
	directories := n.Directories()
	for _, account := range slices.Sorted(maps.Keys(directories)) {
		f := directoryFacts{account: account}
		f.check, _ = v.DirectoryCheck(account)
		if account == v.Store().Account {
			f.probe = n.ProbeDirectory(ctx, directories[account], mayReuse)
			f.isProbed = true
		}
		all = append(all, f)
	}
	for c := range v.Table(iam.TableDirectoryChecks) {
		if check := c.DirectoryCheck; directories[check.Account] == nil {
			all = append(all, directoryFacts{account: check.Account, check: check, isUnconfigured: true})
		}
	}
	return all
}

func (c *checker) checkDirectories() {
	for _, d := range c.directories {
		name, check := string(d.account), cmp.Or(d.check, &iam.DirectoryCheck{})
		confirmed := cmp.Or(check.Completed, check.First)
		age := c.now.Sub(confirmed.Go())
		last := "no complete check of its users is recorded"
		if check.Completed != 0 {
			last = "the last complete check of its users was at " + check.Completed.ISO()
		}
		deadline := last
		if d.check != nil {
			deadline += "; unconfirmed users will be suspended at " + confirmed.Add(ldapsync.DirectoryLease).ISO()
		}
		found := append(c.findDifferentSettings(check), findInCheck(check, deadline)...)
		switch {
		case check.Expired > 0:
			found = append(found, health.DirectoryUsersSuspended.New("%d users are suspended, because the directory has not confirmed them for 24 hours%s", check.Expired, suffix(check.Problem)))
		case d.check != nil && age > ldapsync.DirectoryLease && check.Problem != "":
			found = append(found, health.DirectoryUsersSuspended.New("%s, so unconfirmed users are suspended: %s", last, check.Problem))
		case d.probe != nil:
			found = append(found, health.DirectoryFailing.New("the query fails: %v; %s", d.probe, deadline))
		case !d.isProbed && strings.Contains(check.Problem, ldap.ErrUnreachable.Error()):
			found = append(found, health.DirectoryFailing.New("the check reports: %s; %s", check.Problem, deadline))
		case check.Problem != "" && age > maxCompleteAge:
			found = append(found, health.DirectoryCheckIncomplete.New("the check reports: %s; %s", check.Problem, deadline))
		case check.Problem != "":
			found = append(found, health.DirectoryCheckIncomplete.New("the check reports: %s; %s", check.Problem, last))
		case len(found) > 0, d.isUnconfigured:
		case d.check != nil && age > maxCheckAge:
			found = append(found, health.DirectoryCheckIncomplete.New("%s", deadline))
		case check.Completed == 0:
			c.skip(health.Directory, name, "%s", last)
		default:
			c.pass(health.Directory, name, "%s", last)
		}
		for _, f := range found {
			c.raise(f.Named(name))
		}
	}
}

func suffix(problem string) string {
	if problem == "" {
		return ""
	}
	return ": " + problem
}

// findInCheck returns the conditions that the last check has recorded.
func findInCheck(check *iam.DirectoryCheck, deadline string) (found []health.Finding) {
	if check.Held > check.Expired {
		found = append(found, health.DirectoryHeldBack.New("the directory does not return %d users with their policies; %s", check.Held, deadline))
	}
	if check.Conflicts > 0 {
		found = append(found, health.DirectoryNameConflict.New("the names of %d users belong to other entries, first %s", check.Conflicts, check.Conflict))
	}
	switch check.Unreadable {
	case "":
	case ldapsync.AnyIDAttribute:
		found = append(found, health.DirectoryAttributeUnreadable.New("entries have no %s, so users have no home folder, and a new user can inherit the access of a former one", check.Unreadable))
	case ldap.ExpiryAttribute:
		found = append(found, health.DirectoryAttributeUnreadable.New("entries have no %s, so expired accounts keep their service accounts, and an account that is enabled again must sign in; a global catalog lacks this attribute", check.Unreadable))
	case ldap.ControlAttribute:
		found = append(found, health.DirectoryAttributeUnreadable.New("entries have no %s, so disabled accounts keep their service accounts", check.Unreadable))
	default:
		found = append(found, health.DirectoryAttributeUnreadable.New("entries have no %s; %s", check.Unreadable, deadline))
	}
	return found
}

// findDifferentSettings compares the settings that the present members have reported.
func (c *checker) findDifferentSettings(check *iam.DirectoryCheck) []health.Finding {
	nodes := map[string][]string{} // by digest
	for _, s := range check.Nodes() {
		if slices.ContainsFunc(c.cluster.Members, func(m v1.ClusterMember) bool { return m.ID == s.Node }) {
			nodes[s.Digest] = append(nodes[s.Digest], s.Node)
		}
	}
	if len(nodes) < 2 {
		return nil
	}
	var groups []string
	for _, digest := range slices.Sorted(maps.Keys(nodes)) {
		slices.Sort(nodes[digest])
		groups = append(groups, cmp.Or(digest, "none")+" at "+strings.Join(nodes[digest], ", "))
	}
	return health.DirectorySettingsDiffer.When("the settings are " + strings.Join(groups, "; "))
}
