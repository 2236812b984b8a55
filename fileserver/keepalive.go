package fileserver

import (
	"bytes"
	"encoding/xml"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"time"

	"github.com/gofiber/fiber/v3"
)

const earlyHeader = "HTTP/1.1 200 OK\r\nContent-Type: application/xml\r\nTransfer-Encoding: chunked\r\nConnection: close\r\n\r\n"

// keepClientWaiting returns a middleware that responds to a slow copy or completion as S3 does: with the status 200,
// white space, and then the result or the error. The HTTP server writes only after a handler has returned, so the
// middleware writes to the connection itself, and closes it. The handler's headers are lost.
func keepClientWaiting(interval time.Duration) fiber.Handler {
	return func(c fiber.Ctx) error {
		if !canBeSlow(c) {
			return c.Next()
		}
		request := c.RequestCtx()
		conn := request.Conn()
		stop, hasBegun := make(chan struct{}), make(chan bool)
		go func() { hasBegun <- sendWhiteSpace(conn, interval, stop) }()
		defer func() { // also after a panic
			close(stop)
			if <-hasBegun {
				finishResponse(conn, request.Response.Body())
				request.HijackSetNoResponse(true)
				request.Hijack(func(net.Conn) {})
			}
		}()
		return c.Next()
	}
}

func canBeSlow(c fiber.Ctx) bool {
	isCompletion := c.Method() == http.MethodPost && c.RequestCtx().QueryArgs().Has("uploadId")
	isCopy := c.Method() == http.MethodPut && c.Get("X-Amz-Copy-Source") != ""
	return isCompletion || isCopy
}

// sendWhiteSpace reports whether it has begun the response. It ignores a client that has left, because the handler
// continues for that client's retry.
func sendWhiteSpace(conn io.Writer, interval time.Duration, stop <-chan struct{}) (hasBegun bool) {
	for ticks := time.Tick(interval); ; hasBegun = true {
		select {
		case <-stop:
			return hasBegun
		case <-ticks:
		}
		text := " "
		if !hasBegun {
			_, _ = io.WriteString(conn, earlyHeader)
			text = xml.Header
		}
		_, _ = io.WriteString(httputil.NewChunkedWriter(conn), text)
	}
}

// finishResponse sends a document without its XML declaration. If there is no document, the response stays incomplete,
// so that no client takes it for a success.
func finishResponse(conn io.Writer, document []byte) {
	if len(document) == 0 {
		return
	}
	if bytes.HasPrefix(document, []byte("<?xml")) {
		_, document, _ = bytes.Cut(document, []byte("?>"))
	}
	body := httputil.NewChunkedWriter(conn)
	_, _ = body.Write(document)
	_ = body.Close()
	_, _ = io.WriteString(conn, "\r\n")
}
