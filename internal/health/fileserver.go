package health

// The conditions that the file server detects, and that its gateway reports. Their causes have paths, so /readyz omits them.
var (
	DirectoryUnavailable = declare(Condition{
		Code: "directory_unavailable", Component: Gateway, Severity: Outage,
		Title:   "The directory of a bucket is unavailable",
		Summary: "Requests for that bucket fail at this gateway.",
		Remedy:  "Restore the mount, or correct the file server's list of mapped buckets. If the condition remains, restart the file server.",
	})
	FileAccessStalled = declare(Condition{
		Code: "file_access_stalled", Component: Gateway, Severity: Warning,
		Title:   "The file system does not complete requests",
		Summary: "Requests for that bucket hang or fail at this gateway.",
		Remedy:  "On the file server's host, check the mounts at and below that path, and the load of their disks.",
	})
	FilesDamaged = declare(Condition{
		Code: "files_damaged", Component: Gateway, Severity: Warning,
		Title:   "Some stored files are damaged",
		Summary: "Downloads and copies of their objects fail, or lack the metadata.",
		Remedy:  "The file server's log names the files. Restore them or upload them again, and check the disk. doorward-s3 --verify finds all such files.",
	})
	GroupLookupFailed = declare(Condition{
		Code: "group_lookup_failed", Component: Gateway, Severity: Warning,
		Title:   "The file server cannot look up the groups of a user",
		Summary: "That user's requests fail at this gateway.",
		Remedy:  "On the file server's host, restore the name service, such as SSSD or LDAP. If the user was removed on purpose, restart the file server.",
	})
	DirectoriesUnserved = declare(Condition{
		Code: "directories_unserved", Component: Gateway, Severity: Note,
		Title:   "Some directories are not buckets",
		Summary: "Clients cannot reach their files.",
		Remedy:  "To serve a directory, add its line to the file of the file server's option --buckets, and restart the server.",
	})
	StateOnOtherMount = declare(Condition{
		Code: "state_on_other_mount", Component: Gateway, Severity: Note,
		Title:   "Some buckets depend on a second mount",
		Summary: "Their writes fail if the mount of the served directory hangs.",
		Remedy:  "Give each bucket a state directory on its own mount, with state=DIRECTORY in the file of the file server's option --buckets.",
	})
	ExpiryFailing = declare(Condition{
		Code: "expiry_failing", Component: S3Server, Severity: Warning,
		Title:   "The S3 server cannot delete expired data",
		Summary: "Objects, versions or uploads remain after their expiration, and take disk space.",
		Remedy:  "Fix the cause that the S3 server has logged, such as the permissions of a folder. The next hourly sweep tries again. The first sweep begins an hour after the start.",
	})
	ExpiryPaused = declare(Condition{
		Code: "expiry_paused", Component: S3Server, Severity: Note,
		Title:   "The S3 server has paused expiration",
		Summary: "Lifecycle rules and --expire-versions delete nothing for a day, because the server may run on a restored snapshot.",
		Remedy:  "After a restore, delete the rules that would remove the restored objects. To end the pause, write 0 into the file backend/expiry-pause.",
	})
	VersionsMissing = declare(Condition{
		Code: "versions_missing", Component: S3Server, Severity: Warning,
		Title:   "The old versions of a bucket are missing",
		Summary: "None of its objects is replaced, deleted or expired, and its versions cannot be listed.",
		Remedy:  "Mount or restore the bucket's folder in backend/versions. To continue without its old versions, create the empty file that the cause names.",
	})
	PartsNotRemoved = declare(Condition{
		Code: "parts_not_removed", Component: Gateway, Severity: Warning,
		Title:   "The file server cannot remove an unfinished upload",
		Summary: "Its parts take disk space, and no listing shows them.",
		Remedy:  "Remove the parts on the file server's host, or fix their permissions.",
	})
)

// The conditions of the disk on which the built-in S3 server stores its objects.
var (
	ObjectDiskLow = declare(Condition{
		Code: "object_disk_low", Component: S3Server, Severity: Warning,
		Title:   "The object disk is nearly full",
		Summary: "Uploads will fail when it is full.",
		Remedy:  "Before the disk is full, enlarge it, or delete objects, old versions or unfinished uploads.",
	})
	ObjectDiskFull = declare(Condition{
		Code: "object_disk_full", Component: S3Server, Severity: Outage,
		Title:   "The object disk is full",
		Summary: "Uploads fail. Downloads and deletions continue.",
		Remedy:  "Enlarge the full disk, or delete objects, old versions or unfinished uploads.",
	})
	ObjectDiskFailing = declare(Condition{
		Code: "object_disk_failing", Component: S3Server, Severity: Outage,
		Title:   "The object disk does not accept writes",
		Summary: "Uploads and deletions fail or hang, and downloads may too.",
		Remedy:  "Check the mount and the kernel log on the S3 server's host. If you mount the disk again, restart the S3 server.",
	})
)
