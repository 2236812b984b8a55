package login

import (
	"bufio"
	"context"
	"crypto/subtle"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"
)

// ErrCanceled reports that the user canceled the login on the page.
var ErrCanceled = errors.New("the login was canceled in the browser")

// maxText is the maximum size of a posted form or a pasted line, in bytes. A session needs less than 1,000.
const maxText = 64 << 10

// Serve waits until the page posts the session to listener, and returns the result of save, which the browser shows too. Requests
// that do not belong to this login are rejected and do not end the wait.
func (r *Request) Serve(ctx context.Context, listener net.Listener, save func(Session) error) error {
	var first sync.Once
	result := make(chan error, 1)
	server := &http.Server{ReadTimeout: 10 * time.Second, Handler: http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		req.Body = http.MaxBytesReader(w, req.Body, maxText)
		session, err := r.readForm(req)
		outcome := page{http.StatusBadRequest, "This page does not belong to the login", "Open the address that doorward login shows in your terminal."}
		if err == nil || errors.Is(err, ErrCanceled) {
			first.Do(func() {
				if err == nil {
					err = save(session)
				}
				outcome = pageFor(err)
				result <- err
			})
		}
		outcome.write(w)
	})}
	failed := make(chan error, 1)
	go func() { failed <- server.Serve(listener) }()
	defer func() {
		grace, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second) // for the response in flight
		defer cancel()
		_ = server.Shutdown(grace) // it times out if a browser holds an unused connection
		_ = server.Close()
	}()
	select {
	case err := <-result:
		return err
	case err := <-failed:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (r *Request) readForm(req *http.Request) (Session, error) {
	switch {
	case subtle.ConstantTimeCompare([]byte(req.PostFormValue("state")), []byte(r.state)) != 1:
		return Session{}, errNotForThisLogin
	case req.PostFormValue("canceled") != "":
		return Session{}, ErrCanceled
	}
	return r.Open(req.PostFormValue("session"))
}

// page is what the browser shows after it has posted.
type page struct {
	status      int
	title, text string // constants, so they need no escaping
}

func pageFor(err error) page {
	switch {
	case err == nil:
		return page{http.StatusOK, "You are logged in", "You can close this tab and return to your terminal."}
	case errors.Is(err, ErrCanceled):
		return page{http.StatusOK, "Login canceled", "The command received no session. You can close this tab."}
	}
	return page{http.StatusInternalServerError, "The login failed", "Your terminal shows the reason."}
}

const pageTemplate = `<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width"><meta name="color-scheme" content="light dark">
<title>%[1]s · Doorward</title>
<main style="max-width: 25rem; margin: 20vh auto; padding: 0 1rem; font: 15px/1.5 system-ui, sans-serif; text-align: center">
<h1 style="font-size: 22px">%[1]s</h1><p>%[2]s</p></main>
`

func (p page) write(w http.ResponseWriter) {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'")
	w.WriteHeader(p.status)
	fmt.Fprintf(w, pageTemplate, p.title, p.text)
}

// ReadPasted reads lines until one is the page's text. It calls rejected for each other line that is not empty.
func (r *Request) ReadPasted(ctx context.Context, in io.Reader, rejected func(error)) (Session, error) {
	lines := make(chan string)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() { // a read cannot be interrupted, so this may last until the process exits
		defer close(lines)
		scanner := bufio.NewScanner(in)
		scanner.Buffer(nil, maxText)
		for scanner.Scan() {
			select {
			case lines <- scanner.Text():
			case <-ctx.Done():
				return
			}
		}
	}()
	for {
		select {
		case line, more := <-lines:
			if !more {
				return Session{}, errors.New("standard input ended before the text from the browser was pasted")
			}
			session, err := r.Open(line)
			if err == nil {
				return session, nil
			}
			if strings.TrimSpace(line) != "" {
				rejected(err)
			}
		case <-ctx.Done():
			return Session{}, context.Cause(ctx)
		}
	}
}
