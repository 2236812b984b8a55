package api

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/doorward/doorward/api/audit"
	v1 "github.com/doorward/doorward/api/v1"
)

func TestTheAuditLogOfAPeriod(t *testing.T) {
	t.Parallel()
	w, dir := audited(t)
	start := w.now().UTC().Truncate(24 * time.Hour).Add(48 * time.Hour)
	at := func(hours int) string { return start.Add(time.Duration(hours) * time.Hour).Format(time.RFC3339) }
	w.must(w.root, "ListUsers")
	w.pass(time.Hour)
	mia := w.tenant("mia", allow("*", "*"))
	for _, row := range []struct {
		name string
		hour int
	}{{"before", -1}, {"first", 0}, {"slow-clock", -5}, {"after", 24}, {"buffered", 23}, {"later", 30}} {
		for _, r := range []audit.Record{{Account: tenantID, Request: row.name}, {Request: "operator-" + row.name}} {
			r.Time, r.Action, r.Outcome, r.Parameters = at(row.hour), "Probe", "ok", map[string]string{"time": at(1)}
			if err := w.server.node.Audit.Append(t.Context(), r, false); err != nil {
				t.Fatal(err)
			}
		}
	}
	records := w.recorded(dir)
	wantBegins := func(got, want string) {
		t.Helper()
		if got == "" || got[:len("2026-12-01T10:00")] != want[:len("2026-12-01T10:00")] {
			t.Errorf("the log begins at %q, want %s", got, want)
		}
	}
	period := "search=Probe&since=" + at(0) + "&until=" + at(24)
	for query, want := range map[string]string{
		period:                            "[first operator-first buffered operator-buffered]",
		period + "&after=0":               "[first operator-first buffered operator-buffered]",
		"search=operator&since=" + at(24): "[operator-after operator-later]",
		"search=slow&until=" + at(-1):     "[slow-clock operator-slow-clock]",
	} {
		var page v1.AuditLog
		decodeInto(t, w.json(w.root, "GET", "/v1/audit?"+query, ""), &page)
		var found []string
		for _, e := range page.Entries {
			var r audit.Record
			if err := json.Unmarshal(e.Record, &r); err != nil {
				t.Fatal(err)
			}
			if r.Action == "Probe" {
				found = append(found, r.Request)
			}
		}
		if fmt.Sprint(found) != want {
			t.Errorf("%s: %v, want %s", query, found, want)
		}
		wantBegins(page.Begins, records[0].Time)
	}

	var own, newest v1.AccountAudit
	decodeInto(t, w.json(mia, "GET", "/v1/account/audit?"+period, ""), &own)
	if len(own.Records) != 2 || own.Records[0].Request != "buffered" || own.Records[1].Request != "first" {
		t.Errorf("the tenant reads %+v", own.Records)
	}
	wantBegins(own.Begins, records[1].Time) // the creation of its account
	decodeInto(t, w.json(mia, "GET", "/v1/account/audit", ""), &newest)
	if newest.Begins != "" {
		t.Errorf("without a period, the log begins at %s", newest.Begins)
	}
	for _, path := range []string{"/v1/audit?", "/v1/account/audit?"} {
		for _, query := range []string{"since=yesterday", "until=2026-12-01", "since=" + at(1) + "&until=" + at(1)} {
			w.want(w.json(w.root, "GET", path+query, ""), 400, "ValidationError")
		}
	}
}
