package clustertest

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"
)

// maxListedOperations is the maximum number of operations listed for a violation. The last operations are the conflicting ones.
const maxListedOperations = 30

// Contradiction returns "" if the history is linearizable: all responses could have come from a single copy of
// the data, with each operation taking effect between its call and its return. Otherwise it lists the operations
// on one user, up to the first impossible response.
func (h *History) Contradiction() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, user := range model.Partition(h.operations) {
		if porcupine.CheckOperations(model.ToModel(), user) {
			continue
		}
		slices.SortFunc(user, func(a, b porcupine.Operation) int { return cmp.Compare(a.Return, b.Return) })
		wrong := sort.Search(len(user), func(last int) bool {
			return !porcupine.CheckOperations(model.ToModel(), until(user, last))
		})
		return list(until(user, wrong))
	}
	return ""
}

// until returns the history as of the return of operation last. Writes that were still in flight are included
// with an unknown outcome, because they may have taken effect.
func until(all []porcupine.Operation, last int) []porcupine.Operation {
	known := slices.Clone(all[:last+1])
	for _, o := range all[last+1:] {
		if in := o.Input.(Input); o.Call < all[last].Return && in.Op != Read {
			o.Output, o.Return = Output{Unknown: true}, never
			known = append(known, o)
		}
	}
	return known
}

// list returns a line for each of the last operations.
func list(all []porcupine.Operation) string {
	slices.SortFunc(all, func(a, b porcupine.Operation) int { return cmp.Compare(a.Call, b.Call) })
	text := new(strings.Builder)
	for _, o := range all[max(0, len(all)-maxListedOperations):] {
		in, out, ended := o.Input.(Input), o.Output.(Output), "never ended"
		if o.Return != never {
			ended = fmt.Sprint("ended ", time.Duration(o.Return-all[0].Call))
		}
		fmt.Fprintf(text, "began %v, %s: client %d: %v %s: %+v\n", time.Duration(o.Call-all[0].Call), ended, o.ClientId, in.Op, in.Name, out)
	}
	return text.String()
}
