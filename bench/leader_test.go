package bench

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/doorward/doorward/bench/stores"
)

// TestMeasurementIsRepeatedAfterElection at the new leader, also if it failed.
func TestMeasurementIsRepeatedAfterElection(t *testing.T) {
	for _, row := range []struct {
		name      string
		elections int
		fails     error  // as long as there are elections, or always if there are none
		at        string // the doors that are measured, and those that are ended
		want      string // error
	}{
		{"one leader", 0, nil, "1", ""},
		{"one leader that fails", 0, errors.New("disk full"), "1", "disk full"},
		{"an election", 1, nil, "1 end-1 2", ""},
		{"two that break the measurement", 2, errors.New("not the leader"), "1 end-1 2 end-2 3", ""},
		{"one after another", 99, nil, "1 end-1 2 end-2 3 end-3 4 end-4 5 end-5", "too busy"},
	} {
		var at []string
		now := stores.Term{Number: 1}
		l := &Leader{end: func() {}, find: func(context.Context) (stores.Term, error) { return now, nil }}
		l.open = func(term stores.Term) (func(), error) {
			l.Log.Name = fmt.Sprint(term.Number)
			return func() { at = append(at, fmt.Sprint("end-", term.Number)) }, nil
		}
		if _, err := l.followLeader(t.Context()); err != nil {
			t.Fatal(err)
		}
		err := l.Measure(t.Context(), func() error {
			at = append(at, l.Log.Name)
			if l.Elections < row.elections {
				now.Number++
			} else if row.elections > 0 {
				return nil
			}
			return row.fails
		})
		if got := strings.Join(at, " "); got != row.at || (err == nil) != (row.want == "") || err != nil && !strings.Contains(err.Error(), row.want) {
			t.Errorf("%s: %s, %v; want %s, %s", row.name, got, err, row.at, row.want)
		}
	}
}
