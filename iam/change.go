package iam

// Change is one record written or removed. The changes of a command, applied in
// order to the view before it, give the view after it: on a replica and on a
// sidecar alike.
//
// Exactly one of the pointers is set for a write; Delete names the record for a
// removal.
type Change struct {
	User            *User
	Group           *Group
	Role            *Role
	Policy          *Policy
	AccessKey       *AccessKey
	ServiceAccount  *ServiceAccount
	Session         *Session
	Bucket          *Bucket
	Settings        *Settings
	Store           *Store
	Provider        *Provider
	Enrolment       *Enrolment
	Authority       *Authority
	Level           *Level
	InstanceProfile *InstanceProfile
	Account         *Account
	AccessRequest   *AccessRequest
	Approvers       *Approvers
	Node            *Node
	Controls        *Controls
	Limited         *Limited
	Flag            *Flag
	DeletedUser     *DeletedUser
	Grantor         *Grantor
	DirectoryCheck  *DirectoryCheck
	LeakedSecret    *LeakedSecret
	Follower        *Follower
	Delete          *Deletion
}

// Table returns the table that the change is about; zero: it is about none.
func (c *Change) Table() Table {
	t, _ := c.Record()
	return t
}

// Record returns [Change.Table], and the pointer to the record that the change writes. That is nil for a deletion.
func (c *Change) Record() (Table, any) {
	switch {
	case c.User != nil:
		return TableUsers, c.User
	case c.Group != nil:
		return TableGroups, c.Group
	case c.Role != nil:
		return TableRoles, c.Role
	case c.Policy != nil:
		return TablePolicies, c.Policy
	case c.AccessKey != nil:
		return TableAccessKeys, c.AccessKey
	case c.ServiceAccount != nil:
		return TableServiceAccounts, c.ServiceAccount
	case c.Session != nil:
		return TableSessions, c.Session
	case c.Bucket != nil:
		return TableBuckets, c.Bucket
	case c.Settings != nil:
		return TableSettings, c.Settings
	case c.Store != nil:
		return TableStore, c.Store
	case c.Provider != nil:
		return TableProviders, c.Provider
	case c.Enrolment != nil:
		return TableEnrolments, c.Enrolment
	case c.Authority != nil:
		return TableAuthorities, c.Authority
	case c.Level != nil:
		return TableLevels, c.Level
	case c.InstanceProfile != nil:
		return TableProfiles, c.InstanceProfile
	case c.Account != nil:
		return TableAccounts, c.Account
	case c.AccessRequest != nil:
		return TableAccessRequests, c.AccessRequest
	case c.Approvers != nil:
		return TableApprovers, c.Approvers
	case c.Node != nil:
		return TableNodes, c.Node
	case c.Controls != nil:
		return TableControls, c.Controls
	case c.Limited != nil:
		return TableLimits, c.Limited
	case c.Flag != nil:
		return TableFlags, c.Flag
	case c.DeletedUser != nil:
		return TableDeletedUsers, c.DeletedUser
	case c.Grantor != nil:
		return TableGrantors, c.Grantor
	case c.DirectoryCheck != nil:
		return TableDirectoryChecks, c.DirectoryCheck
	case c.LeakedSecret != nil:
		return TableLeakedSecrets, c.LeakedSecret
	case c.Follower != nil:
		return TableFollowers, c.Follower
	case c.Delete != nil:
		return c.Delete.Table, nil
	}
	return 0, nil
}

// Table says which table a [Deletion] is about.
type Table uint8

// The tables of a store. The numbers are part of the wire formats.
const (
	TableUsers           Table = 1
	TableGroups          Table = 2
	TableRoles           Table = 3
	TablePolicies        Table = 4
	TableAccessKeys      Table = 5
	TableServiceAccounts Table = 6
	TableSessions        Table = 7
	TableBuckets         Table = 8
	TableSettings        Table = 9
	TableStore           Table = 10
	TableProviders       Table = 11
	TableEnrolments      Table = 12
	TableAuthorities     Table = 13
	TableLevels          Table = 14 // of one record, whose name is empty
	TableProfiles        Table = 15 // sidecars are not told
	TableAccounts        Table = 16 // sidecars are told of their controls alone
	TableAccessRequests  Table = 17 // sidecars are not told
	TableApprovers       Table = 18 // sidecars are not told
	TableNodes           Table = 19 // sidecars are not told
	TableControls        Table = 20
	TableLimits          Table = 21
	TableFlags           Table = 22
	TableDeletedUsers    Table = 23 // sidecars are not told
	TableGrantors        Table = 24 // not replicated to sidecars
	TableDirectoryChecks Table = 25 // not replicated to sidecars
	TableLeakedSecrets   Table = 26 // not replicated to sidecars
	TableFollowers       Table = 27 // not replicated to sidecars
)

// LastTable is the table with the greatest number.
const LastTable = TableFollowers

var tableNames = [LastTable + 1]string{
	TableUsers: "user", TableGroups: "group", TableRoles: "role", TablePolicies: "policy", TableAccessKeys: "access key",
	TableServiceAccounts: "service account", TableSessions: "session", TableBuckets: "bucket", TableSettings: "settings",
	TableStore: "store", TableProviders: "provider", TableEnrolments: "enrolment", TableAuthorities: "authority", TableLevels: "level",
	TableProfiles: "instance profile", TableAccounts: "account", TableAccessRequests: "access request", TableApprovers: "approvers",
	TableNodes: "node", TableControls: "controls", TableLimits: "limits", TableFlags: "flag", TableDeletedUsers: "deleted user",
	TableGrantors: "grantor", TableDirectoryChecks: "directory check", TableLeakedSecrets: "leaked secret", TableFollowers: "follower",
}

// Noun returns what messages call a record of the table.
func (t Table) Noun() string {
	if t == 0 || t > LastTable {
		return "unknown"
	}
	return tableNames[t]
}

// TableMembers is no table, since users say which groups they are in. It lets a command depend on who the members of a
// group are: see [Seen].
const TableMembers Table = 255

// Deletion names a record that is gone. Account is empty for tables whose names
// are global (access keys, service accounts, sessions, buckets, enrolments,
// authorities, the level, accounts and their controls, limits, flags).
type Deletion struct {
	Table   Table
	Account AccountID
	Name    string
}

// Store is the identity of the store itself.
type Store struct {
	ClusterID string
	Account   AccountID
	Created   Time
	Epoch     uint64 // random; a new one begins when a backup is restored, so that nobody mixes histories
	Alias     string // of the account; empty: none
	Gossip    Gossip // sidecars are not told
	Began     Time   // the epoch, if a restore or recovery did; of two histories the later counts. Sidecars are not told
	Backends  *Backends
}

// Gossip says which keys the nodes' gossip uses, by number: every node derives them
// from the root key. The zero value is the first key and no other.
type Gossip struct {
	Oldest, Newest uint32 // what nodes can read was encrypted with one of these
	Current        uint32 // what they encrypt with
}

// Next is the next step of a rotation: first there is a new key, which every node can
// read, then it is in use, then the old one is gone.
func (g Gossip) Next() Gossip {
	switch {
	case g.Oldest == g.Newest:
		g.Newest++
	case g.Current != g.Newest:
		g.Current = g.Newest
	default:
		g.Oldest = g.Newest
	}
	return g
}
