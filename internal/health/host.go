package health

// The conditions of the authorizer on an S3 host. The texts apply to both a sidecar and a gateway.
var (
	NoHostServes = declare(Condition{
		Code: "no_host_serves", Component: Host, Severity: Outage,
		Title:   "No S3 host is connected",
		Summary: "S3 requests fail, or are authorized without the latest changes.",
		Remedy:  "Fix the S3 hosts that have a warning.",
	})
	HostDisconnected = declare(Condition{
		Code: "host_disconnected", Component: Host, Severity: Warning,
		Title:   "An S3 host is not connected",
		Summary: "Changes and revocations do not reach it.",
		Remedy:  "Start Doorward on that host, or fix its network. If the store was restored from before a rotation of its certificate authority, the host needs a new join token. If the host is retired and has a join token, delete the token.",
		Command: "doorward cluster token list",
	})
	HostDelaysUpgrade = declare(Condition{
		Code: "host_delays_upgrade", Component: Host, Severity: Note,
		Title:   "An S3 host delays the new cluster version",
		Summary: "The features of the new release are not in effect yet.",
		Remedy:  "Upgrade that host. A host that is not connected counts until max_staleness has passed, or its join token is deleted.",
	})
	HostTooOld = declare(Condition{
		Code: "host_too_old", Component: Host, Severity: Warning,
		Title:   "An S3 host is too old for the store",
		Summary: "It does not receive all changes and revocations, or does not enforce them.",
		Remedy:  "Upgrade that host.",
	})
	HostRejected = declare(Condition{
		Code: "host_rejected", Component: Host, Severity: Warning,
		Title:   "The store rejects an S3 host",
		Summary: "Changes and revocations do not reach it.",
		Remedy:  "Stop it, or restart it with a new join token.",
		Command: "doorward cluster token create --kind {arg}",
	})
	HostLoading = declare(Condition{
		Code: "host_loading", Component: Host, Severity: Warning, Readiness: Stops,
		Title:   "An S3 host has no state yet",
		Summary: "S3 requests to it fail.",
		Remedy:  "If this lasts, check its network to the store, also with large packets (MTU).",
	})
	HostLagging = declare(Condition{
		Code: "host_lagging", Component: Host, Severity: Warning, Readiness: Listed, Alert: "DoorwardSidecarCutOff",
		Title:   "An S3 host lags behind the store",
		Summary: "Changes and revocations do not reach it.",
		Remedy:  "Restore the store's quorum, or the host's network to it.",
	})
	HostStale = declare(Condition{
		Code: "host_stale", Component: Host, Severity: Outage, Readiness: Stops, Alert: "DoorwardSidecarRefuses",
		Title:   "The state of an S3 host is stale",
		Summary: "S3 requests to it fail.",
		Remedy:  "Restore the store's quorum, or the host's network to it.",
	})
	HostDiskStalled = declare(Condition{
		Code: "host_disk_stalled", Component: Host, Severity: Warning,
		Title:   "The disk of an S3 host hangs",
		Summary: "It applies changes in memory, but cannot confirm them, so each revocation waits for its timeout.",
		Remedy:  "Check the disk in the kernel's log of that host. The host confirms the changes when the write completes.",
		Command: "journalctl --dmesg --since -1h",
	})
	HostClockWrong = declare(Condition{
		Code: "host_clock_wrong", Component: Host, Severity: Outage, Readiness: Stops,
		Title:   "The clock of an S3 host is wrong",
		Summary: "It may reject valid signatures and sessions.",
		Remedy:  "Correct the clock on that host.",
		Command: "timedatectl set-ntp true",
	})
)
