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
	{
		tool: "boto3", test: "test_multipart_uploads_are_listed[code]", targets: []targetKind{folderKey}, output: "s3:ListBucketMultipartUploads",
		reason: "the permission cannot be limited to a folder, as at AWS",
	},
	{
		tool: "polaris", test: "test_a_role_with_session_tags", targets: []targetKind{sharedBucket}, output: "ACCESS_DENIED",
		reason: "a session of a named role has no POSIX IDs, so it cannot write in the user's folder",
	},
	{
		tool: "fsspec", test: "test_open_exclusive", targets: wholeBuckets, output: "DID NOT RAISE",
		reason: "the test expects the error from open, but s3fs sends nothing until the file is closed",
	},
	{
		tool: "hadoop", test: "MultipartUploader.testMultipartUploadAbort", targets: wholeBuckets, output: "NoSuchUpload",
		reason: "the test expects a repeated abort to succeed, but the server has forgotten the upload",
	},
	{
		tool: "hadoop", test: "MultipartUploader.testDirectoryInTheWay", targets: []targetKind{plainBucket, versionedBucket}, output: "IOException to be thrown",
		reason: "S3 allows a key beside the folder object of its name, so S3A's own suite skips this test",
	},
	{
		tool: "hadoop", test: "RootDirectory.testRmNonEmptyRootDirNonRecursive", targets: wholeBuckets, output: "should have raised",
		reason: "S3A returns false where HDFS throws an exception",
	},
	{
		tool: "hadoop", test: "Rename.testRenameDirIntoExistingDir", targets: wholeBuckets, output: "test/dest/source",
		reason: "unlike HDFS, S3A replaces an empty destination",
	},
	{
		tool: "hadoop", test: "Rename.testRenameFileUnderFileSubdir", targets: []targetKind{plainBucket, versionedBucket}, output: "unexpectedly found",
		reason: "S3 allows a key below another key, so S3A's own suite skips this test",
	},
	{
		tool: "hadoop", test: "Open.testFsIsEncrypted", targets: wholeBuckets, output: "isEncrypted=true",
		reason: "S3A reports every file as encrypted",
	},
	{
		tool: "hadoop", test: "BulkDelete.testBulkDeleteParentDirectoryWithFiles", targets: wholeBuckets, output: "Parent non empty",
		reason: "in S3, deleting a key that does not exist succeeds",
	},
	{
		tool: "hadoop", test: "BulkDelete.testBulkDeleteParentDirectoryWithDirectories", targets: wholeBuckets, output: "Parent non empty",
		reason: "in S3, deleting a key that does not exist succeeds",
	},
	{
		tool: "hadoop", test: "BulkDelete.validatePageSize", targets: wholeBuckets, output: "Page size should be 1",
		reason: "S3A deletes 250 keys with one request",
	},
}
