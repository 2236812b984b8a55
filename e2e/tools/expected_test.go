package tools

// expectedFailure is a test that must fail at its targets, and pass at the others.
type expectedFailure struct {
	tool, test string
	targets    []targetKind
	output     string // a part of the failure's output
	reason     string
}

var expectedFailures = []expectedFailure{
	{
		tool: "rclone", test: "purge.sh", targets: []targetKind{versionedBucket}, output: "AccessDenied",
		reason: "purge lists and deletes versions, which read,write,delete does not allow",
	},
	{
		tool: "rclone", test: "file-becomes-folder.sh", targets: []targetKind{sharedBucket}, output: "StatusCode: 409",
		reason: "sync uploads before it deletes, and a shared directory cannot have a file and a folder of one name",
	},
}
