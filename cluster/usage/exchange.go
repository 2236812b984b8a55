package usage

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"os"
	"slices"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/platform"
)

const (
	// maxExchangeSize is the approximate maximum size of the totals in one message, in bytes. All members can send one over
	// the same slow link at once.
	maxExchangeSize = 1 << 20
	// maxExchanges is the maximum number of round trips of one [Totals.Sync]. The next call continues.
	maxExchanges = 64
)

// DayTotals are the totals of one source for one day.
type DayTotals struct {
	Day     iam.Day `json:"day"`
	Version uint64  `json:"version"`
	Rows    []byte  `json:"rows"` // wire.Usage frames, compressed with gzip
}

// Update brings a copy of a source up to date. If more days remain to be sent, Source has only the ID.
type Update struct {
	Source
	Days []DayTotals `json:"days,omitempty"` // in ascending order of version
}

// Exchange is a request or response by which two nodes synchronize their totals.
type Exchange struct {
	From    string            // the sender's own source
	Have    map[string]uint64 // the version of the newest day that the sender has of each source
	Updates []Update
}

// Sync exchanges totals with another node until both have the same. It returns the ID of that node's own source, and the error
// of send. Totals that cannot be read or stored are left for the next call, and count as a gap meanwhile.
func (t *Totals) Sync(now iam.Time, send func(Exchange) (Exchange, error)) (source string, err error) {
	request := Exchange{From: t.own, Have: t.versions()}
	for round := range maxExchanges {
		response, err := send(request)
		if err != nil {
			return "", err
		}
		source = response.From
		failed := t.Merge(response.Updates, now)
		if round > 0 && (failed != nil || !hasRemainder(request.Updates) && !hasRemainder(response.Updates)) {
			break
		}
		request = t.exchangeFor(response.Have)
	}
	return source, nil
}

// Respond handles a request of another node's [Totals.Sync]. The response is valid even if the request's updates cannot be stored.
func (t *Totals) Respond(request Exchange, now iam.Time) (Exchange, error) {
	err := t.Merge(request.Updates, now)
	return t.exchangeFor(request.Have), err
}

// Export returns all totals, for a backup.
func (t *Totals) Export() []Update { return t.updatesFor(nil, math.MaxInt) }

func hasRemainder(updates []Update) bool {
	return slices.ContainsFunc(updates, func(u Update) bool { return u.Version == 0 && len(u.Days) > 0 })
}

func (t *Totals) exchangeFor(has map[string]uint64) Exchange {
	return Exchange{t.own, t.versions(), t.updatesFor(has, maxExchangeSize)}
}

func (t *Totals) versions() map[string]uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	newest := make(map[string]uint64, len(t.sources))
	for id, s := range t.sources {
		for _, version := range s.Days {
			newest[id] = max(newest[id], version)
		}
	}
	newest[t.own] = math.MaxUint64
	return newest
}

// updatesFor returns what a node lacks that has the given versions, up to about room bytes. Days are sent oldest version first,
// so that one version describes which of them a node has.
func (t *Totals) updatesFor(has map[string]uint64, room int) (updates []Update) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for id, s := range t.sources {
		u := Update{Source: s.Source}
		days := slices.DeleteFunc(slices.Collect(maps.Keys(s.Days)), func(d iam.Day) bool { return s.Days[d] <= has[id] })
		slices.SortFunc(days, func(a, b iam.Day) int { return cmp.Compare(s.Days[a], s.Days[b]) })
		for _, d := range days {
			if room <= 0 {
				u.Source = Source{ID: id}
				break
			}
			rows, err := os.ReadFile(t.file(id, d))
			if platform.IsShortage(err) && has != nil { // the next exchange continues here, but a backup has to record the gap
				u.Source = Source{ID: id}
				break
			}
			if err != nil {
				u.addGap(Gap{d.Time(), (d + 1).Time()})
				continue
			}
			u.Days, room = append(u.Days, DayTotals{d, s.Days[d], rows}), room-len(rows)
		}
		updates = append(updates, u)
	}
	return updates
}

// Merge stores the updates that are newer than this node's copies. It ignores updates of this node's own source.
func (t *Totals) Merge(updates []Update, now iam.Time) (err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, u := range updates {
		switch {
		case !isSourceID(u.ID):
			err = errors.Join(err, fmt.Errorf("usage totals have the invalid source %q", u.ID))
		case u.ID != t.own && (u.Until == 0 || !isExpired(u.Until.Day(), now)):
			err = errors.Join(err, t.mergeLocked(t.indexLocked(u.ID), &u, now))
		}
	}
	return err
}

func (t *Totals) mergeLocked(s *index, u *Update, now iam.Time) error {
	for _, day := range u.Days {
		if day.Version > s.Days[day.Day] && !isExpired(day.Day, now) {
			if err := t.writeDayLocked(s, day); err != nil {
				return err
			}
		}
	}
	switch {
	case u.Version > s.Version:
		if u.Node != s.Node || u.Stopped != s.Stopped || u.Left != s.Left || !slices.Equal(u.Gaps, s.Gaps) {
			s.saved = 0
		}
		s.Source = u.Source
	case u.Version == s.Version && u.Left != 0 && (s.Left == 0 || u.Left < s.Left):
		s.Left, s.saved = u.Left, 0
	}
	return t.saveIndexLocked(s)
}
