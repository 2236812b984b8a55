package frontend

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestWithoutAProxyNoLocalUserGetsADecision(t *testing.T) {
	var log strings.Builder
	h, _ := handler(t, Config{Logger: slog.New(slog.NewTextHandler(&log, nil))})
	paths := []string{"/auth", "/v3/s3tokens", "/v3/auth/tokens"}
	for name := range Proxies {
		paths = append(paths, "/auth/"+name, "/auth/"+name+"/path-style")
	}
	for _, path := range paths {
		w, r := httptest.NewRecorder(), asked(t, "secret-alice", "GET", "/bucket/a")
		r.Method, r.URL.Path = http.MethodPost, path
		h.ServeHTTP(w, r)
		if w.Code != http.StatusNotFound || !strings.Contains(w.Header().Get("X-Doorward-Message"), "setting proxy") {
			t.Errorf("%s: %d %s", path, w.Code, w.Body)
		}
	}
	if strings.Count(log.String(), "setting proxy") != 1 {
		t.Errorf("the log does not name the setting once: %s", &log)
	}
}
