package fsm

import (
	"iter"

	"github.com/doorward/doorward/iam"
)

const (
	// maxAccountPolicies is the maximum number of service control policies per account (AWS Organizations, "Quotas": five per
	// level).
	maxAccountPolicies = 5
)

// createAccount adds an account. Its root user has no record other than its access key.
func (s *step) createAccount(c iam.CreateAccount) *iam.Error {
	a, k := clone(&c.Account), s.newKey(&c.RootKey)
	a.Status = orActive(a.Status)
	k.Owner, k.Status, k.Password = iam.Ref{Account: a.ID, Kind: iam.KindRoot}, iam.Active, false
	if _, exists := s.view.Account(a.ID); exists || a.ID == s.view.Store().Account {
		return iam.Errorf(iam.EntityAlreadyExists, "The account %s already exists.", a.ID)
	}
	if was, _ := s.view.Controls(a.ID); was.Deleted {
		return iam.Errorf(iam.EntityAlreadyExists, "%s is the number of a deleted account. It cannot be reused, because policies may still refer to it. Choose another number, or omit the number.", a.ID)
	}
	if err := first(checkNumber(a.ID), s.checkAccountRecord(a), s.checkAccountRange(nil, a), s.checkAccessKey(k), s.keyIDFree(k.ID, a.ID)); err != nil {
		return err
	}
	s.put(iam.Change{Account: a}, iam.Change{Controls: a.Controls()}, iam.Change{AccessKey: k})
	return nil
}

func (s *step) updateAccount(c iam.UpdateAccount) *iam.Error {
	old, err := s.account(c.Account.ID)
	if err != nil {
		return err
	}
	a := clone(&c.Account)
	a.Status, a.Created, a.Alias = orActive(a.Status), old.Created, old.Alias
	if err := first(s.checkAccountRecord(a), s.checkAccountRange(old, a)); err != nil {
		return err
	}
	s.put(iam.Change{Account: a}, iam.Change{Controls: a.Controls()})
	return nil
}

func (s *step) account(id iam.AccountID) (*iam.Account, *iam.Error) {
	if a, ok := s.view.Account(id); ok {
		return a, nil
	}
	return nil, iam.Errorf(iam.NoSuchEntity, "The account %s cannot be found.", id)
}

func (s *step) checkAccountRecord(a *iam.Account) *iam.Error {
	if err := first(s.checkText("The name", a.Name, 1, maxName), checkLength("The email address", a.Email, 0, maxUserName*4), checkStatus(a.Status), checkQuotas(&a.Quotas)); err != nil {
		return err
	}
	if len(a.ServiceControl) > maxAccountPolicies {
		return tooMany("ServiceControlPoliciesPerAccount", maxAccountPolicies)
	}
	for other := range s.view.Accounts("") {
		if other.ID != a.ID && iam.Fold(other.Name) == iam.Fold(a.Name) {
			return iam.Errorf(iam.EntityAlreadyExists, "Account with name %s already exists.", a.Name)
		}
	}
	return checkGuardRails([][]string{a.ServiceControl})
}

// checkQuotas applies to quotas the same bounds as to the settings of the same name.
func checkQuotas(q *iam.Quotas) *iam.Error {
	return checkSettings(&iam.Settings{PolicySize: q.PolicySize, KeysPerUser: q.KeysPerUser, ServiceAccounts: q.ServiceAccounts})
}

// deleteAccount implements [iam.DeleteAccount]. If the deletion needs several commands, the account is disabled first, so
// that the credentials of a partly deleted account do not work.
func (s *step) deleteAccount(c iam.DeleteAccount) *iam.Error {
	a, err := s.account(c.Account)
	if err != nil {
		return err
	}
	for table, name := range s.listOwnedRecords(a.ID) {
		if !c.Cascade {
			return conflict("delete the contents of the account")
		}
		if len(s.changes) >= maxChanges {
			disabled := clone(a)
			disabled.Status = iam.Inactive
			s.put(iam.Change{Account: disabled}, iam.Change{Controls: disabled.Controls()})
			return nil
		}
		s.drop(a.ID, table, name)
		s.count++
	}
	root := iam.Ref{Account: a.ID, Kind: iam.KindRoot}
	for k := range s.view.KeysOf(root) {
		s.delete(iam.TableAccessKeys, "", string(k.ID))
	}
	s.dropSessions(root)
	s.delete(iam.TableAccounts, "", string(a.ID))
	s.dropLimits(iam.LimitsOfAccount(a.ID))
	for u := range s.view.DeletedUsers(a.ID) {
		s.delete(iam.TableDeletedUsers, a.ID, u.Digest)
	}
	s.dropOldestLeaked(a.ID, 0)
	if _, checked := s.view.DirectoryCheck(a.ID); checked {
		s.delete(iam.TableDirectoryChecks, "", string(a.ID))
	}
	for named := range s.view.ApproversIn(a.ID, "") {
		s.delete(iam.TableApprovers, a.ID, named.Place())
	}
	if s.view.Level() >= iam.RetiredAccountLevel {
		s.put(iam.Change{Controls: iam.DeletedAccount(a.ID)})
	} else {
		s.delete(iam.TableControls, "", string(a.ID))
	}
	return nil
}

// listOwnedRecords yields the records of an account, except for its root user and the records that are deleted with a user
// or role.
func (s *step) listOwnedRecords(id iam.AccountID) iter.Seq2[iam.Table, string] {
	v := s.view
	return func(yield func(iam.Table, string) bool) {
		_ = each(v.Users(id, ""), iam.TableUsers, yield, func(u *iam.User) string { return u.Name }) &&
			each(v.Groups(id, ""), iam.TableGroups, yield, func(g *iam.Group) string { return g.Name }) &&
			each(v.Profiles(id, ""), iam.TableProfiles, yield, func(p *iam.InstanceProfile) string { return p.Name }) &&
			each(v.Roles(id, ""), iam.TableRoles, yield, func(r *iam.Role) string { return r.Name }) &&
			each(v.Policies(id, ""), iam.TablePolicies, yield, func(p *iam.Policy) string { return p.Name }) &&
			each(v.Providers(id, ""), iam.TableProviders, yield, func(p *iam.Provider) string { return p.URL }) &&
			each(v.BucketsWithin(id, ""), iam.TableBuckets, yield, func(b *iam.Bucket) string { return b.Name })
	}
}

func each[R any](records iter.Seq[*R], table iam.Table, yield func(iam.Table, string) bool, name func(*R) string) bool {
	for r := range records {
		if !yield(table, name(r)) {
			return false
		}
	}
	return true
}

// drop removes one record of an account, with its dependent records.
func (s *step) drop(account iam.AccountID, table iam.Table, name string) {
	switch table {
	case iam.TableUsers:
		u, _ := s.view.User(account, name)
		s.dropUser(u)
	case iam.TableRoles:
		r, _ := s.view.Role(account, name)
		s.delete(table, account, name)
		s.recordMove(r.ARN(), iam.ARN(r.ID))
		s.dropSessions(iam.Ref{Account: account, Kind: iam.KindRole, Name: name})
	case iam.TableBuckets:
		// The objects stay on the S3 server, so the bucket is assigned to the operator. Without a record, other tenants could use it
		// if buckets are shared.
		if s.view.Level() >= iam.RetiredAccountLevel || s.view.Has(iam.FlagSharedBuckets) {
			b, _ := s.view.Bucket(name)
			s.put(iam.Change{Bucket: b.TakenOver(s.view.Store().Account)})
			return
		}
		s.delete(table, "", name)
	default:
		s.delete(table, account, name)
	}
}

// checkUserCount enforces the account's quota of users.
func (s *step) checkUserCount(account iam.AccountID) *iam.Error {
	return checkQuota("UsersPerAccount", s.view.Held(account).Users, s.quotas(account).Users)
}

// quotas returns the quotas of an account. The store's first account has none.
func (s *step) quotas(account iam.AccountID) iam.Quotas {
	if a, ok := s.view.Account(account); ok {
		return a.Quotas
	}
	return iam.Quotas{}
}

// checkQuota rejects one more item if the quota is reached. A zero quota is unlimited.
func checkQuota(name string, has int, quota uint32) *iam.Error {
	if quota > 0 && has >= int(quota) {
		return tooMany(name, quota)
	}
	return nil
}

// checkAccount rejects an account that does not exist.
func (s *step) checkAccount(id iam.AccountID) *iam.Error {
	if err := checkNumber(id); err != nil || s.view.Level() < iam.AccountLevel || id == s.view.Store().Account {
		return err
	}
	_, err := s.account(id)
	return err
}

// setAccountAlias implements CreateAccountAlias. An account has one alias, so a new alias replaces the old.
func (s *step) setAccountAlias(c iam.SetAccountAlias) *iam.Error {
	if err := checkLength("The alias", c.Alias, 0, 63); err != nil {
		return err
	}
	store := s.view.Store()
	if c.Account == store.Account {
		if store.Alias != c.Alias {
			store.Alias = c.Alias
			s.put(iam.Change{Store: &store})
		}
		return nil
	}
	a, err := s.account(c.Account)
	if err != nil || a.Alias == c.Alias {
		return err
	}
	a = clone(a)
	a.Alias = c.Alias
	s.put(iam.Change{Account: a})
	return nil
}
