package history

import (
	"bytes"

	"github.com/doorward/doorward/iam"
)

// maxUndoIDs is the maximum number of IDs in one undo. An import has one ID for up to 500 identities.
const maxUndoIDs = 10_000

// idSet holds the IDs of the changes to undo. The time to match an entry does not depend on their number.
type idSet struct {
	all     []string
	has     map[string]bool
	byIndex map[iam.Index][]string
}

func newIDSet(ids []string) (*idSet, error) {
	switch {
	case len(ids) == 0:
		return nil, iam.Errorf(iam.ValidationError, "No changes are specified. GET /v1/history lists changes with their IDs.")
	case len(ids) > maxUndoIDs:
		return nil, iam.Errorf(iam.LimitExceeded, "%d changes are specified; the maximum is %d. Undo the newest changes first, then the others.", len(ids), maxUndoIDs)
	}
	s := &idSet{has: map[string]bool{}, byIndex: map[iam.Index][]string{}}
	for _, id := range ids {
		s.add(id)
	}
	return s, nil
}

func (s *idSet) add(id string) {
	if s.has[id] {
		return
	}
	s.all, s.has[id] = append(s.all, id), true
	if index, _, err := parseID(id); err == nil {
		s.byIndex[index] = append(s.byIndex[index], id)
	}
}

// match returns the IDs that name an entry: by its number, and by its request.
func (s *idSet) match(e *iam.HistoryEntry) (ids []string) {
	for _, id := range s.byIndex[e.Index] {
		if matchesID(e, id) {
			ids = append(ids, id)
		}
	}
	if _, rest, ok := bytes.Cut(e.Call, []byte(`"request":"`)); ok { // the first such field of an audit record is its own
		if request, _, _ := bytes.Cut(rest, []byte(`"`)); s.has[string(request)] && !isNumber(string(request)) {
			ids = append(ids, string(request))
		}
	}
	return ids
}

// isNumber reports whether an ID is the number of a change rather than a request ID.
func isNumber(id string) bool {
	_, _, err := parseID(id)
	return err == nil
}
