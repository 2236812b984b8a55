package main

import (
	"fmt"
	"strings"
)

// overheads compare Doorward with a baseline that no product can reach. They have no targets, because users do not
// notice them. guard names the counts of `make bench-quick` that detect a regression.
var overheads = []struct {
	name           string
	ours, baseline place // without a baseline, ours is the ratio
	guard          string
}{
	{"CPU time of a signed request ÷ its SHA-256 and HMAC", place{"requests", "end to end; 1000 statements", "÷ baseline"}, place{}, "`answer/1000`"},
	{"the same for mixed traffic of 10,000 keys", place{"mixed", "end to end", "÷ baseline"}, place{}, "`clients`"},
	{"CPU time of a decision, 100,000 statements ÷ 1 statement", place{growthTable, "100000", cpuTime}, place{growthTable, "1", cpuTime}, "`decide/1` to `decide/1000`"},
	{"ext_authz latency ÷ a bare gRPC handler's", place{"doors", "ext_authz, 1 clients", "p50"}, place{"doors", "bare gRPC, 1 clients", "p50"}, "only the decision in it"},
	{"`/auth` rate ÷ a bare handler's", place{"auth", auth, "÷ " + bareHandler}, place{}, "`auth`"},
	{"rate of API changes ÷ the log behind a bare handler", place{"write", "Doorward API, 128 writers", "rate"}, bareLog, "no: it needs a running cluster"},
	{"AssumeRole rate ÷ the log behind a bare handler", place{"write", "Doorward AssumeRole, 128 writers", "rate"}, bareLog, "no: it needs a running cluster"},
}

var bareLog = place{"write", "Doorward over HTTP, 128 writers", "rate"}

// overheads returns their table.
func (p *page) overheads() string {
	var b strings.Builder
	b.WriteString("| | ratio | counted by `make bench-quick` |\n|---|--:|---|\n")
	for _, o := range overheads {
		text := "not measured"
		if figure, ok := p.find(o.ours); ok && o.baseline == (place{}) {
			text = figure.String()
		} else if ratio, ok := p.ratio(o.ours, o.baseline); ok {
			text = fmt.Sprintf("%.2f", ratio)
		}
		fmt.Fprintf(&b, "| %s | %s | %s |\n", o.name, text, o.guard)
	}
	return b.String()
}
