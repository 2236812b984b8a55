package notify

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

const maxRedirects = 5

// errRedirect reports a redirect that is not followed. A retry would get the same response.
var errRedirect = errors.New("the redirect is not followed: put the new URL into webhook_file")

// throttledError is a response that specifies when to retry.
type throttledError struct {
	status     int
	retryAfter time.Duration
}

func (e *throttledError) Error() string {
	return fmt.Sprintf("the webhook returned %d with a Retry-After of %v", e.status, e.retryAfter)
}

// post sends body, and sends it again to the target of a redirect: net/http would continue with a GET that succeeds without the body.
// No error contains a URL, which is a secret.
func post(ctx context.Context, client *http.Client, to string, body []byte) error {
	for redirects := 0; ; redirects++ {
		request, err := http.NewRequestWithContext(ctx, http.MethodPost, to, bytes.NewReader(body))
		if err != nil {
			return errors.New("the webhook's URL cannot be used")
		}
		request.Header.Set("Content-Type", "application/json")
		response, err := client.Do(request)
		if failed, is := errors.AsType[*url.Error](err); is {
			err = failed.Err
		}
		if err != nil && strings.Contains(err.Error(), "Location header") { // which net/http quotes
			return fmt.Errorf("the webhook returned an invalid Location: %w", errRedirect)
		}
		if err != nil {
			return err
		}
		_, _ = io.CopyN(io.Discard, response.Body, 64<<10) // so that the connection can be used again
		response.Body.Close()
		if response.StatusCode/100 != 3 {
			return errorOf(response)
		}
		next, err := response.Location()
		if err != nil || redirects == maxRedirects || !isSafeRedirect(response.StatusCode, request.URL, next) {
			return fmt.Errorf("the webhook returned %d: %w", response.StatusCode, errRedirect)
		}
		to = next.String()
	}
}

// isSafeRedirect reports whether a redirect names the webhook's new address. After 302, 303, or a 301 to another host, the target
// is often a login page or home page, whose 200 would hide that the notice was lost.
func isSafeRedirect(status int, from, to *url.URL) bool {
	if to.Scheme != "https" && to.Scheme != from.Scheme {
		return false
	}
	return status == http.StatusTemporaryRedirect || status == http.StatusPermanentRedirect ||
		status == http.StatusMovedPermanently && strings.EqualFold(from.Hostname(), to.Hostname())
}

func errorOf(response *http.Response) error {
	switch response.StatusCode {
	case http.StatusTooManyRequests, http.StatusServiceUnavailable:
		if delay, ok := parseRetryAfter(response.Header.Get("Retry-After"), time.Now()); ok {
			return &throttledError{response.StatusCode, delay}
		}
	}
	if response.StatusCode/100 != 2 {
		return fmt.Errorf("the webhook returned %s", response.Status)
	}
	return nil
}

// parseRetryAfter reads a number of seconds, which Discord writes with a fraction, or a date. The result is between a second and a day.
func parseRetryAfter(value string, now time.Time) (time.Duration, bool) {
	const day = 24 * 60 * 60
	seconds, err := strconv.ParseFloat(value, 64)
	if at, notDate := http.ParseTime(value); notDate == nil {
		seconds, err = max(at.Sub(now).Seconds(), 0), nil
	}
	if valid := err == nil && seconds >= 0; !valid { // NaN is not valid either
		return 0, false
	}
	return time.Duration(min(max(seconds, 1), day) * float64(time.Second)), true
}
