package doors

import (
	"context"
	"fmt"
	"net/http"
	"os/exec"
	"strconv"
	"strings"

	"github.com/doorward/doorward/bench/measure"
)

// Answers is the result of running the program wrk against a server in this process.
type WrkResult struct {
	PerSecond float64
	Processor float64 // CPU time of this process per request, in nanoseconds
}

// Wrk runs wrk, which repeats a request for one second over the given number of connections.
func Wrk(ctx context.Context, r *http.Request, connections int) (WrkResult, error) {
	args := []string{"--duration", "1s", "--threads", "2", "--connections", strconv.Itoa(connections), "--header", "Host: " + r.Host}
	for name, values := range r.Header {
		args = append(args, "--header", name+": "+values[0])
	}
	before := measure.ProcessorTime()
	out, err := exec.CommandContext(ctx, "wrk", append(args, r.URL.String())...).CombinedOutput()
	spent := float64(measure.ProcessorTime() - before)
	if err != nil {
		return WrkResult{}, fmt.Errorf("wrk: %w: %s", err, out)
	}
	return parseWrkReport(string(out), spent)
}

// readWrk parses wrk's final report.
func parseWrkReport(said string, spent float64) (a WrkResult, err error) {
	if strings.Contains(said, "Non-2xx") || strings.Contains(said, "Socket errors") {
		return a, fmt.Errorf("wrk: not every request was allowed: %s", said)
	}
	var count float64
	for line := range strings.Lines(said) {
		line = strings.TrimSpace(line)
		if number, _, ok := strings.Cut(line, " requests in "); ok {
			count, err = strconv.ParseFloat(number, 64)
		}
		if rate, ok := strings.CutPrefix(line, "Requests/sec:"); ok && err == nil {
			a.PerSecond, err = strconv.ParseFloat(strings.TrimSpace(rate), 64)
		}
	}
	if err != nil || count == 0 || a.PerSecond == 0 {
		return a, fmt.Errorf("wrk: no rate: %s", said)
	}
	a.Processor = spent / count
	return a, nil
}
