package health

import (
	"regexp"
	"strings"
)

// Gateways and sidecars report their findings in text fields, which every release forwards and displays. A field has one line
// "CODE: CAUSE" for each finding.

// Encode returns a report of at most limit bytes. It shortens the longest causes, so that no finding displaces another.
func Encode(findings []Finding, limit int) string {
	for longest := limit; ; longest = longest * 3 / 4 {
		lines := make([]string, len(findings))
		for i, f := range findings {
			cause := strings.ReplaceAll(f.Cause, "\n", "; ")
			lines[i] = f.Code + ": " + strings.ToValidUTF8(cause[:min(len(cause), longest)], "")
		}
		if report := strings.Join(lines, "\n"); len(report) <= limit || longest == 0 {
			return report[:min(len(report), limit)]
		}
	}
}

var reportLine = regexp.MustCompile(`^([a-z0-9]+(?:_[a-z0-9]+)+): (.*)$`)

// Decode returns the findings of a report. A line without a known code becomes a finding of fallback.
func Decode(report string, fallback *Condition) (findings []Finding) {
	for line := range strings.SplitSeq(report, "\n") {
		if line == "" {
			continue
		}
		f := Finding{Condition: fallback, Cause: line}
		if match := reportLine.FindStringSubmatch(line); match != nil {
			if known := Lookup(match[1], nil); known != nil {
				f = Finding{Condition: known, Cause: match[2]}
			}
		}
		findings = append(findings, f)
	}
	return findings
}
