package undelete

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/doorward/doorward/api/client"
)

var since = time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)

// server describes each key by a text, the newest version first: c is content, m a marker of the period, o an older marker, and
// n a marker with the ID null. A version's ID is its distance from the end, and a removed one becomes _.
type server struct {
	mu         sync.Mutex
	keys       map[string]string
	pageSize   int
	listsApart bool // delete markers follow all other versions; their times then differ
	header     http.Header
	deletions  int // that succeed before an outage; negative: all
	denied     string
	pages      int
	firstWrite int // the number of pages before the first deletion
}

func (s *server) Send(_ context.Context, method, key string, query url.Values) (http.Header, []byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if method == http.MethodGet {
		return s.list(query)
	}
	if s.deletions == 0 {
		return nil, nil, &client.Unavailable{Cause: errors.New("down")}
	}
	if key == s.denied {
		return nil, nil, &client.Error{Code: "AccessDenied"}
	}
	s.deletions--
	if s.firstWrite == 0 {
		s.firstWrite = s.pages
	}
	id, _ := strconv.Atoi(query.Get("versionId"))
	text := []byte(s.keys[key])
	text[len(text)-id] = '_'
	s.keys[key] = string(text)
	return nil, nil, nil
}

func (s *server) list(query url.Values) (http.Header, []byte, error) {
	s.pages++
	var first, last, next string
	isStarted, count := !query.Has("key-marker"), 0
	for _, key := range slices.Sorted(maps.Keys(s.keys)) {
		text := s.keys[key]
		for i, kind := range text {
			position := strconv.Itoa(len(text) - i)
			if kind == '_' || !strings.HasPrefix(key, query.Get("prefix")) {
				continue
			}
			if !isStarted {
				isStarted = key == query.Get("key-marker") && position == query.Get("version-id-marker")
				continue
			}
			if count++; count > s.pageSize {
				return s.header, []byte("<ListVersionsResult><IsTruncated>true</IsTruncated>" + next + first + last + "</ListVersionsResult>"), nil
			}
			next = fmt.Sprintf("<NextKeyMarker>%s</NextKeyMarker><NextVersionIdMarker>%s</NextVersionIdMarker>", key, position)
			if entry := s.formatEntry(key, i); s.listsApart && kind != 'c' {
				last += entry
			} else {
				first += entry
			}
		}
	}
	if !isStarted {
		return nil, nil, errors.New("the version of the marker is gone")
	}
	return s.header, []byte("<ListVersionsResult>" + first + last + "</ListVersionsResult>"), nil
}

func (s *server) formatEntry(key string, i int) string {
	text := s.keys[key]
	name, id, at := "DeleteMarker", strconv.Itoa(len(text)-i), since
	if strings.Contains(text[:i+1], "o") {
		at = at.Add(-time.Hour)
	}
	if s.listsApart {
		at = at.Add(time.Duration(len(text)-i) * time.Second)
	}
	switch text[i] {
	case 'c':
		name = "Version"
	case 'n':
		id = "null"
	}
	return fmt.Sprintf("<%s><Key>%s</Key><VersionId>%s</VersionId><IsLatest>%t</IsLatest><LastModified>%s</LastModified></%[1]s>",
		name, key, id, strings.Trim(text[:i], "_") == "", at.Format(time.RFC3339))
}

func (s *server) run(isDry bool) (Result, error) {
	job := Job{Bucket: s, Prefix: "in/", Since: since, DryRun: isDry, Observe: func(string, error) {}}
	return job.Run(context.Background())
}

// predict returns the keys after a run, and its result.
func predict(keys map[string]string) (after map[string]string, r Result) {
	after = maps.Clone(keys)
	for key, text := range keys {
		markers, _, hasContent := strings.Cut(text, "c")
		switch {
		case markers == "" || !strings.HasPrefix(key, "in/"):
		case strings.Contains(markers, "o"):
			r.DeletedEarlier++
		case !hasContent || strings.Contains(markers, "n"):
			r.Failed++
		default:
			r.Restored++
			after[key] = strings.Repeat("_", len(markers)) + text[len(markers):]
		}
	}
	return after, r
}

func TestExactlyTheMarkersOfThePeriodAreRemoved(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		keys := rapid.MapOf(rapid.StringMatching(`(in|in|out)/[a-f]`), rapid.StringMatching(`m{0,3}[cmno]c?[cmo]{0,3}`)).Draw(t, "keys")
		s := &server{keys: maps.Clone(keys), pageSize: rapid.IntRange(1, 9).Draw(t, "page"), listsApart: rapid.Bool().Draw(t, "apart"), deletions: -1}
		want, result := predict(keys)
		if got, err := s.run(true); err != nil || got != result || !maps.Equal(s.keys, keys) {
			t.Fatalf("the dry run left %v, with %+v, %v; want %+v", s.keys, got, err, result)
		}
		s.deletions = rapid.IntRange(0, 12).Draw(t, "deletions before the outage")
		before, err := s.run(false)
		if (err == nil) != maps.Equal(s.keys, want) {
			t.Fatalf("the first run left %v, with the error %v", s.keys, err)
		}
		s.deletions = -1
		got, err := s.run(false)
		got.Restored += before.Restored
		if err != nil || got != result || !maps.Equal(s.keys, want) {
			t.Fatalf("got %v, %+v, %v; want %v, %+v", s.keys, got, err, want, result)
		}
	})
}

func TestKeysAreRestoredWhileTheListingContinues(t *testing.T) {
	t.Parallel()
	s := &server{keys: map[string]string{}, pageSize: 4, deletions: -1, denied: "in/7"}
	for n := range 40 {
		s.keys[fmt.Sprint("in/", n)] = "mc"
	}
	if got, err := s.run(false); err != nil || got != (Result{Restored: 39, Failed: 1}) || s.firstWrite != 2 {
		t.Errorf("got %+v, %v, and the first deletion after %d of %d pages", got, err, s.firstWrite, s.pages)
	}
}

func TestVersitygwIsRejected(t *testing.T) {
	t.Parallel()
	s := &server{keys: map[string]string{"in/a": "mc"}, pageSize: 9, deletions: -1, header: http.Header{"Server": {"VERSITYGW"}}}
	if _, err := s.run(false); !errors.Is(err, ErrUndatedMarkers) || s.keys["in/a"] != "mc" {
		t.Errorf("got %v, %v", s.keys, err)
	}
}
