package gateway

import (
	"slices"
	"strconv"
	"testing"
)

func TestHeadersOfAnExchangeShareNoValue(t *testing.T) {
	t.Parallel()
	var x exchange
	var all [][]string
	for n := range 2 * len(x.values) {
		all = append(all, x.newValues(strconv.Itoa(n)))
	}
	for n := range all {
		all[n] = append(all[n], "added")
	}
	for n, values := range all {
		if !slices.Equal(values, []string{strconv.Itoa(n), "added"}) {
			t.Errorf("header %d has the values %q", n, values)
		}
	}
}
