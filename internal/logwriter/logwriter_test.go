package logwriter

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// destination takes delay of virtual time for each write.
type destination struct {
	mu     sync.Mutex
	delay  time.Duration
	writes []string
}

func (d *destination) Write(b []byte) (int, error) {
	d.mu.Lock()
	delay := d.delay
	d.mu.Unlock()
	time.Sleep(delay)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.writes = append(d.writes, string(b))
	return len(b), nil
}

func (d *destination) recover() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.delay = 0
}

func (d *destination) String() string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return strings.Join(d.writes, "")
}

func TestALineIsWrittenBeforeItsCallerCanCrash(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &destination{delay: time.Millisecond}
		w := New("the log", d, Text)
		fmt.Fprintln(w, "first")
		fmt.Fprint(w, "last")
		if d.String() != "first\nlast" || w.Findings() != nil {
			t.Errorf("the log has %q, and the findings %v", d, w.Findings())
		}
	})
}

func TestOnlyTheFirstCallerWaitsForASlowLog(t *testing.T) {
	for _, delay := range []time.Duration{maxWait / 2, time.Second / 2} {
		synctest.Test(t, func(t *testing.T) {
			d := &destination{delay: delay}
			w := New("the log", d, Text)
			began := time.Now() // on the virtual clock
			for range 100 {
				fmt.Fprintln(w, "line")
			}
			if waited := time.Since(began); waited > maxWait {
				t.Errorf("with writes of %v, the callers have waited for %v", delay, waited)
			}
			w.Flush()
			if d.String() != strings.Repeat("line\n", 100) {
				t.Errorf("after the flush, the log has %q", d)
			}
		})
	}
}

func TestABlockedLogAccountsForEveryLine(t *testing.T) {
	for format, notice := range map[Format]string{
		Text: `^time=\S+ level=WARN msg="log lines were dropped" lines=(\d+)\nafter\n$`,
		JSON: `^\{"time":"[^"]+","level":"WARN","msg":"log lines were dropped","lines":(\d+)\}\nafter\n$`,
	} {
		synctest.Test(t, func(t *testing.T) {
			d := &destination{delay: 30 * time.Second}
			w := New("the log", d, format)
			wantFinding := func(cause string) {
				t.Helper()
				if got := w.Findings(); len(got) != 1 || !strings.HasPrefix(got[0].Cause, cause) {
					t.Errorf("the findings are %v, want %q", got, cause)
				}
			}
			const count = 10000
			line := strings.Repeat("x", 999) + "\n"
			for range count / 2 {
				fmt.Fprint(w, line+line)
			}
			w.Flush()
			wantFinding("the log has been blocked since")
			d.recover()
			time.Sleep(30 * time.Second)
			wantFinding("the log has dropped lines")
			fmt.Fprintln(w, "after")

			kept := strings.Count(d.String(), line)
			rest := d.String()[kept*len(line):]
			if match := regexp.MustCompile(notice).FindStringSubmatch(rest); match == nil || match[1] != strconv.Itoa(count-kept) {
				t.Errorf("after %d of %d lines, the log has %q", kept, count, rest)
			}
			if slices.ContainsFunc(d.writes, func(s string) bool { return len(s) > maxBatch || !strings.HasSuffix(s, "\n") }) {
				t.Error("a write could mix with another log on the same pipe")
			}
			time.Sleep(dropsReportedFor)
			if got := w.Findings(); got != nil {
				t.Errorf("after the recovery: %v", got)
			}
		})
	}
}

// smallDisk accepts free bytes.
type smallDisk struct {
	text strings.Builder
	free int
}

func (d *smallDisk) Write(b []byte) (int, error) {
	n := min(len(b), d.free)
	d.text.Write(b[:n])
	d.free -= n
	if n < len(b) {
		return n, syscall.ENOSPC
	}
	return n, nil
}

func TestAFullDiskIsReportedAndTheNextLineIsWhole(t *testing.T) {
	const notice = `time=\S+ level=WARN msg="log lines were dropped" lines=3\n`
	for name, c := range map[string]struct {
		free, freed int
		want        string
	}{
		"within a line":     {6, 0, `^one\ntw\n` + notice + `five\nsix\n$`},
		"between two lines": {4, 0, `^one\n` + notice + `five\nsix\n$`},
		"within the notice": {6, 3, `^one\ntw\nti\n` + notice + `five\nsix\n$`},
	} {
		synctest.Test(t, func(t *testing.T) {
			d := &smallDisk{free: c.free}
			w := New("the log", d, Text)
			fmt.Fprint(w, "one\ntwo\nthree\n")
			d.free = c.freed
			fmt.Fprintln(w, "four")
			if found := w.Findings(); len(found) != 1 || !strings.Contains(found[0].Cause, syscall.ENOSPC.Error()) {
				t.Errorf("%s: the findings are %v", name, found)
			}
			d.free = 1000
			fmt.Fprintln(w, "five")
			fmt.Fprintln(w, "six")
			time.Sleep(dropsReportedFor)
			if !regexp.MustCompile(c.want).MatchString(d.text.String()) || w.Findings() != nil {
				t.Errorf("%s: the log has %q, and the findings %v", name, d.text.String(), w.Findings())
			}
		})
	}
}
