package gateway

import (
	"log/slog"
	"strings"
	"testing"
)

func TestASwappedBackendKeyIsNotLogged(t *testing.T) {
	t.Parallel()
	g, source, _ := sessionGateway(t, 403, "InvalidAccessKeyId")
	var log strings.Builder
	g.first.config.Logger = slog.New(slog.NewTextHandler(&log, nil))
	source.key.AccessKeyID = "Kx7q-the-secret"
	g.first.renewKey(t.Context())
	if text := log.String(); strings.Contains(text, "Kx7q") || !strings.Contains(text, "access_key=Kx7...") {
		t.Errorf("the log is %s", text)
	}
}
