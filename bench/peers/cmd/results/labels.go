package main

import (
	"cmp"
	"regexp"
)

// labels are the page's terms for names in the saved measurements, and in the output of `doorward bench`, which is released and keeps its names.
var labels = map[string]string{
	"processor time":                     "CPU time",
	"number":                             "count",
	"answer of the sidecar meanwhile":    "sidecar response during the failovers",
	"staleness of the sidecar":           "sidecar staleness",
	"writes again":                       "writes resume",
	"each, p50":                          "per sidecar, p50",
	"each, p99":                          "per sidecar, p99",
	"the last, p50":                      "last sidecar, p50",
	"the last, p99":                      "last sidecar, p99",
	"node memory each":                   "node memory per sidecar",
	"node processor each, a second":      "node CPU time per sidecar and second",
	"received each, a second":            "idle traffic per sidecar and second",
	"received each, a change":            "traffic per sidecar and change",
	"the leader is killed":               "leader killed",
	"sidecars that lost it":              "disconnected sidecars",
	"until a write":                      "until the next write",
	"until all sidecars have it":         "until all sidecars have that write",
	"statements each":                    "statements per policy",
	"memory each":                        "memory per key",
	"collection":                         "GC cycle",
	"store, collection":                  "store, GC cycle",
	"sidecar and store, collection":      "sidecar and store, GC cycle",
	"store, writers wait for a snapshot": "store, write pause for a snapshot",
	"writes meanwhile, p99.9":            "writes during the snapshot, p99.9",
	"store, restore at its start":        "store, restore at startup",
	"memory of each statement":           "memory per statement",
	"lasting at a time":                  "concurrent sessions",
	"in an entry":                        "sessions per log entry",
	"left":                               "unexpired",
	"memory of each that is left":        "memory per unexpired session",
	"most memory":                        "peak memory",
}

var pluralOfOne = regexp.MustCompile(`(^| )(1 [a-z]+)s$`)

// label returns the page's term for the name of a row, column, setting or curve.
func label(name string) string {
	return cmp.Or(labels[name], pluralOfOne.ReplaceAllString(name, "$1$2"))
}
