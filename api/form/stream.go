package form

import (
	"net/http"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
)

// streamTime is the timeout for writing a stream.
const streamTime = 15 * time.Minute

// WriteStream streams a response. After a failure, the caller must abort the connection, so that the client does not mistake a partial
// response for a complete one.
func WriteStream(w http.ResponseWriter, answer v1.Stream) error {
	if err := http.NewResponseController(w).SetWriteDeadline(time.Now().Add(streamTime)); err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	return answer(w)
}
