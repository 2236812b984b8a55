package forward

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"syscall"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/internal/textfile"
	"github.com/doorward/doorward/internal/textfile/pemfile"
)

// Receiver is a destination for audit records.
type Receiver interface {
	// Send returns nil once all entries are delivered, as far as the protocol can confirm.
	Send(ctx context.Context, entries []audit.Entry) error
	Close()
}

// errRejected means that the receiver rejects these records permanently, so a retry does not help.
var errRejected = errors.New("the receiver rejected the records")

// Config describes the destination of the records.
type Config struct {
	// URL is https://, http:// for a webhook, syslog://, syslog+udp://, syslog+tls://,
	// syslog+unix:///dev/log, or file:///PATH.
	URL string
	// TokenFile, if set, names the file with a webhook's bearer token. It is read for each request.
	TokenFile string
	// Authorities names a PEM file of trusted CA certificates. If it is empty, the system roots are used.
	Authorities string
}

// Receiver returns the configured receiver. It does not connect yet.
func (c Config) Receiver() (Receiver, error) {
	to, err := url.Parse(c.URL)
	if err != nil {
		return nil, errors.New("audit.forward.url is not a URL, such as https://collector.example.org/audit or syslog+tls://log.example.org:6514")
	}
	webhook := to.Scheme == "https" || to.Scheme == "http"
	secure, err := c.tls()
	switch {
	case err != nil:
		return nil, err
	case c.TokenFile != "" && !webhook:
		return nil, errors.New("audit.forward.token_file is for webhooks only: remove it, or set an https URL")
	case webhook && to.Host != "":
		transport := http.DefaultTransport.(*http.Transport).Clone()
		transport.TLSClientConfig = secure
		return &webhookReceiver{url: c.URL, token: c.TokenFile, client: &http.Client{Transport: transport, CheckRedirect: checkRedirect}}, nil
	case to.Scheme == "file" && to.Host == "" && strings.HasPrefix(to.Path, "/"):
		return &fileReceiver{path: to.Path}, nil
	case to.Scheme == "syslog+unix" && to.Host == "" && strings.HasPrefix(to.Path, "/"):
		return &syslogReceiver{network: "unixgram", address: to.Path}, nil
	case to.Host != "" && to.Path == "" && syslogTransports[to.Scheme] != (transport{}):
		return newSyslogReceiver(to, secure), nil
	}
	return nil, fmt.Errorf("audit.forward.url is %s: want https://HOST/PATH, syslog://HOST, syslog+udp://HOST, syslog+tls://HOST, syslog+unix:///PATH or file:///PATH", to.Redacted())
}

func (c Config) tls() (*tls.Config, error) {
	secure := &tls.Config{MinVersion: tls.VersionTLS12}
	if c.Authorities == "" {
		return secure, nil
	}
	var err error
	if secure.RootCAs, err = pemfile.Pool(c.Authorities); err != nil {
		return nil, fmt.Errorf("audit.forward.authorities: %w", err)
	}
	return secure, nil
}

// encodeLines encodes entries as newline-delimited JSON, the format of the audit log files.
func encodeLines(entries []audit.Entry) ([]byte, error) {
	var text bytes.Buffer
	to := json.NewEncoder(&text)
	to.SetEscapeHTML(false)
	for _, e := range entries {
		if err := to.Encode(e); err != nil {
			return nil, err
		}
	}
	return text.Bytes(), nil
}

// webhookReceiver posts each batch as a request body with one record per line. A 2xx response acknowledges the
// batch.
type webhookReceiver struct {
	url, token string
	client     *http.Client
}

func (w *webhookReceiver) Send(ctx context.Context, entries []audit.Entry) error {
	body, err := encodeLines(entries)
	if err != nil {
		return err
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, w.url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	r.Header.Set("Content-Type", "application/x-ndjson")
	if w.token != "" {
		token, err := textfile.ReadToken(w.token, 64<<10)
		if err != nil {
			return fmt.Errorf("audit.forward.token_file: %w", err)
		}
		r.Header.Set("Authorization", "Bearer "+token)
	}
	answer, err := w.client.Do(r)
	if err != nil { // a url.Error, whose path or query can be a secret
		return fmt.Errorf("the webhook at %s: %w", r.URL.Host, errors.Unwrap(err))
	}
	defer answer.Body.Close()
	_, _ = io.CopyN(io.Discard, answer.Body, 64<<10) // so that the connection can be used again
	switch answer.StatusCode {
	case http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity:
		return fmt.Errorf("%w: the webhook returned %s", errRejected, answer.Status)
	}
	if answer.StatusCode/100 != 2 {
		return fmt.Errorf("the webhook returned %s", answer.Status)
	}
	return nil
}

// checkRedirect follows a redirect only if it preserves the POST and its body, and TLS. Most redirects change the method to GET.
func checkRedirect(next *http.Request, before []*http.Request) error {
	if before[len(before)-1].URL.Scheme == "https" && next.URL.Scheme != "https" {
		return errors.New("a redirect from HTTPS to HTTP is not followed; set audit.forward.url to the final HTTPS URL")
	}
	if next.Method != http.MethodPost || len(before) >= 10 {
		return http.ErrUseLastResponse
	}
	return nil
}

func (w *webhookReceiver) Close() { w.client.CloseIdleConnections() }

// fileReceiver appends to a file, which other programs may rename or truncate (log rotation).
type fileReceiver struct {
	path string
	torn bool // the last write ended in the middle of a line
}

func (f *fileReceiver) Send(_ context.Context, entries []audit.Entry) error {
	text, err := encodeLines(entries)
	if err != nil {
		return err
	}
	file, err := os.OpenFile(f.path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	if f.torn {
		text = append([]byte("\n"), text...)
	}
	n, err := file.Write(text)
	if n > 0 {
		f.torn = n < len(text)
	}
	if unsynced := file.Sync(); !errors.Is(unsynced, syscall.EINVAL) { // a pipe cannot be synced
		err = errors.Join(err, unsynced)
	}
	return errors.Join(err, file.Close())
}

func (f *fileReceiver) Close() {}
