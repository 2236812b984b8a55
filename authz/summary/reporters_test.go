package summary

import (
	"fmt"
	"slices"
	"testing"

	"github.com/doorward/doorward/iam"
)

func TestUnreportedProcesses(t *testing.T) {
	table := NewTable(1)
	for _, r := range []iam.AccessReporter{
		{Name: "current", Instance: 1, Started: 10, Seen: 20, Limit: 99},
		{Name: "stopped", Instance: 2, Started: 10, Seen: 20, Limit: 99, Ended: 20},
		{Name: "stopped", Instance: 2, Started: 10, Seen: 15, Limit: 99}, // another node's older copy
		{Name: "resumed", Instance: 3, Started: 10, Seen: 20, Limit: 90, Reported: 20, Ended: 20},
		{Name: "resumed", Instance: 3, Started: 25, Seen: 25, Limit: 99},
		{Name: "restarted", Host: "a", Instance: 4, Started: 10, Seen: 20, Limit: 99, Reported: 15},
		{Name: "restarted", Host: "a", Instance: 5, Started: 30, Seen: 40, Limit: 99, Ended: 40},
		{Name: "twin", Host: "a", Instance: 6, Started: 10, Seen: 20, Limit: 99, Reported: 20},
		{Name: "twin", Host: "b", Instance: 7, Started: 30, Seen: 40, Limit: 99, Ended: 40},
	} {
		table.MergeReporter(r)
	}
	var got []string
	for _, r := range table.Unreported([]uint64{1}) {
		got = append(got, fmt.Sprint(r.Name, " ", int(r.Reported), "-", int(r.Limit)))
	}
	if want := []string{"restarted 15-30", "resumed 20-99", "twin 20-99"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTooManyReportersLeaveAGap(t *testing.T) {
	for ended, wantGaps := range map[iam.Time]int{0: 1, today.Time(): 0} {
		table := NewTable(1)
		for n := range uint64(maxReporters + 1) {
			table.MergeReporter(iam.AccessReporter{Instance: n, Seen: today.Time(), Limit: today.Time(), Ended: ended})
		}
		if gaps := selectAll(table, today); len(table.reporters) > maxReporters || len(gaps) != wantGaps {
			t.Errorf("ended %d: %d reporters, gaps %+v", ended, len(table.reporters), gaps)
		}
	}
}

func TestRowsOfAnEarlierDayAreRetainedUntilAConnectionHasOutlastedTheirReport(t *testing.T) {
	var r Recorder
	r.Record(user("1", "u"), request("b", "k", today), address(1))
	report := func(after uint64, now iam.Time) (int, uint64) {
		part, next := r.Report(after, now)
		return len(part.Principals), next
	}
	now := (today + 2).Time()
	for range 2 { // each connection breaks right after its report
		now += 2 * deliveryTime
		count, cursor := report(0, now)
		report(cursor, now)
		if count != 1 {
			t.Fatal("the rows are lost")
		}
	}
	_, cursor := report(0, now)
	report(cursor, now+deliveryTime)
	if count, _ := report(0, now+deliveryTime); count != 0 {
		t.Error("delivered rows are retained")
	}
}
