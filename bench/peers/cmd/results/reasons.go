package main

// reasons explain missed targets, by the target's name. The page shows those that its run needs. The shares are
// from profiles of the gateway's process (perf, kernel included) in the datapath part.
var reasons = map[string]string{
	"gateway, " + tlsGet: "Encryption and the copies between kernel and process take most of the time in all three proxies. " +
		"The gateway's lead comes from sending many TLS records in one system call, which saves 17%.",
	"gateway, " + tlsPutUnsigned: tlsUploadReason,
	"gateway, " + tlsPutSHA256:   tlsUploadReason,
	"gateway, " + tlsPutTrailer: "The peers forward the chunks unchanged. The gateway decodes them, verifies the checksum and encodes them again. " +
		"In a profile, CRC32 takes 4% of its CPU time and copies in memory take 9%. Removing one of these copies saved nothing measurable." + machineReason,
	"gateway, " + tlsGetMedium: "At 1 MiB, the work per request offsets the gain from batching TLS records. In a profile, authorization and signing, which the peers omit, take 6% " +
		"of the gateway's CPU time, parsing and writing headers 7%, and Go's scheduler and monitor thread 15%.",
	"gateway, " + plainGet: "Both the gateway and HAProxy splice. In a profile, splice(2) takes 68% of the gateway's CPU time; Go's scheduler and monitor thread, " +
		"which HAProxy does not have, take 16%. That explains a ratio of about 1.2; the rest has not been isolated. TCP_CORK and Nagle's algorithm both cost more.",
	"gateway, " + plainPut: "HAProxy splices the upload without reading it. The gateway must read it to verify the checksum. In a profile, read(2) and write(2) take 50% of " +
		"its CPU time, copies in memory 11% and CRC32 8%. Removing one of these copies saved only 7%." + machineReason,
	"gateway, " + plainGetSmall: "The profile is flat. System calls take 38% of the gateway's CPU time, and the request passes through net/http as a server and as a client. " +
		"Authorization takes 7%, signing 5%, and Go's scheduler and monitor thread 16%. One write per response, fewer checks of idle connections and less frequent garbage " +
		"collection each saved 5% or less. Matching the peers would require replacing net/http." + machineReason,
	"gateway, " + smallGet:   smallReason,
	"gateway, " + smallPut:   smallReason,
	"gateway, " + limitedGet: "With a limit, a download starts with 16 KiB buffers until the limit has shown headroom, and the gateway then calls the sidecar once per MiB.",

	"gateway, GET of 4 KiB":                             signingReason + " The plain proxy does neither." + machineReason,
	"gateway, GET of 4 KiB, beside nginx with Doorward": signingReason + " With nginx, requests are authorized but not signed again." + machineReason,
	"gateway, PUT of 4 KiB":                             "An upload passes through the goroutines of net/http's transport, and the gateway signs it again; nginx does not.",
	"gateway, PUT of 64 MiB": "Both proxies copy every byte into the process and out again, and compete with the clients and the server for the CPUs. " +
		"Their rates are therefore close, and the target leaves no margin for the variation between rounds.",
	"gateway, download of a file of 64 MiB": sharedCPUReason,
	"gateway, upload of a file of 64 MiB":   sharedCPUReason,
	"`aws s3 sync` of 10,000 small files through the gateway": "Each sync runs once, so a disturbance of the machine changes the ratio directly. " +
		"The AWS CLI needs milliseconds per file; the gateway adds about 0.1 ms of CPU time.",
	"ListBuckets through the gateway, 2,000 buckets":             listingReason,
	"ListBuckets through the gateway, 2,000 buckets, 32 clients": listingReason + " With 32 clients, that work competes with versitygw for the CPUs.",

	stackTarget(builtInStack, newKeyRow):          newKeyReason,
	stackTarget(sharedStack, newKeyRow):           newKeyReason,
	stackTarget(builtInStack, versionedPutRow):    versionedReason,
	stackTarget(builtInStack, versionedDeleteRow): versionedReason,
	stackTarget(builtInStack, "PUT of 32 MiB"): "In a profile of the file server, the MD5 for the ETag, which MinIO needs too, takes 67% of the CPU time, and writing the file 10%. " +
		"The content also passes through the gateway and a loopback TCP connection; the shared mode has a unix socket there.",

	"file server, PUT of 4 KiB": "Each upload replaces a file, and keeps its group and ACL, which versitygw does not. It reads them before and after the upload, sets them, " +
		"and opens the folder for its sync. To be correct on network file systems, it also refreshes cached attributes and opens the lock file for each request. " +
		"By strace, a request makes 89 system calls. Release 0.14, without those two steps, makes 65 and has a ratio of 1.25.",

	"console in a store that is in use, the costliest page": "Home is opened first after a restart, while the node may still index its history, and the figure includes that work and garbage collection." + machineReason,
	"the same at ten times the size":                        "The usage page adds up the month's usage of all 50,000 users. On the [faster machine](#the-same-code-on-two-machines), it took 797 ms in release 0.15.",

	"policy decision, 100 statements":     decisionReason,
	"policy decision, 1,000 statements":   decisionReason,
	"policy decision, 100,000 statements": decisionReason,

	"`/auth`, 1,000 connections instead of 32":  authReason,
	"GET of 4 KiB through nginx with Doorward":  authReason,
	"sidecar start from a node, 1,000,000 keys": "The node encodes the snapshot and the sidecar decodes it on the same two CPUs." + machineReason,

	"socket, one request at a time": "The echo verifies no signature. Without SHA instructions, hashing alone takes half of the additional time." + machineReason,
	"socket, batched":               "Client and sidecar need both CPUs. Without SHA instructions, hashing takes half of the CPU time of a request." + machineReason,
	"policy decision, 1 statement":  "With one statement, an index has nothing to skip, so the lead comes only from compiling the policy in advance.",
	"API change, 1 client":          "An API call adds an HTTP round trip, signature verification, authorization and an audit record to the write. The faster the disk syncs, the larger their share.",
	"API under overload, 6,144 clients": "Queued calls cost more than throttled ones. With 5,000 clients and no throttling, the rate was already 0.91 of the best, and a change took " +
		"the leader 151 µs instead of 135, with three times the page faults and growing stacks. Throttling costs the rest, because a call is read, verified and authorized before it is throttled.",
	"restore, 1,000,000 keys": "The state needs 0.8 GiB of new memory, and its 212,000 page faults are slow on a virtual machine. " +
		"On the faster of [two machines](#the-same-code-on-two-machines), the same restore took 1.4 to 1.7 s in a process that already had the memory.",
}

const (
	tlsUploadReason = "Decryption and the copies between kernel and process take most of the time in all three proxies. " +
		"The gateway reads many TLS records in one system call, which saves 26%." + machineReason
	smallReason = "The profile is flat. For GET, system calls take 27% of the CPU time, the decision 8%, signing 5%, and recording the request 4%. " +
		"The minimal proxy does not decide, sign or record." + machineReason
	machineReason  = " The result [depends on the machine](#the-same-code-on-two-machines)."
	decisionReason = "`make bench-quick` limits the instructions of a decision, but their time varies by a factor of two within a run on a shared host." + machineReason
	authReason     = "The cause has not been isolated. Release 0.15 met the target in one run on the Xeon, " +
		"although its `/auth` had the same share of the bare handler's rate as this build's in the next run (0.73)."
	newKeyReason = "No single step dominates. In a profile of the gateway and the built-in server on a busy machine, storing the object takes 28% of the CPU time, including 8% for its two syncs. " +
		"The file server's HTTP layer and signature check take 17%, the gateway 28%, and Go's monitor threads 18%."
	versionedReason = "The first old version of a key needs up to four new folders, a link and an attribute, and each is synced. In a profile of overwrites, " +
		"retaining the version takes 39% of the file server's CPU time, and all calls of fsync take 31%."
	signingReason   = "The gateway authorizes each request and signs it again, which takes 12% of its CPU time in a profile."
	sharedCPUReason = "The gateway shares the CPUs with the client and versitygw. The table `front/large` has the CPU time of the gateway and the server, and the rate of a plain proxy."
	listingReason   = "The gateway reads the server's complete list, checks which buckets the caller is allowed to see, and writes the list again."
)
