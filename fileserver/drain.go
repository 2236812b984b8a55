package fileserver

import (
	"io"
	"net/http"
	"time"

	"github.com/gofiber/fiber/v3"
)

// The limits for reading a body that has been rejected.
const (
	maxDrainedBody = 128 << 20
	drainTimeout   = 10 * time.Second
)

// drainRejectedBody is a middleware that reads the rest of a rejected upload, such as a part of an upload that has expired.
// versitygw reads only 256 KiB and closes the connection, so the gateway would see a failed server instead of the error.
func drainRejectedBody(c fiber.Ctx) error {
	err := c.Next()
	body, length := c.Request().BodyStream(), c.Request().Header.ContentLength()
	if body == nil || length <= 0 || length > maxDrainedBody || c.Response().StatusCode() < http.StatusBadRequest {
		return err
	}
	conn := c.RequestCtx().Conn()
	if conn.SetReadDeadline(time.Now().Add(drainTimeout)) == nil {
		_, _ = io.Copy(io.Discard, body) // versitygw closes the connection if anything remains
		_ = conn.SetReadDeadline(time.Time{})
	}
	return err
}
