package notify

import (
	"bytes"
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A webhook that fails at first gets the notice all the same, with the field that chats show.
func TestANoticeArrives(t *testing.T) {
	tries, got := 0, make(chan map[string]any, 1)
	chat := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if tries++; tries < 3 {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		var body map[string]any
		if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
			t.Error(err)
		}
		got <- body
	}))
	defer chat.Close()
	file := filepath.Join(t.TempDir(), "webhook")
	if err := os.WriteFile(file, []byte("\ufeff"+chat.URL+"/services/SECRET\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	w := New(file, slog.New(slog.DiscardHandler))
	w.pause = 0
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- w.Run(ctx) }()
	w.Notify(Notice{Text: "zoe asks", Request: "r1"})
	if body := <-got; body["text"] != "zoe asks" || body["access_request"] != "r1" {
		t.Errorf("the webhook got %v", body)
	}
	stop()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

// The URL of a webhook is a secret: no message has it.
func TestTheURLIsNotLogged(t *testing.T) {
	var logged bytes.Buffer
	file := filepath.Join(t.TempDir(), "webhook")
	for _, text := range []string{"http://127.0.0.1:1/SECRET", "SECRET", "http://[::1/SECRET"} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		w := New(file, slog.New(slog.NewTextHandler(&logged, nil)))
		w.pause = 0
		w.send(t.Context(), Notice{Request: "r1"})
	}
	if text := logged.String(); strings.Contains(text, "SECRET") || strings.Count(text, "notification dropped") != 3 {
		t.Errorf("logged %s", text)
	}
}

func TestNoticesDoNotWait(t *testing.T) {
	w := New("none", slog.New(slog.DiscardHandler))
	for range 2 * queueSize {
		w.Notify(Notice{})
	}
	if len(w.queue) != queueSize {
		t.Errorf("%d notices wait", len(w.queue))
	}
}
