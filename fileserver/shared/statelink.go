//go:build linux

package shared

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/doorward/doorward/internal/printable"
)

// A bucket with a state directory of its own has a link in the default one, in place of its folder. So a changed mapping, or that of
// another server, cannot silently hide its tags, settings and uploads. No server follows the link. It outlasts the bucket's line.

// stateMove is a change of a bucket's state directory.
type stateMove struct{ from, to string }

// findMoves returns the buckets whose state is not where the mapping expects it. It accesses only the default state directory.
func (s *server) findMoves() (map[string]stateMove, error) {
	st := s.defaultState.current.Load()
	entries, err := fs.ReadDir(st.FS(), bucketsDir)
	if err := ignoreMissing(err); err != nil {
		return nil, err
	}
	moves := map[string]stateMove{}
	for _, e := range entries {
		move := stateMove{from: st.Name(), to: s.stateOf(e.Name()).dir}
		if e.Type() == fs.ModeSymlink {
			target, err := st.Readlink(bucketState(e.Name()))
			if errors.Is(err, fs.ErrNotExist) {
				continue
			}
			if err != nil {
				return nil, err
			}
			move.from = path.Dir(path.Dir(target))
		}
		if move.from != move.to {
			moves[e.Name()] = move
		}
	}
	return moves, nil
}

// linkStates fails if the operator has changed the state directory of a mapped bucket, but has not moved its state.
func (s *server) linkStates() error {
	if len(s.mapped) == 0 {
		return nil
	}
	st := s.defaultState.current.Load()
	moves, err := s.findMoves()
	if err != nil {
		return fmt.Errorf("%s: %w", st.Name(), err)
	}
	if err := s.rejectMoves(moves); err != nil {
		return err
	}
	for bucket := range s.mapped {
		v := s.stateOf(bucket)
		if v == s.defaultState {
			continue
		}
		if err := st.link(bucketState(bucket), path.Join(v.dir, bucketState(bucket))); err != nil {
			return fmt.Errorf("%s: %w", st.Name(), err)
		}
	}
	return nil
}

// link creates a symbolic link, unless it exists.
func (st *state) link(name, target string) error {
	if err := st.makeFolder(path.Dir(name)); err != nil {
		return err
	}
	err := st.Symlink(target, name)
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	if err != nil {
		return err
	}
	// Not observable: the next start creates a lost link again, unless the mapping has changed meanwhile.
	return st.syncFolder(path.Dir(name))
}

// rejectMoves returns one error for all mapped buckets with the same move. A subdirectory, which users may create, prevents no start.
func (s *server) rejectMoves(moves map[string]stateMove) error {
	var order []stateMove
	buckets := map[stateMove][]string{}
	for _, bucket := range slices.Sorted(maps.Keys(s.mapped)) {
		move, isMoved := moves[bucket]
		if !isMoved {
			continue
		}
		if buckets[move] == nil {
			order = append(order, move)
		}
		buckets[move] = append(buckets[move], bucket)
	}
	var failures []error
	for _, move := range order {
		failures = append(failures, s.explainMove(move, strings.Join(buckets[move], " ")))
	}
	return errors.Join(failures...)
}

// explainMove returns an error with a command. The command first checks both state directories, because a mount may be missing.
func (s *server) explainMove(move stateMove, buckets string) error {
	in := func(dir string) string { return printable.ShellWord(path.Join(dir, bucketsDir)) + "/$b" }
	step := fmt.Sprintf("mv -T %s %s", in(move.from), in(move.to))
	stepIfUsed := fmt.Sprintf("{ [ ! -e %s ] || %s; }", in(move.from), step)
	unlink := "rm " + in(s.defaultState.dir)
	alternative := fmt.Sprintf("\nIf %s was mistyped or never used, or you have already moved it, run: for b in %s; do %s; done", printable.ShellWord(move.from), buckets, unlink)
	checks := fmt.Sprintf(`ls %s && test "$(stat -c %%u:%%a %s)" = %d:700`, printable.ShellWord(path.Join(move.from, lockFile)), printable.ShellWord(move.to), s.own.uid)
	switch s.defaultState.dir {
	case move.from:
		alternative = ""
	case move.to:
		step = unlink + " && " + stepIfUsed
	default:
		step = stepIfUsed + " && " + unlink
	}
	return fmt.Errorf("%s changes a state directory from %s to %s. Both must exist, with mode 700. To keep the tags and unfinished uploads, stop all servers of %s, and run: "+
		"%s && %s && for b in %s; do %s; done%s",
		s.Buckets, printable.ShellWord(move.from), printable.ShellWord(move.to), s.Dir, checks, s.formatInstall(path.Join(move.to, bucketsDir)), buckets, step, alternative)
}

// checkLinks rejects the requests for the state of the buckets that have it elsewhere, and returns a sentence for each such bucket.
func (s *server) checkLinks() (causes []string) {
	moves, err := await(s.defaultState.volume, s.findMoves)
	if err != nil { // the probe or the expiry reports it
		return nil
	}
	if len(moves) > 0 {
		served, _ := s.listBucketNames() // the last known names are enough
		maps.DeleteFunc(moves, func(bucket string, _ stateMove) bool {
			_, isServed := slices.BinarySearch(served, bucket)
			return !isServed
		})
	}
	s.moves.Store(&moves)
	for _, bucket := range slices.Sorted(maps.Keys(moves)) {
		cause := fmt.Sprintf("the bucket %s has its state in %q, which this server's mapping does not name: correct the mapping, and restart the server", bucket, moves[bucket].from)
		if !s.isMapped(bucket) {
			cause += ". If it is a new bucket, run: rm " + printable.ShellWord(path.Join(s.defaultState.dir, bucketState(bucket)))
		}
		causes = append(causes, cause)
	}
	return causes
}

// isMoved reports whether [server.checkLinks] has found the state of a bucket elsewhere.
func (s *server) isMoved(bucket string) bool {
	moves := s.moves.Load()
	return moves != nil && (*moves)[bucket] != stateMove{}
}
