package fileserver

import (
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"sync"

	"github.com/doorward/doorward/internal/fileprotocol"
)

// Findings has the causes of each health condition that holds, by its code.
type Findings map[string][]string

// Space has the used and the available bytes of a disk, as df reports them.
type Space struct{ Used, Free int64 }

// maxCauses is the number of causes that the gateway receives for a condition.
const maxCauses = 3

func (f Findings) encode() string {
	query := url.Values{"checked": {""}}
	for code, causes := range f {
		if len(causes) > maxCauses {
			causes = append(causes[:maxCauses:maxCauses], fmt.Sprintf("and %d more", len(causes)-maxCauses))
		}
		if len(causes) > 0 {
			query.Set(code, strings.Join(causes, "; "))
		}
	}
	return query.Encode()
}

// reportFindings responds to the gateway's poll.
func (x *exchange) reportFindings() {
	x.set(fileprotocol.FindingsHeader, x.files.Findings().encode())
	if space := x.files.Space(); space != nil {
		x.set(fileprotocol.SpaceHeader, fmt.Sprintf("free=%d&used=%d", space.Free, space.Used))
	}
}

// FailedRemovals holds the causes of [fileprotocol.PartsNotRemoved], by the names of the files that remain. The zero value is empty.
type FailedRemovals struct {
	mu     sync.Mutex
	causes map[string]string
}

// Record stores the result of a removal. It reports whether that is a new failure.
func (f *FailedRemovals) Record(name string, err error) (isNew bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err == nil {
		delete(f.causes, name)
		return false
	}
	if f.causes == nil {
		f.causes = map[string]string{}
	}
	isNew = f.causes[name] != err.Error()
	f.causes[name] = err.Error()
	return isNew
}

// Names returns the names whose last removal has failed.
func (f *FailedRemovals) Names() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Collect(maps.Keys(f.causes))
}

// Causes returns the errors in a stable order.
func (f *FailedRemovals) Causes() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Sorted(maps.Values(f.causes))
}
