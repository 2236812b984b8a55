package debugsocket

import (
	"bytes"
	"fmt"
	"net/http"
	"regexp"
	"runtime"
	"runtime/metrics"
	"runtime/pprof"
	"time"
)

// MaxProfileTime is the maximum duration of a CPU profile.
const MaxProfileTime = 5 * time.Minute

// Contention is sampled only during a CPU profile, because sampling slows every lock and channel.
const (
	mutexFraction = 10
	blockRate     = int(100 * time.Microsecond)
)

// serveProfile serves a profile in pprof's format, which has call stacks and counts but no content of memory.
func serveProfile(w http.ResponseWriter, r *http.Request) {
	profile := pprof.Lookup(r.PathValue("name"))
	if profile == nil {
		http.Error(w, "unknown profile: want profile, heap, allocs, goroutine, mutex, block or threadcreate", http.StatusNotFound)
		return
	}
	if r.FormValue("gc") == "1" {
		runtime.GC() // a heap profile shows the state at the last collection
	}
	_ = profile.WriteTo(w, 0)
}

func serveCPUProfile(w http.ResponseWriter, r *http.Request) {
	duration, err := time.ParseDuration(r.FormValue("seconds") + "s")
	if err != nil || duration <= 0 || duration > MaxProfileTime {
		http.Error(w, fmt.Sprintf("set seconds to a positive number up to %v", MaxProfileTime.Seconds()), http.StatusBadRequest)
		return
	}
	if err := pprof.StartCPUProfile(w); err != nil {
		http.Error(w, "another CPU profile is being recorded: try again when it has finished", http.StatusConflict)
		return
	}
	defer pprof.StopCPUProfile()
	runtime.SetMutexProfileFraction(mutexFraction)
	defer runtime.SetMutexProfileFraction(0)
	runtime.SetBlockProfileRate(blockRate)
	defer runtime.SetBlockProfileRate(0)
	select {
	case <-time.After(duration):
	case <-r.Context().Done():
	}
}

// serveStacks serves the stack of each goroutine as text. Unlike the profile, it shows how long each has waited.
func serveStacks(w http.ResponseWriter, _ *http.Request) {
	var dump bytes.Buffer
	_ = pprof.Lookup("goroutine").WriteTo(&dump, 2)
	_, _ = w.Write(removeValues(dump.Bytes()))
}

var (
	stackArguments = regexp.MustCompile(`(?m)\([^()\n]+\)$`)
	stackLabels    = regexp.MustCompile(`(?m)^(goroutine \d+ .*?)\] \{.*$`)
)

// removeValues removes arguments and labels from a stack dump. An argument can be a key that is passed by value.
func removeValues(dump []byte) []byte {
	return stackArguments.ReplaceAll(stackLabels.ReplaceAll(dump, []byte("$1]:")), []byte("(...)"))
}

// serveRuntimeMetrics serves the counters and gauges of package runtime/metrics, one on each line.
func serveRuntimeMetrics(w http.ResponseWriter, _ *http.Request) {
	var samples []metrics.Sample
	for _, description := range metrics.All() {
		samples = append(samples, metrics.Sample{Name: description.Name})
	}
	metrics.Read(samples)
	for _, sample := range samples {
		switch sample.Value.Kind() {
		case metrics.KindUint64:
			fmt.Fprintln(w, sample.Name, sample.Value.Uint64())
		case metrics.KindFloat64:
			fmt.Fprintln(w, sample.Name, sample.Value.Float64())
		}
	}
}
