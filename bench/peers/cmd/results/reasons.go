package main

// spent is what the profiles of a leader say of changes and of AssumeRole alike.
const spent = "Clients and three nodes share the processors. In a profile of the leader, working the command out to judge its effects takes a tenth; signature, " +
	"permission, audit record and XML take 2 to 5 % each. Allocation and garbage collection, which all steps cause, take a quarter."

// reasons say why a target is missed, by its path. Each was measured. The page has those that its run needs.
var reasons = map[string]string{
	"whole answer in process, 1,000 statements": "No step beside the hashing takes more than 5 %. SHA-256 in assembly of our own would take 10 % off, 0.1 µs, and " +
		"[is declined](../authz/sigv4/hash.go), as is hashing two requests of a batch at once. Tunings that each gain less than 2 % on mixed traffic are left out.",
	"the same for mixed traffic of 10,000 keys": "The target counts on that assembly, which would take 6 % off. The rest is spread over eight steps, none above 10 %.",
	"evaluation, growth from 1 to 100,000 statements": "The single statement is of the simplest kind. Among a hundred there are wildcards, conditions and a Deny too, and a decision " +
		"takes half as many instructions more. From there to 100,000, the time grows by a quarter.",
	"ext_authz, one client": "The service asks the sidecar over its socket. That round trip alone, added to the bare handler, makes it 1.8 times as slow; " +
		"translating question and answer adds the rest. The target compares medians, and that of the bare handler can lie far below its mean: by the rates, the ratio is about 2.",
	"`/auth` under wrk": "The target lies between the quartiles of the turns. Reading the question and deciding add some 5 µs to the 30 µs that net/http takes.",
	"gateway, GET of 4 KiB": "The gateway verifies one signature, decides and makes another, which takes 7 % of its processor time in a profile. " +
		"The plain proxy does none of that.",
	"the same, two clients without disk and checksums: GET": "The gateway copies each byte in and out, on the two processors that clients and server already keep busy: " +
		"the table of large objects has its processor time, and the rate of a plain proxy.",
	"the same, two clients without disk and checksums: PUT": "The gateway's copying takes processor time from versitygw, which needs all there is: " +
		"the table of large objects has the time of both, and the rate of a plain proxy.",
	"changes through the API, 128 clients": spent,
	"AssumeRole, 128 clients":              "It costs the leader as much as any change. " + spent,
	"changes through the API, six times as many clients as keep it busy": "Waiting calls cost more than refusals. With 5,000 clients, of which none is refused, the rate is 0.91 " +
		"of the best already, and a change takes the leader 151 µs instead of 135: while a crowd arrives, its profile has three times the page faults, and stacks grow. " +
		"Refusals take the rest, since a call is read, verified and authorized before it is refused.",
	"restore, 1,000,000 keys": "The state needs 0.8 GiB of new memory, which are 212,000 page faults, and these are slow on this virtual machine. " +
		"In a process that has the memory already, the same restore takes 1.4 to 1.7 s.",
}
