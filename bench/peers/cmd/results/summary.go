package main

import (
	"fmt"
	"strings"
)

// comparison is a row of the table that a reader sees first.
type comparison struct {
	what    string
	ours    place
	against string
	theirs  place
	least   bool // the lesser figure is the better one
}

// summary has what Doorward is better at and what it is worse at. The first ten lines of the
// page hold it, so it has six rows.
var summary = []comparison{
	{"policy decision, 1,000 statements", place{"policies", "1000", "Doorward"}, "OPA", place{"policies", "1000", "OPA"}, true},
	{"signed request, verified and decided, 1,000 statements", place{"requests", "end to end; 1000 statements", "processor time"},
		"MinIO's signer and policies", place{"requests", "minio-go signer, then minio/pkg policy; 1000 statements", "processor time"}, true},
	{"authorizations for versitygw, 1,000 users", place{"gateway", "Doorward, 1000 users", "requests"}, "its own IAM service", place{"gateway", "versitygw's own, 1000 users", "requests"}, false},
	{"writes of 128 clients into the log", place{"write", "Doorward, 128 writers", "rate"}, "etcd", place{"write", "etcd, 128 writers", "rate"}, false},
	{"changes of 128 clients through the IAM API", place{"write", "Doorward API, 128 writers", "rate"}, "bare writes into etcd", place{"write", "etcd, 128 writers", "rate"}, false},
	{"GET of 4 KiB through nginx, which asks Doorward", place{"auth/nginx", nginxAsks, "rate"}, "nginx alone", place{"auth/nginx", nginxAlone, "rate"}, false},
}

// summary is the table at the top.
func (p *page) summary() string {
	var b strings.Builder
	b.WriteString("| | Doorward | held against | | |\n|---|--:|---|--:|---|\n")
	for _, c := range summary {
		fmt.Fprintf(&b, "| %s |%s |\n", c.what, c.cells(p))
	}
	return b.String()
}

func (c comparison) cells(p *page) string {
	ours, measured := p.find(c.ours)
	theirs, there := p.find(c.theirs)
	if !measured || !there || ours.Value == 0 || theirs.Value == 0 {
		return fmt.Sprintf(" | %s | | not measured%s", c.against, p.cause(c.ours.table))
	}
	times := ours.Value / theirs.Value
	if c.least {
		times = 1 / times
	}
	word := "better"
	if times < 1 {
		word = "**worse**"
	}
	return fmt.Sprintf(" %s | %s | %s | %s %s", ours, c.against, theirs, factor(times), word)
}

// cause says why the part of a table could not be measured, if it was tried.
func (p *page) cause(table string) string {
	part, _, _ := strings.Cut(table, "/")
	for _, failed := range p.failed {
		if why, ok := strings.CutPrefix(failed, part+": "); ok {
			line, _, _ := strings.Cut(why, "\n")
			return ": " + line
		}
	}
	return ""
}

// factor writes how many times something is more, with two digits that say something.
func factor(times float64) string {
	if times >= 10 {
		return fmt.Sprintf("%.0f×", times)
	}
	return fmt.Sprintf("%.2g×", times)
}
