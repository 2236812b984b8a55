package form

import (
	"io"
	"net/http"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
)

// streamTime is the timeout for writing a stream.
const streamTime = 15 * time.Minute

// WriteStream streams a response. If it fails after the response has begun, the caller must abort the connection, so that the client
// does not mistake a partial response for a complete one.
func WriteStream(w http.ResponseWriter, answer v1.Stream) (hasBegun bool, err error) {
	if err := http.NewResponseController(w).SetWriteDeadline(time.Now().Add(streamTime)); err != nil {
		return false, err
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	body := &streamWriter{to: w}
	err = answer(body)
	return body.hasBegun, err
}

type streamWriter struct {
	to       io.Writer
	hasBegun bool
}

func (w *streamWriter) Write(p []byte) (int, error) {
	w.hasBegun = true
	return w.to.Write(p)
}
