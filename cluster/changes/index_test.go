package changes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state/topic"
)

func changeOfUsers(index iam.Index, account iam.AccountID, names ...string) iam.HistoryEntry {
	e := iam.HistoryEntry{Index: index, Time: iam.At(time.Now()), Actor: account.Root()}
	for _, name := range names {
		u := &iam.User{Account: account, Name: name, Inline: []iam.InlinePolicy{{Name: "p", Document: strings.Repeat("x", 500)}}}
		e.Changed = append(e.Changed, iam.Changed{Was: iam.Change{User: u}, Is: iam.Change{User: u}})
	}
	return e
}

func TestAQueryReadsOnlyItsOwnEntries(t *testing.T) {
	const small, large iam.AccountID = "111111111111", "222222222222"
	dir, c := t.TempDir(), &clock{time.Now()}
	l := open(t, dir, Retention{}, c)
	add := func(entries ...iam.HistoryEntry) {
		t.Helper()
		if err := l.Append(entries[0].Index-1, entries[len(entries)-1].Index, entries); err != nil {
			t.Fatal(err)
		}
	}
	expect := func(step string, before iam.Index, q topic.Query, want ...iam.Index) {
		t.Helper()
		var got []iam.Index
		records, read := 0, l.bytesRead.Load()
		for e, err := range l.Select(t.Context(), before, q) {
			if err != nil {
				t.Fatal(err)
			}
			got, records = append(got, e.Index), records+len(e.Changed)
		}
		if read = l.bytesRead.Load() - read; !slices.Equal(got, want) || read > int64(records+1)*1500 { // a page may read the entry that precedes it
			t.Errorf("%s: entries %v, want %v; %d bytes were read for %d records", step, got, want, read, records)
		}
	}
	for i := iam.Index(1); i < 3000; i += 2 {
		if i%1000 == 1 {
			add(changeOfUsers(i, large, "ann"), changeOfUsers(i+1, small, "Ann"))
		} else {
			add(changeOfUsers(i, large, fmt.Sprint("user", i)), changeOfUsers(i+1, large, "bob"))
		}
	}
	add(changeOfUsers(3001, large, append(slices.Repeat([]string{"bob"}, 600), "ann")...)) // in several parts
	const newest = ^iam.Index(0)
	tenant, user := topic.Query{{topic.Account(small)}}, topic.Query{{topic.Account(large)}, {topic.Item("user", "ANN")}}
	expect("a small tenant", newest, tenant, 2002, 1002, 2)
	expect("its second page", 1002, tenant, 2)
	expect("one user", newest, user, 3001, 2001, 1001, 1)

	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	l = open(t, dir, Retention{}, c)
	add(changeOfUsers(3002, small, "new"))
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	var ended error
	for _, ended = range l.Select(ctx, newest, tenant) {
	}
	if !errors.Is(ended, context.Canceled) || l.bytesRead.Load() > 0 {
		t.Errorf("after the client has left: %v, and %d bytes were read", ended, l.bytesRead.Load())
	}
	if err := l.Sync(); err != nil {
		t.Fatal(err)
	}
	expect("after a restart", newest, tenant, 3002, 2002, 1002, 2)
	expect("one user after a restart", newest, user, 3001, 2001, 1001, 1)

	err := l.Rewrite(func(e *iam.HistoryEntry) bool {
		if e.Index == 1 || e.Index == 1002 {
			e.Changed = nil
		}
		return e.Changed == nil
	})
	if err = errors.Join(err, l.TruncateAfter(2001), l.Sync()); err != nil {
		t.Fatal(err)
	}
	add(changeOfUsers(2002, large, "bob"), changeOfUsers(2003, small, "late"))
	expect("after a rewrite and a truncation", newest, tenant, 2003, 2)
	if at := l.Oldest(); at < iam.At(c.now) {
		t.Errorf("the oldest entry is of %v", at)
	}
}
