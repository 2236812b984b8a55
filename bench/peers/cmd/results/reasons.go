package main

// reasons say why a target is missed, by its path. Each was measured. The page has those that its run needs.
var reasons = map[string]string{
	"gateway, GET of 4 KiB": "The gateway verifies one signature, decides and makes another, which takes 7 % of its processor time in a profile. " +
		"The plain proxy does none of that.",
	"gateway, " + tlsPutTrailer: "The gateway decodes the chunks, which the peers forward as they are. The row of unsigned uploads shows its cost without them.",
	"gateway, " + plainPut:      "HAProxy splices the upload without reading it. The gateway copies it in and out, and decodes its chunks.",
	"gateway, " + plainGetSmall: "The profile of small requests is flat, and authorization takes 4 % of it. Matching the peers would require replacing net/http.",
	"changes through the API, six times as many clients as keep it busy": "Waiting calls cost more than refusals. With 5,000 clients, of which none is refused, the rate is 0.91 " +
		"of the best already, and a change takes the leader 151 µs instead of 135: while a crowd arrives, its profile has three times the page faults, and stacks grow. " +
		"Refusals take the rest, since a call is read, verified and authorized before it is refused.",
	"restore, 1,000,000 keys": "The state needs 0.8 GiB of new memory, which are 212,000 page faults, and these are slow on this virtual machine. " +
		"In a process that has the memory already, the same restore takes 1.4 to 1.7 s.",
}
