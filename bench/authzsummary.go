package bench

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"slices"

	"github.com/doorward/doorward/bench/report"
)

// WriteAuthzSummary writes the result of [Authz] in one line, or nothing for the report of another benchmark.
func WriteAuthzSummary(to io.Writer, r *report.Report) error {
	saturation := r.Find("authz/saturation")
	if saturation == nil || len(saturation.Rows) == 0 {
		return nil
	}
	fastest := slices.MaxFunc(saturation.Rows, func(a, b report.Row) int { return cmp.Compare(a.Get("rate"), b.Get("rate")) })
	rate := report.Figure{Unit: report.Count, Value: math.Round(fastest.Get("rate"))}
	latency := "was not measured"
	if echo := r.Find("authz/echo"); echo != nil && len(echo.Rows) == 2 {
		latency = "takes " + report.Duration(echo.Rows[1].Get("p50, best of turns"))
	}
	_, err := fmt.Fprintf(to, "\n%s decisions a second (%s); one call over the socket %s.\n", rate, fastest.Name, latency)
	return err
}
