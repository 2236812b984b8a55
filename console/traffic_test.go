package console

import (
	"strings"
	"testing"
)

func TestTheChartOfRequestsNamesItsIncompletePeriods(t *testing.T) {
	out := inNode(t, "sums.js traffic.js", `
		const now = () => new Date("2026-05-10T12:30:00Z"), who = {}, may = () => false;
		const section = (_, load) => load(), element = (_, __, text) => text, empty = () => "empty";
		const withLocalTimes = (text) => text.replaceAll("00Z", "00 local");
		const v1 = async () => ({ usage: [], incomplete: [
			{ from: "2026-05-09T01:00:00Z", to: "2026-05-09T02:00:00Z" }, { from: "2026-05-10T01:00:00Z", to: "2026-05-10T02:00:00Z" }] });
		console.log((await traffic()).join("|"));`)
	if got, want := strings.TrimSpace(string(out)), "Usage may be incomplete from 2026-05-10T01:00:00 local to 2026-05-10T02:00:00 local.|empty"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTheChartOfRequestsOmitsMergedHours(t *testing.T) {
	out := inNode(t, "sums.js traffic.js", `
		const now = () => new Date("2026-05-10T12:30:00Z"), who = {}, may = () => false;
		const section = (_, load) => load(), element = (_, __, text) => text, empty = () => "empty";
		const withLocalTimes = (text) => text.replaceAll("00Z", "00 local");
		const v1 = async () => ({ usage: [{ time: "2026-05-10T00:00:00Z", kind: "(merged)", requests: 9 }], merged: [{ account: "1", detail: "hours" }] });
		console.log((await traffic()).join("|"));`)
	if got := strings.TrimSpace(string(out)); !strings.HasSuffix(got, "The chart omits requests without an hour.|empty") {
		t.Errorf("got %q", got)
	}
}
