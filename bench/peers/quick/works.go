// Package quick counts instructions and allocations of the hot paths and compares them
// with recorded ones. Start with [Count] and [Compare].
package quick

import (
	"context"
	"fmt"
	"net/http"
	"runtime"
	"strconv"
	"strings"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/measure"
	"github.com/doorward/doorward/bench/workload"
)

// names are the works, in the order of the table.
var names = []string{"verify", "chain/1000", "answer/1", "answer/1000", "clients", "site", "auth", "buckets", "decide/1", "decide/100", "decide/1000",
	"gateway/GET", "gateway/PUT", "logged/PUT", "limited/GET", "limited/PUT", "routed/GET", deployedGET, deployedPUT, newSession, change, assumeRole}

// How often a work is done to warm up its caches, and to count its memory.
const warmUpTimes, memoryTimes = 64, 1000

// floor is the cryptography in a verification by a key that has verified others of the same second,
// clientsFloor that in the answers to clients, bucketsFloor that in a list of buckets, and gatewayFloor that
// in a request through the gateway.
// Their instructions are taken off those of the works that hold them: without the processor's
// help they are most of them, and no matter of ours.
const (
	floor        = "floor"
	clientsFloor = "clients/floor"
	bucketsFloor = "buckets/floor"
	gatewayFloor = "forward" // followed by the method
)

// floorOf returns the cryptography that a work holds, empty for none.
func floorOf(name string) string {
	switch {
	case strings.HasPrefix(name, "decide/"):
		return ""
	case name == "clients":
		return clientsFloor
	case name == "buckets":
		return bucketsFloor
	case strings.HasSuffix(name, "/GET"), strings.HasSuffix(name, "/PUT"):
		return gatewayFloor + name[len(name)-4:]
	}
	return floor
}

// prepare returns a work that is ready to be done.
func prepare(name string) (work measure.Work, end func() error, err error) {
	nothing := func() error { return nil }
	var statements int
	if _, err := fmt.Sscanf(name, "decide/%d", &statements); err == nil {
		mix := workload.Mix(statements)
		evaluation, err := bench.Evaluate(mix)
		if err != nil {
			return work, nothing, err
		}
		work, err = bench.Decisions(evaluation, mix, 64, 1)
		return work, nothing, err
	}
	switch name {
	case "clients", clientsFloor:
		return newClientsWork(name == clientsFloor)
	case "site":
		return newSiteWork()
	case change:
		return newCallWork(sigv4.IAM, encodeCreateUser)
	case assumeRole:
		return newCallWork(sigv4.STS, encodeAssumeRole)
	case newSession:
		return newSessionWork()
	case deployedGET:
		return newDeployedWork(http.MethodGet)
	case deployedPUT:
		return newDeployedWork(http.MethodPut)
	case "auth":
		return prepareAuth()
	case "buckets", bucketsFloor:
		return newBucketListWork(name == bucketsFloor)
	case floor:
		r, err := bench.Get("AKIAIOSFODNN7EXAMPLE", bench.Secret, "project-00000", "team/2026/11/report.csv")
		if err != nil {
			return work, nothing, err
		}
		return bench.Floor(r), nothing, nil
	}
	kind, number, ok := strings.Cut(name, "/")
	switch kind {
	case "gateway", "logged", "limited", "routed", gatewayFloor:
		return newGatewayWork(number, kind)
	}
	if !ok {
		statements = 1
	} else if statements, err = strconv.Atoi(number); err != nil {
		return work, nothing, err
	}
	works, end, err := bench.Verify{Statements: []int{statements}}.Works(context.Background())
	if err != nil {
		return work, nothing, err
	}
	switch name {
	case "verify":
		return works[1], end, nil
	case "chain/1000":
		return works[2], end, nil
	}
	return works[3], end, nil
}

// Do warms up the caches of a work, and then does it so many times in each of the batches that callgrind counts.
func Do(name string, times int) error {
	work, end, err := prepare(name)
	if err != nil {
		return err
	}
	work.Do(warmUpTimes)
	endBatch()
	for range batches {
		work.Do(times)
		endBatch()
	}
	return end()
}

// countMemory returns the allocations of a work when it is done once more, and their bytes.
func countMemory(work measure.Work) (allocations, bytes float64) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	work.Do(warmUpTimes)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	work.Do(memoryTimes)
	runtime.ReadMemStats(&after)
	return float64((after.Mallocs - before.Mallocs) / memoryTimes), float64((after.TotalAlloc - before.TotalAlloc) / memoryTimes) // what else runs allocates less than once each time
}
