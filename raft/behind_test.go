package raft

import (
	"errors"
	"testing"
	"testing/synctest"

	hraft "github.com/hashicorp/raft"
)

// slowLog is a log on a disk that answers an append when it is told what to.
type slowLog struct {
	*logStore
	answer chan error
	ended  error // why the node would have ended
}

func newSlowLog(leads bool) *slowLog {
	l := &slowLog{answer: make(chan error)}
	hook := func(op DiskOp) error {
		if op != OpAppend {
			return nil
		}
		return <-l.answer
	}
	l.logStore = &logStore{
		applied: func() uint64 { return 0 },
		store:   hraft.NewInmemStore(), ahead: func() bool { return leads },
		disk: newDisk(hook, &room{}, func(err error) { l.ended = err }),
	}
	return l
}

func entries(kind hraft.LogType, indexes ...uint64) (logs []*hraft.Log) {
	for _, i := range indexes {
		logs = append(logs, &hraft.Log{Index: i, Term: 1, Type: kind})
	}
	return logs
}

// waits reports whether f waits for the disk, and lets the disk answer.
func (l *slowLog) waits(f func()) bool {
	done := make(chan struct{})
	go func() { f(); close(done) }()
	synctest.Wait()
	select {
	case <-done:
		return false
	default:
		l.answer <- nil
		synctest.Wait()
		return true
	}
}

func TestWhoWaitsForTheDisk(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name  string
		leads bool
		logs  []*hraft.Log
		want  bool
	}{
		{"a leader with commands", true, entries(hraft.LogCommand, 1, 2), false},
		{"a leader with members", true, entries(hraft.LogConfiguration, 1), true},
		{"a leader with a barrier among commands", true, append(entries(hraft.LogCommand, 1), entries(hraft.LogBarrier, 2)...), true},
		{"a follower", false, entries(hraft.LogCommand, 1), true},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := newSlowLog(c.leads)
				if got := l.waits(func() { l.StoreLogs(c.logs) }); got != c.want {
					t.Errorf("waits: %t, want %t", got, c.want)
				}
				if !c.want {
					l.answer <- nil
				}
			})
		})
	}
}

// TestWhatWaitsForALogThatIsOnItsWay has entry 1 on the disk and 2 and 3 on their way.
func TestWhatWaitsForALogThatIsOnItsWay(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name string
		do   func(*slowLog)
		want bool
	}{
		{"the state machine, for an entry before", func(l *slowLog) { l.settle(1) }, false},
		{"the state machine, for one of them", func(l *slowLog) { l.settle(2) }, true},
		{"the next append", func(l *slowLog) { l.StoreLogs(entries(hraft.LogCommand, 4)) }, true},
		{"entries off the end", func(l *slowLog) { l.DeleteRange(3, 3) }, true},
		{"entries off the beginning", func(l *slowLog) { l.DeleteRange(1, 1) }, true},
		{"another term", func(l *slowLog) {
			(&stableStore{store: hraft.NewInmemStore(), disk: l.disk, log: l.logStore}).SetUint64([]byte(keyTerm), 2)
		}, true},
		{"who reads one of them", func(l *slowLog) {
			var log hraft.Log
			if err := l.GetLog(3, &log); err != nil || log.Index != 3 {
				t.Errorf("entry 3: %v, %v", log, err)
			}
			if last, err := l.LastIndex(); last != 3 || err != nil {
				t.Errorf("the last entry: %d, %v", last, err)
			}
		}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := newSlowLog(true)
				l.StoreLogs(entries(hraft.LogCommand, 1))
				l.answer <- nil
				synctest.Wait()
				l.StoreLogs(entries(hraft.LogCommand, 2, 3))
				if got := l.durable(3); got != 1 {
					t.Errorf("on the disk up to %d, want 1", got)
				}
				if got := l.waits(func() { c.do(l) }); got != c.want {
					t.Errorf("waits: %t, want %t", got, c.want)
				}
				select {
				case l.answer <- nil: // what was asked for meanwhile, or 2 and 3
				default:
				}
				synctest.Wait()
				if got := l.durable(3); got != 3 {
					t.Errorf("on the disk up to %d, want 3", got)
				}
			})
		})
	}
}

func TestALogThatCouldNotBeWrittenNeverCounts(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := newSlowLog(true)
		l.StoreLogs(entries(hraft.LogCommand, 1))
		broken := errors.New("broken")
		l.answer <- broken
		synctest.Wait()
		if !errors.Is(l.ended, broken) {
			t.Errorf("the node ended with %v", l.ended)
		}
		if err := l.settle(1); !errors.Is(err, broken) {
			t.Errorf("who waits for it is told %v", err)
		}
		if err := l.StoreLogs(entries(hraft.LogCommand, 2)); !errors.Is(err, broken) {
			t.Errorf("the next append: %v", err)
		}
		if got := l.durable(1); got != 0 {
			t.Errorf("on the disk up to %d, want 0", got)
		}
	})
}
