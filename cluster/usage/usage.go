// Package usage keeps what requests used, for bills: by hour, account, bucket, principal and kind of request.
//
// Each node keeps in files beside the log what its own sidecars have told it, because the log would grow with
// every request. Whoever asks adds up the answers of all nodes. There is a file for each day. After some weeks
// its hours are added up, and after a year it goes.
package usage

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/durable"
)

const (
	// keepHours is for how many days hours are told apart, and keepDays for how many there is anything.
	keepHours, keepDays = 35, 400
	// firstRows and eachRows bound the rows of a day: those of the store's first account, and of each other one, so
	// that none sees less because another has more. What an account has no room for is added up for it, without
	// bucket and principal. With 5,000 accounts whose shares are full, a day takes 410 MiB of memory.
	firstRows, eachRows = 1 << 17, 768
	// maxAnswer is how many rows an answer has at most.
	maxAnswer = 2 * firstRows
)

// ErrTooMuch refuses a question whose answer would have too many rows.
var ErrTooMuch = iam.Errorf(iam.LimitExceeded, "The answer has more than %d rows. Ask for a shorter time, for one account, or for days instead of hours.", maxAnswer)

// Table is the usage that a node knows of. Its methods are safe for concurrent use.
type Table struct {
	dir         string
	first, each int // firstRows, eachRows

	mu   sync.Mutex
	days map[iam.Day]*day // those that may still change
}

type day struct {
	accounts accounts
	changed  bool
}

// Open returns what is in a folder, which it makes if there is none. The error says which file is damaged and
// was put aside; the table works all the same.
func Open(dir string, now iam.Time) (*Table, error) {
	t := &Table{dir: dir, first: firstRows, each: eachRows, days: make(map[iam.Day]*day)}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return t, err
	}
	var damaged error
	for d := now.Day() - 1; d <= now.Day(); d++ {
		known, err := t.read(d, "")
		if err != nil {
			damaged = errors.Join(damaged, err, os.Rename(t.file(d), t.file(d)+".damaged"))
		}
		t.days[d] = &day{accounts: known}
	}
	return t, damaged
}

func (t *Table) file(d iam.Day) string {
	return filepath.Join(t.dir, d.Time().Go().UTC().Format(time.DateOnly))
}

// Add takes what sidecars tell; first is the store's first account. The clocks of sidecars may be off: what is not of
// today or yesterday counts as of now.
func (t *Table) Add(told []iam.Usage, now iam.Time, first iam.AccountID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, one := range told {
		d := iam.Day(one.Hour / 24)
		if one.Hour > now.Hour() || d+1 < now.Day() {
			one.Hour, d = now.Hour(), now.Day()
		}
		of := t.days[d]
		if of == nil {
			of = &day{accounts: accounts{}}
			t.days[d] = of
		}
		most := t.each
		if one.Account == first {
			most = t.first
		}
		if known := of.accounts[one.Account]; len(known) >= most && !known.has(&one) {
			one.Bucket, one.Principal = "", ""
		}
		of.accounts.add(&one)
		of.changed = true
	}
}

// Save writes what has changed, and thins out what is old.
func (t *Table) Save(now iam.Time) error {
	var failed error
	for d, content := range t.unsaved(now) {
		if err := t.write(d, content); err != nil {
			failed = errors.Join(failed, err)
			t.mu.Lock()
			t.days[d].changed = true
			t.mu.Unlock()
		}
	}
	return errors.Join(failed, t.thin(now))
}

// unsaved returns the rows of the days that have changed, and lets go of those that change no more.
func (t *Table) unsaved(now iam.Time) map[iam.Day][]iam.Usage {
	t.mu.Lock()
	defer t.mu.Unlock()
	changed := make(map[iam.Day][]iam.Usage)
	for d, of := range t.days {
		switch {
		case of.changed:
			changed[d], of.changed = of.accounts.list(""), false
		case d+1 < now.Day():
			delete(t.days, d)
		}
	}
	return changed
}

func (t *Table) write(d iam.Day, all []iam.Usage) error {
	var content []byte
	var err error
	for part := range slices.Chunk(all, wire.MaxUses) {
		if content, err = wire.AppendFrame(content, wire.Usage{Rows: part}); err != nil {
			return err
		}
	}
	return durable.Write(t.file(d), content)
}

// thin adds up the hours of the day that is just old enough, and removes files that are too old.
func (t *Table) thin(now iam.Time) error {
	files, err := os.ReadDir(t.dir)
	if err != nil {
		return err
	}
	for _, f := range files {
		at, wrong := time.Parse(time.DateOnly, f.Name())
		if wrong != nil {
			continue
		}
		switch d := iam.At(at).Day(); {
		case d+keepDays < now.Day():
			err = errors.Join(err, os.Remove(filepath.Join(t.dir, f.Name())))
		case d+keepHours < now.Day():
			err = errors.Join(err, t.addUp(d))
		}
	}
	return err
}

// addUp leaves a day without hours, unless that was done before.
func (t *Table) addUp(d iam.Day) error {
	known, err := t.read(d, "")
	if err != nil {
		return err
	}
	whole := accounts{}
	for _, one := range known.list("") {
		one.Hour -= one.Hour % 24
		whole.add(&one)
	}
	if maps.EqualFunc(known, whole, maps.Equal[rows, rows]) {
		return nil
	}
	return t.write(d, whole.list(""))
}

// read returns what the file of a day has of an account, or of all if none is given.
func (t *Table) read(d iam.Day, account iam.AccountID) (accounts, error) {
	content, err := os.ReadFile(t.file(d))
	if errors.Is(err, fs.ErrNotExist) {
		return accounts{}, nil
	}
	if err != nil {
		return accounts{}, err
	}
	all, err := decode(content, account)
	if err != nil {
		return accounts{}, fmt.Errorf("usage of %s: %w", filepath.Base(t.file(d)), err)
	}
	return all, nil
}

func decode(content []byte, account iam.AccountID) (accounts, error) {
	all := accounts{}
	err := eachFrame(content, func(part wire.Usage) {
		for i := range part.Rows {
			if one := &part.Rows[i]; account == "" || one.Account == account {
				all.add(one)
			}
		}
	})
	return all, err
}

func eachFrame(content []byte, take func(wire.Usage)) error {
	in := wire.NewFrameReader(bytes.NewReader(content))
	for {
		frame, err := in.Read()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		part, ok := frame.(wire.Usage)
		if !ok {
			return fmt.Errorf("%T where usage belongs", frame)
		}
		take(part)
	}
}

// Of answers a question.
func (t *Table) Of(q iam.UsageOf) ([]iam.Usage, error) {
	sum := rows{}
	for d := iam.Day(q.From / 24); d.Time() < q.To.Time(); d++ {
		known, err := t.of(d, q.Account)
		if err != nil {
			return nil, err
		}
		for _, one := range known {
			if one.Hour < q.From || one.Hour >= q.To {
				continue
			}
			one.Hour = q.Floor(one.Hour)
			if sum.add(&one); len(sum) > maxAnswer {
				return nil, ErrTooMuch
			}
		}
	}
	return sum.appendTo(nil), nil
}

// of returns the rows that an account has on a day, or all, without holding up who adds some.
func (t *Table) of(d iam.Day, account iam.AccountID) ([]iam.Usage, error) {
	t.mu.Lock()
	if known := t.days[d]; known != nil {
		defer t.mu.Unlock()
		return known.accounts.list(account), nil
	}
	t.mu.Unlock()
	known, err := t.read(d, account)
	return known.list(account), err
}

// Sum adds up the answers of several nodes.
func Sum(answers ...[]iam.Usage) ([]iam.Usage, error) {
	sum := rows{}
	for _, all := range answers {
		for i := range all {
			if sum.add(&all[i]); len(sum) > maxAnswer {
				return nil, ErrTooMuch
			}
		}
	}
	return sum.appendTo(nil), nil
}
