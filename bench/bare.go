package bench

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"time"

	"github.com/doorward/doorward/bench/load"
)

// OverHTTP puts the log's Door behind a net/http handler that checks nothing. It shows the cost of a change that arrives as a
// separate HTTP request, without signature verification, authorization or an audit record. The log itself batches the commands of
// all callers into few messages. Calling end stops the handler.
func (d Door) OverHTTP(ctx context.Context, workers int) (over Door, end func(), err error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return over, nil, err
	}
	server := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, err := io.Copy(io.Discard, r.Body); err != nil {
			return // the client has disconnected
		}
		if err := d.Ask(0, 0); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})}
	go server.Serve(listener) // returns on Close
	to := &url.URL{Scheme: "http", Host: listener.Addr().String(), Path: "/"}
	caller := load.NewHTTP(to, workers)
	request := []byte("POST / HTTP/1.1\r\nHost: " + to.Host + "\r\nContent-Length: 36\r\n\r\nAction=CreateUser&Version=2010-05-08")
	over = Door{Name: d.Name + " over HTTP", Ask: func(int, uint64) error {
		answer, text, err := caller.Do(ctx, func(w io.Writer) error {
			_, err := w.Write(request)
			return err
		})
		if err == nil && answer.StatusCode != http.StatusOK {
			err = fmt.Errorf("%s: %s", answer.Status, text)
		}
		return err
	}}
	return over, func() { caller.Close(); server.Close() }, nil
}
