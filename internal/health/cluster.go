package health

// The conditions of the store as a whole.
var (
	NoLeader = declare(Condition{
		Code: "no_leader", Component: Cluster, Severity: Outage, Readiness: StopsWrites, QuotesError: true, Alert: "DoorwardWithoutLeader",
		Title:   "The cluster has no leader",
		Summary: "Changes and sign-ins fail. S3 requests also fail after the maximum staleness.",
		Remedy:  "Start the stopped nodes, or restore the network between them. If their addresses have changed, list the new ones in peer.known.",
		Command: "doorward cluster status",
	})
	WritesRejected = declare(Condition{
		Code: "writes_rejected", Component: Cluster, Severity: Outage, Readiness: StopsWrites, QuotesError: true,
		Title:   "The cluster rejects changes",
		Summary: "Changes and sign-ins fail, because too few nodes can write to their disks.",
		Remedy:  "Fix the disks of the nodes that have a warning.",
		Command: "doorward cluster status",
	})
	StoreReplaced = declare(Condition{
		Code: "store_replaced", Component: Cluster, Severity: Outage, Readiness: Stops, QuotesError: true, Alert: "DoorwardTwoStores",
		Title:   "Another store has replaced this one",
		Summary: "This store rejects changes, because a restore, recovery or takeover has created a later one.",
		Remedy:  "Decide which store to keep, and let the nodes of the other one rejoin it.",
		Command: "doorward cluster status",
	})
	SplitBrain = declare(Condition{
		Code: "split_brain", Component: Cluster, Severity: Warning, QuotesError: true, Alert: "DoorwardTwoStores",
		Title:   "Two stores are running",
		Summary: "Some nodes have the state from the other side of a restore or recovery, so revocations do not reach them.",
		Remedy:  "Decide which store to keep, and let the nodes of the other one rejoin it.",
		Command: "doorward cluster status",
	})
	ChangesLost = declare(Condition{
		Code: "changes_lost", Component: Cluster, Severity: Warning, Alert: "DoorwardChangesLost",
		Title:   "Changes are lost",
		Summary: "Revoked permissions may be in effect again.",
		Remedy:  "Repeat the lost changes, which a forwarded audit log lists. A node with damaged memory has also logged them before it exited. The warning ends after seven days.",
	})
	RestoreDrill = declare(Condition{
		Code: "restore_drill", Component: Cluster, Severity: Outage,
		Title:   "This store is a restore drill",
		Summary: "It serves no S3 requests. The real store is not affected.",
		Remedy:  "Delete its data directory after the drill.",
	})
	VoterUnhealthy = declare(Condition{
		Code: "voter_unhealthy", Component: Cluster, Severity: Warning,
		Title:   "The cluster tolerates fewer failures",
		Summary: "Without a quorum, changes fail.",
		Remedy:  "Fix or remove the nodes that have a warning.",
		Command: "doorward cluster status",
	})
	SingleVoter = declare(Condition{
		Code: "single_voter", Component: Cluster, Severity: Note,
		Title:   "The store has one voting node",
		Summary: "Changes and sign-ins fail while that node is down.",
		Remedy:  "For high availability, run three nodes.",
		Command: "doorward cluster token create --kind node",
	})
	ClusterShrunk = declare(Condition{
		Code: "cluster_shrunk", Component: Cluster, Severity: Warning,
		Title:   "The cluster has shrunk to one voting node",
		Summary: "Changes and sign-ins fail while that node is down.",
		Remedy:  "Add nodes until three vote.",
		Command: "doorward cluster token create --kind node",
	})
	EvenVoters = declare(Condition{
		Code: "even_voters", Component: Cluster, Severity: Warning, Alert: "DoorwardEvenVoters",
		Title:   "An even number of nodes vote",
		Summary: "The cluster tolerates no more failures than with one voter fewer.",
		Remedy:  "Add a node, or remove one.",
		Command: "doorward cluster token create --kind node",
	})
	DataNotUpgraded = declare(Condition{
		Code: "data_not_upgraded", Component: Cluster, Severity: Outage, Readiness: Stops, QuotesError: true,
		Title:   "The store still has the cluster version of an old build",
		Summary: "Changes, sign-ins and backups fail at the nodes of this release.",
		Remedy: "Upgrade the hosts that delay the cluster version, which the leader's status names. If these are only sidecars, gateways or " +
			"stopped nodes, you can instead transfer the leadership to a node of this release. Nodes can then reject those hosts.",
		Command: "doorward cluster status",
	})
	VoteSettingIgnored = declare(Condition{
		Code: "vote_setting_ignored", Component: Cluster, Severity: Warning, QuotesError: true,
		Title:   "A node votes although it is set not to",
		Summary: "A failure of that node or its site counts against the quorum.",
		Remedy:  "Run at least three nodes that are allowed to vote.",
		Command: "doorward cluster status",
	})
	AddressReused = declare(Condition{
		Code: "address_reused", Component: Cluster, Severity: Warning,
		Title:   "A replaced node still counts as a member",
		Summary: "The cluster tolerates fewer failures.",
		Remedy:  "Remove the replaced node.",
		Command: "doorward cluster remove {arg}",
	})
	KeysExpiring = declare(Condition{
		Code: "keys_expiring", Component: Cluster, Severity: Warning,
		Title:   "Access keys expire soon",
		Summary: "The applications that use them will be denied access.",
		Remedy:  "Replace them.",
		Command: "doorward access-key list --all",
	})
	BucketsShared = declare(Condition{
		Code: "buckets_shared", Component: Cluster, Severity: Warning, Readiness: Listed,
		Title:   "Accounts share the buckets without an owner",
		Summary: "A tenant can read and change those buckets.",
		Remedy:  "Assign the tenants' buckets, and then the rest to the operator.",
		Command: "doorward bucket assign --rest",
	})
)

// The conditions of a restore, recovery or takeover, and of backups.
var (
	RecoveryUnfinished = declare(Condition{
		Code: "recovery_unfinished", Component: Recovery, Severity: Warning,
		Title:   "A recovery is not finished",
		Summary: "Revoked permissions may be in effect again.",
		Remedy:  "Repeat the lost revocations, and then finish the recovery.",
		Command: "doorward cluster finish-recovery",
	})
	BucketsClosed = declare(Condition{
		Code: "buckets_closed", Component: Recovery, Severity: Warning, Alert: "DoorwardBucketsClosed",
		Title:   "Buckets are closed after a recovery",
		Summary: "Gateways deny all access to them.",
		Remedy:  "Assign the buckets without an owner, which finishing the recovery lists.",
		Command: "doorward cluster finish-recovery",
	})
	UsageMissing = declare(Condition{
		Code: "usage_missing", Component: Recovery, Severity: Warning,
		Title:   "Usage data may be missing after a recovery",
		Summary: "Bills for that period may be too low.",
		Remedy:  "Check the usage before you bill, and then finish the recovery.",
		Command: "doorward usage --from {arg}",
	})
	BackupOld = declare(Condition{
		Code: "backup_old", Component: Backup, Severity: Warning, Alert: "DoorwardBackupOld",
		Title:   "There is no recent backup",
		Summary: "If all nodes are lost, so are the changes since the last backup.",
		Remedy:  "Take a backup, and check the nightly job.",
		Command: "doorward backup save doorward.backup",
	})
	BackupUnconfirmed = declare(Condition{
		Code: "backup_unconfirmed", Component: Cluster, Severity: Warning,
		Title:   "The last backup may be incomplete",
		Summary: "A restore from it may fail.",
		Remedy:  "Take another backup.",
		Command: "doorward backup save doorward.backup",
	})
)
