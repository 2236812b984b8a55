// Package sitewide lists the settings that all nodes, or all gateways of one S3 server, should share, and compares them.
package sitewide

import (
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/doorward/doorward/internal/health"
)

// Effect is the consequence of different values.
type Effect int

const (
	LosesNothing Effect = iota
	LosesRecords
	// LosesRecordsIfSet is for a setting whose value a host inherits unless it has its own.
	LosesRecordsIfSet
)

// Settings are the site-wide settings. A test of package config lists all others.
var Settings = map[string]Effect{
	"s3_url":                   LosesNothing,
	"endpoints":                LosesNothing,
	"webhook_file":             LosesNothing,
	"console_url":              LosesNothing,
	"audit.reads":              LosesRecords,
	"audit.keep_days":          LosesRecords,
	"audit.keep_mib":           LosesRecords,
	"audit.forward.url":        LosesRecords,
	"audit.forward.token_file": LosesNothing, // unauthorized records wait in the log
	"history.keep_days":        LosesRecords,
	"history.keep_mib":         LosesRecords,
	"domain":                   LosesNothing,
	"access_log.bucket":        LosesRecords,
	"access_log.reads":         LosesRecords,
	"access_log.keep_days":     LosesRecordsIfSet,
}

// Group is the setting that separates gateways: those with different first S3 servers have separate logs.
const Group = "backend_name"

// Report has the site-wide settings of one node or gateway.
type Report struct {
	Host string `json:"host"`
	// Values is a URL query without secrets. It is empty if the host has reported none.
	Values string `json:"values"`
}

// Get returns the value of a setting, and whether the host has reported it.
func (r Report) Get(name string) (value string, found bool) {
	values, _ := url.ParseQuery(r.Values) // a malformed pair counts as not reported
	return values.Get(name), values.Has(name)
}

// Compare returns a finding for each setting that differs within a group, and the hosts that have reported nothing.
func Compare(reports []Report) (findings []health.Finding, unknown []string) {
	groups := map[string][]Report{}
	for _, r := range reports {
		if r.Values == "" {
			unknown = append(unknown, r.Host)
		}
		group, _ := r.Get(Group)
		groups[group] = append(groups[group], r)
	}
	for _, group := range slices.Sorted(maps.Keys(groups)) {
		for _, name := range slices.Sorted(maps.Keys(Settings)) {
			findings = append(findings, compareSetting(name, groups[group])...)
		}
	}
	return findings, unknown
}

func compareSetting(name string, reports []Report) []health.Finding {
	hosts := map[string][]string{} // by value
	for _, r := range reports {
		if value, found := r.Get(name); found {
			hosts[value] = append(hosts[value], r.Host)
		}
	}
	if len(hosts) < 2 {
		return nil
	}
	var parts []string
	for _, value := range slices.Sorted(maps.Keys(hosts)) {
		shown := strconv.Quote(value)
		if value == "" {
			shown = "unset"
		}
		parts = append(parts, fmt.Sprintf("%s at %s", shown, health.Abridge(hosts[value])))
	}
	delete(hosts, "")
	condition := health.SettingsDiffer
	if effect := Settings[name]; effect == LosesRecords || effect == LosesRecordsIfSet && len(hosts) > 1 {
		condition = health.LogSettingsDiffer
	}
	return []health.Finding{condition.New("%s is %s", name, strings.Join(parts, ", and ")).Named(name)}
}
