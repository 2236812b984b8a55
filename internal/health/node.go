package health

// The conditions that a node detects in itself.
var (
	NodeNotJoined = declare(Condition{
		Code: "node_not_joined", Component: Node, Severity: Warning, Readiness: Stops, QuotesError: true,
		Title:   "A node belongs to no store",
		Summary: "It serves no calls.",
		Remedy:  "Initialize it as a new store, or let it join an existing one.",
		Command: "doorward join --help",
	})
	NodeStarting = declare(Condition{
		Code: "node_starting", Component: Node, Severity: Warning, Readiness: Stops, QuotesError: true,
		Title:   "A node has not caught up since its start",
		Summary: "It serves no calls until a quorum has confirmed its state.",
		Remedy:  "Start the other nodes, or restore the network to them.",
	})
	NodeStale = declare(Condition{
		Code: "node_stale", Component: Cluster, Severity: Outage, Readiness: Stops, QuotesError: true,
		Title:   "The state of this node is stale",
		Summary: "It serves only status and recovery calls.",
		Remedy:  "Use another node, and restore this node's contact with a quorum.",
		Command: "doorward cluster status",
	})
	NodeDiverged = declare(Condition{
		Code: "node_diverged", Component: Node, Severity: Warning, Readiness: Stops, QuotesError: true, Alert: "DoorwardNodeUnfit",
		Title:   "The state of a node differs from the others",
		Summary: "It serves no calls until a majority has its state. The other nodes may be the damaged ones. This is a defect: please report it.",
		Remedy:  "Save a backup at each other node, and restart those at which that fails, one at a time. If all pass and the condition remains, remove this node, move its data directory away, and let it join again.",
		Command: "doorward backup save --help",
	})
	StateDamaged = declare(Condition{
		Code: "state_damaged", Component: Node, Severity: Outage, Readiness: Degrades, Alert: "DoorwardNodeUnfit",
		Title:   "The state of a node does not match its checksums",
		Summary: "Backups fail at this node. It saves no snapshots, so its Raft log grows. A restart can lose its newest changes.",
		Remedy:  "Save the list of the newest changes, and restart the node. If the condition returns, this is a defect: please report it, and keep the data directory.",
		Command: "doorward history --lines 1000",
	})
	EncryptionKeyMissing = declare(Condition{
		Code: "encryption_key_missing", Component: Node, Severity: Warning, Readiness: Stops, QuotesError: true, Alert: "DoorwardNodeUnfit",
		Title:   "A node lacks the encryption key",
		Summary: "It cannot decrypt the store's secrets, so it serves no calls.",
		Remedy:  "Configure the encryption key of the other nodes, and restart the node.",
	})
	PreviousKeyMissing = declare(Condition{
		Code: "previous_key_missing", Component: Node, Severity: Warning, Readiness: Degrades, QuotesError: true, Alert: "DoorwardNodeUnfit",
		Title:   "A node lacks one of the encryption keys",
		Summary: "Some access keys do not work at this node.",
		Remedy:  "Add the missing key as previous_encryption_key, and restart the node.",
	})
	DiskFull = declare(Condition{
		Code: "disk_full", Component: Node, Severity: Warning, Readiness: Degrades, QuotesError: true, Alert: "DoorwardDiskFull",
		Title:   "The disk of a node is full",
		Summary: "The node leaves its work to the others. Without them, changes fail.",
		Remedy:  "Delete files, or enlarge the disk.",
	})
	DiskStalled = declare(Condition{
		Code: "disk_stalled", Component: Node, Severity: Warning, Readiness: DegradesAndStopsWrites, Alert: "DoorwardNodeUnfit",
		Title:   "The disk of a node hangs",
		Summary: "Changes fail at this node.",
		Remedy:  "Check the disk in the kernel's log. The node continues when the write completes.",
		Command: "journalctl --dmesg --since -1h",
	})
	DiskSlow = declare(Condition{
		Code: "disk_slow", Component: Node, Severity: Warning,
		Title:   "The disk of a node is slow",
		Summary: "Changes and new sessions take seconds at this node, and at the gateways that use it.",
		Remedy:  "Check the disk and the other programs that use it, or move the data directory to a faster disk.",
	})
	LogStopped = declare(Condition{
		Code: "log_stopped", Component: Node, Severity: Warning, Readiness: Stops, Alert: "DoorwardNodeUnfit",
		Title:   "The Raft log of a node has stopped",
		Summary: "The node serves no calls.",
		Remedy:  "Fix the cause that the node's log reports, and restart the node.",
	})
	SnapshotDamaged = declare(Condition{
		Code: "snapshot_damaged", Component: Node, Severity: Warning,
		Title:   "The snapshot of a node is damaged",
		Summary: "While this node leads, new nodes cannot catch up. It could not restart.",
		Remedy:  "Fix its disk, and do not restart it. The node then writes a new snapshot.",
	})
	HistoryDamaged = declare(Condition{
		Code: "history_damaged", Component: Node, Severity: Warning,
		Title:   "A history file is damaged or missing",
		Summary: "Its changes cannot be listed or undone at this node.",
		Remedy:  "Start another node, which supplies the changes, or put the file back from a copy. To give up this file and all older history, create an empty file with the same path and the suffix .lost.",
	})
	HistoryTrimmed = declare(Condition{
		Code: "history_trimmed", Component: Node, Severity: Note,
		Title:   "The size limit has cut the history short",
		Summary: "The accounts with the most changes cannot undo their older changes, or list who had access at that time.",
		Remedy:  "Raise history.keep_mib on all nodes, or lower history.keep_days.",
	})
	HistoryUnwritable = declare(Condition{
		Code: "history_unwritable", Component: Node, Severity: Warning,
		Title:   "A node cannot write the history",
		Summary: "This node cannot list the newest changes, and cannot undo any. It takes no snapshots, so its Raft log grows.",
		Remedy:  "Fix the disk or the history directory. The node repeats the write, unless the message asks for a restart.",
	})
	AuditLogUnwritable = declare(Condition{
		Code: "audit_log_unwritable", Component: Node, Severity: Warning, Readiness: Degrades, Alert: "DoorwardNodeUnfit",
		Title:   "A node cannot write the audit log",
		Summary: "Changes fail at this node, or are missing from its audit log.",
		Remedy:  "Fix the disk or the audit directory, and restart the node if the message asks for that.",
	})
	AuditLogIncomplete = declare(Condition{
		Code: "audit_log_incomplete", Component: Node, Severity: Warning,
		Title:   "The audit log of a node is incomplete",
		Summary: "Searches at this node omit the newest records. A takeover at this node can lose them.",
		Remedy:  "Read the audit log at another node until this node has copied it. If the copy makes no progress, check this node's log and its network.",
	})
	AuditForwardingFailing = declare(Condition{
		Code: "audit_forwarding_failing", Component: Node, Severity: Warning, Alert: "DoorwardAuditNotForwarded",
		Title:   "The audit log is not forwarded",
		Summary: "The receiver lacks the newest records. They are sent later, unless their retention ends first.",
		Remedy:  "Fix the receiver, or the network to it. The log of this node has the error.",
	})
	FileDescriptorsExhausted = declare(Condition{
		Code: "file_descriptors_exhausted", Component: Node, Severity: Warning, Readiness: Degrades, Alert: "DoorwardNodeUnfit",
		Title:   "A node has run out of file descriptors",
		Summary: "It accepts no new connections, and leaves its work to the others.",
		Remedy:  "Find the client that holds the connections, or raise LimitNOFILE. The condition ends 30 seconds after the last failure.",
	})
	NodeLagging = declare(Condition{
		Code: "node_lagging", Component: Node, Severity: Warning, Readiness: Degrades, Alert: "DoorwardNodeUnfit",
		Title:   "A node lags behind the leader",
		Summary: "The node leaves its work to the others.",
		Remedy:  "Check its disk, its load and its network.",
	})
	NodeWithoutCertificate = declare(Condition{
		Code: "node_without_certificate", Component: Node, Severity: Warning, Readiness: Stops, Alert: "DoorwardNodeUnfit",
		Title:   "A node has no certificate",
		Summary: "Other nodes and S3 hosts cannot connect to it.",
		Remedy:  "Fix the cause that its log reports. It then renews the certificate automatically.",
	})
	NodeClockWrong = declare(Condition{
		Code: "node_clock_wrong", Component: Node, Severity: Warning, Readiness: Degrades, QuotesError: true, Alert: "DoorwardNodeUnfit",
		Title:   "The clock of a node is wrong",
		Summary: "The node may reject valid signatures and sessions.",
		Remedy:  "Correct the clock on its host.",
		Command: "timedatectl set-ntp true",
	})
)

// The conditions that a node detects in other nodes.
var (
	NodeUnreachable = declare(Condition{
		Code: "node_unreachable", Component: Node, Severity: Warning,
		Title:   "A node does not respond",
		Summary: "Clients that know only this node fail.",
		Remedy:  "Start it, restore the network to it, or remove it from the cluster.",
		Command: "doorward cluster status",
	})
	NodeCutOff = declare(Condition{
		Code: "node_cut_off", Component: Node, Severity: Warning, Readiness: StopsWrites, QuotesError: true,
		Title:   "A node cannot reach the leader",
		Summary: "Changes fail at this node, and work at the others.",
		Remedy:  "Check the network between the node and the leader, also with large packets (MTU).",
		Command: "doorward cluster status",
	})
)
