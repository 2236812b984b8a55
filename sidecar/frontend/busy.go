package frontend

import (
	"net/http"

	"github.com/doorward/doorward/authz/sigv4"
)

var errBusy = &sigv4.Error{
	Code: sigv4.SlowDown, Status: http.StatusServiceUnavailable,
	Message: "Please reduce your request rate: too many requests are waiting.",
}

// throttleBusy throttles a request and closes its connection, so that only as many requests are
// rejected as there are excess connections.
func (d *doors) throttleBusy(w http.ResponseWriter) {
	d.told.Do(func() { d.config.Logger.Warn("too many connections, throttling requests") })
	w.Header().Set("Connection", "close")
	(&Proxy{}).refuse(w, errBusy, "")
}
