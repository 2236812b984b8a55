package client

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// slowly is the body of an answer that comes in pieces, with a pause before each.
type slowly struct {
	ctx    context.Context
	pause  time.Duration
	pieces []string
}

func (s *slowly) Read(b []byte) (int, error) {
	select {
	case <-time.After(s.pause):
	case <-s.ctx.Done():
		return 0, s.ctx.Err()
	}
	if len(s.pieces) == 0 {
		return 0, io.EOF
	}
	n := copy(b, s.pieces[0])
	s.pieces = s.pieces[1:]
	return n, nil
}

func (*slowly) Close() error { return nil }

type answers func(*http.Request) (*http.Response, error)

func (a answers) RoundTrip(r *http.Request) (*http.Response, error) { return a(r) }

// TestALargeSnapshotTakesItsTime has one that takes longer than other answers may, and one that stops coming.
func TestALargeSnapshotTakesItsTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, err := New(Config{Endpoint: "http://127.0.0.1:8470", Credentials: someone, Timeout: 30 * time.Second})
		if err != nil {
			t.Fatal(err)
		}
		pause := 20 * time.Second
		c.http.Transport = answers(func(r *http.Request) (*http.Response, error) {
			return &http.Response{StatusCode: http.StatusOK, Body: &slowly{r.Context(), pause, strings.Fields("users groups policies")}}, nil
		})
		var got bytes.Buffer
		if err := c.SaveSnapshot(t.Context(), &got, false); err != nil || got.String() != "usersgroupspolicies" {
			t.Errorf("%q, %v", got.String(), err)
		}
		pause = time.Hour
		err = c.SaveSnapshot(t.Context(), io.Discard, false)
		if unavailable, ok := errors.AsType[*Unavailable](err); !ok || !strings.Contains(err.Error(), "no data received for 30s") {
			t.Errorf("%v, %v", unavailable, err)
		}
	})
}
