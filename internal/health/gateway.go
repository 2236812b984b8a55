package health

// The conditions of a gateway. The argument of a command is the name of the S3 server.
var (
	NoGatewayServes = declare(Condition{
		Code: "no_gateway_serves", Component: Gateway, Severity: Outage,
		Title:   "No gateway serves requests",
		Summary: "S3 requests fail.",
		Remedy:  "Fix the hosts that have a warning.",
	})
	GatewaySilent = declare(Condition{
		Code: "gateway_silent", Component: Gateway, Severity: Warning,
		Title:   "A gateway has stopped reporting",
		Summary: "S3 requests to it probably fail.",
		Remedy:  "Start it. If it was removed, delete the file gateways in the state directory of its sidecar, and restart the sidecar.",
		Command: "systemctl start doorward-gateway",
	})
	SidecarUnavailable = declare(Condition{
		Code: "sidecar_unavailable", Component: Gateway, Severity: Outage, Readiness: Stops,
		Title:   "The sidecar of a gateway does not serve",
		Summary: "S3 requests to the gateway fail.",
		Remedy:  "Start the sidecar, restore its connection to the store, or correct the setting sidecar_socket.",
		Command: "systemctl start doorward-sidecar",
	})
	StoreAPIUnavailable = declare(Condition{
		Code: "store_api_unavailable", Component: Gateway, Severity: Warning, Readiness: Listed, QuotesError: true,
		Title:   "A gateway cannot use the API of a node",
		Summary: "Unless it reaches another node, IAM, STS and bucket management fail at this gateway.",
		Remedy:  "Start the node, or correct the gateway's setting store.",
	})
	CredentialsNotRenewed = declare(Condition{
		Code: "credentials_not_renewed", Component: Gateway, Severity: Warning, Readiness: Listed, Alert: "DoorwardBackendCredentialsNotRenewed",
		Title:   "A gateway cannot renew its credentials",
		Summary: "When they expire, all its S3 requests fail.",
		Remedy:  "Fix the source of the credentials. The gateway's log has the reason.",
	})
	FeaturesUnavailable = declare(Condition{
		Code: "features_unavailable", Component: Gateway, Severity: Warning, Readiness: Listed, QuotesError: true,
		Title:   "Some features of an S3 server are unavailable",
		Summary: "The gateway rejects the requests that need them.",
		Remedy:  "Probe the server on the gateway's host, or set backend_type.",
		Command: "doorward gateway probe",
	})
	AccessLogUnwritable = declare(Condition{
		Code: "access_log_unwritable", Component: Gateway, Severity: Warning, Readiness: Listed,
		Title:   "A gateway cannot write the access log",
		Summary: "Events are lost when its buffer is full.",
		Remedy:  "Fix the error at the S3 server, so that the gateway can write to the bucket.",
	})
	AccessLogBudgetUsed = declare(Condition{
		Code: "access_log_budget_used", Component: Gateway, Severity: Warning,
		Title:   "An account has used up its budget in the access log",
		Summary: "The gateway throttles the account's uploads and deletions.",
		Remedy:  "Raise the account's storage quota, or stop the client that sends the requests.",
		Command: "doorward account limit --help",
	})
	BucketNotMeasured = declare(Condition{
		Code: "bucket_not_measured", Component: Gateway, Severity: Warning,
		Title:   "A bucket cannot be measured",
		Summary: "Its storage usage is outdated, so quotas and bills are wrong.",
		Remedy:  "Fix the error at the S3 server, so that the gateway can list the bucket's objects, versions and uploads.",
	})
	UsageIncomplete = declare(Condition{
		Code: "usage_incomplete", Component: Gateway, Severity: Warning, Readiness: Listed,
		Title:   "Storage usage omits files",
		Summary: "Quotas and bills are too low.",
		Remedy:  "Fix the folders that the file server cannot read.",
	})
	ServerUnused = declare(Condition{
		Code: "server_unused", Component: Gateway, Severity: Warning, Readiness: Listed,
		Title:   "An S3 server is not used",
		Summary: "Clients cannot reach its buckets.",
		Remedy:  "Add its name to the store.",
		Command: "doorward backend add {arg}",
	})
	BucketsUnrecorded = declare(Condition{
		Code: "buckets_unrecorded", Component: Gateway, Severity: Warning, Readiness: Listed,
		Title:   "Buckets without a record are not served",
		Summary: "Clients cannot reach them.",
		Remedy:  "Assign each bucket to its account and to this server.",
		Command: "doorward bucket assign --help",
	})
	BucketCopies = declare(Condition{
		Code: "bucket_copies", Component: Gateway, Severity: Warning, Readiness: Listed,
		Title:   "Two S3 servers have the same bucket",
		Summary: "Clients reach only one of the copies.",
		Remedy:  "Delete a copy once its move is complete, and clients can read the objects. At MinIO, first check for objects that listings hide. After a restore, the copy may be the newer one: freeze the bucket, and switch it again.",
		Command: "doorward bucket list",
	})
	BucketCopyNeeded = declare(Condition{
		Code: "bucket_copy_needed", Component: Gateway, Severity: Warning,
		Title:   "A copy of a bucket may be the only one",
		Summary: "No gateway reports that it reaches the S3 server to which the bucket is assigned.",
		Remedy:  "Keep the copy. Start the assigned server, or add it to the gateway's more_backends.",
		Command: "doorward bucket list",
	})
)

// The conditions of an S3 server, as a gateway sees it.
var (
	ServerUnreachable = declare(Condition{
		Code: "server_unreachable", Component: S3Server, Severity: Outage, Readiness: Degrades,
		Title:   "An S3 server does not respond",
		Summary: "Requests for its buckets fail.",
		Remedy:  "Start the S3 server, or restore the gateway's network to it.",
	})
	CredentialsRejected = declare(Condition{
		Code: "credentials_rejected", Component: S3Server, Severity: Outage, Readiness: Degrades, QuotesError: true,
		Title:   "An S3 server rejects the gateway's credentials",
		Summary: "Requests for its buckets fail.",
		Remedy:  "Check the gateway's settings backend_key_file and region, and the clocks of both hosts.",
	})
	ServerUnusable = declare(Condition{
		Code: "server_unusable", Component: S3Server, Severity: Outage, QuotesError: true,
		Title:   "A gateway of another release cannot use its S3 server",
		Summary: "Requests for its buckets fail.",
		Remedy:  "Follow the gateway's message.",
	})
	MostRequestsFail = declare(Condition{
		Code: "most_requests_fail", Component: S3Server, Severity: Outage, Alert: "DoorwardRequestsFail",
		Title:   "Most S3 requests fail",
		Summary: "The S3 server returns errors to clients, and to the gateway itself.",
		Remedy:  "Find the cause in the log of the S3 server.",
	})
	SomeRequestsFail = declare(Condition{
		Code: "some_requests_fail", Component: S3Server, Severity: Warning, Alert: "DoorwardRequestsFail",
		Title:   "S3 requests fail",
		Summary: "The S3 server returns errors to one or more clients.",
		Remedy:  "Find the cause in the log of the S3 server.",
	})
	BucketsMissing = declare(Condition{
		Code: "buckets_missing", Component: S3Server, Severity: Warning,
		Title:   "An S3 server has none of its buckets",
		Summary: "Its volume may be lost or not mounted.",
		Remedy:  "Mount or restore the volume. If the buckets are lost, create them again.",
	})
	ServerNameShared = declare(Condition{
		Code: "server_name_shared", Component: S3Server, Severity: Warning,
		Title:   "Two S3 servers share a name",
		Summary: "The owner of a bucket at one server can use the bucket of that name at the other.",
		Remedy:  "Add a name for the second server, and set backend_name at its gateways.",
		Command: "doorward backend add --help",
	})
)
