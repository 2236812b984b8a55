package iam

// Account is a tenant: it has its own root user, administrators, names and buckets. The
// store's first account, the operator's, has no such record.
type Account struct {
	ID      AccountID
	Name    string // unique ignoring case
	Email   string // of a contact; empty: none
	Created Time
	Status  Status // Inactive: every credential of the account is rejected
	Alias   string // like the alias of the [Store]
	Quotas  Quotas
	// ServiceControl has the account's service control policies. They permit what any one of them allows. An empty list
	// restricts nothing.
	ServiceControl []string
	POSIX          *POSIXRange // the POSIX ids that its users can have; nil: any
}

// Quotas limit an account. A zero field means the value in the [Settings], or no limit if there is no such setting.
type Quotas struct {
	Users           uint32 // in the account
	KeysPerUser     uint32 // generated access keys of a user
	ServiceAccounts uint32 // of a user
	PolicySize      uint32 // characters of a policy document, excluding white space
	SessionRate     uint32 // new sessions per second on each node

	TotalKeys            uint32 // generated access keys of all users
	TotalServiceAccounts uint32 // service accounts of all users
}

// Controls is the part of an account that is replicated to sidecars. The controls of a deleted account are retained, so that
// its number is not reused: policies of other accounts may still name it.
type Controls struct {
	Account        AccountID
	Disabled       bool // every credential of the account is rejected
	Deleted        bool // implies Disabled, and no service control policies
	ServiceControl []string
}

// Controls returns the part of the account that is replicated to sidecars.
func (a *Account) Controls() *Controls {
	return &Controls{Account: a.ID, Disabled: a.Status == Inactive, ServiceControl: a.ServiceControl}
}

// DeletedAccount returns the controls of an account that was deleted.
func DeletedAccount(id AccountID) *Controls {
	return &Controls{Account: id, Disabled: true, Deleted: true}
}
