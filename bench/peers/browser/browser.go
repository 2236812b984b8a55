// Package browser opens pages in headless Chromium, and runs scripts in them. Start with [Open].
package browser

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
)

// Browser is a Chromium process that is controlled through a pipe, with the DevTools protocol.
type Browser struct {
	cmd      *exec.Cmd
	to, from *os.File
	answers  *bufio.Reader
	last     int // ID of the last command
}

// Open starts a browser with its files in dir. It runs until ctx is done or Close is called.
func Open(ctx context.Context, dir string) (*Browser, error) {
	theirIn, to, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer theirIn.Close()
	from, theirOut, err := os.Pipe()
	if err != nil {
		return nil, errors.Join(err, to.Close())
	}
	defer theirOut.Close()
	// The sandbox needs privileges that a container does not have. The resolver rules block every host but 127.0.0.1.
	cmd := exec.CommandContext(ctx, "chromium", "--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--no-first-run",
		"--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--remote-debugging-pipe", "--user-data-dir="+dir, "about:blank")
	cmd.ExtraFiles = []*os.File{theirIn, theirOut} // 3 and 4
	if err := cmd.Start(); err != nil {
		return nil, errors.Join(fmt.Errorf("%w: install the package chromium", err), to.Close(), from.Close())
	}
	return &Browser{cmd: cmd, to: to, from: from, answers: bufio.NewReader(from)}, nil
}

// Close closes the pipe, which makes the browser exit, and waits for the process.
func (b *Browser) Close() error {
	return errors.Join(b.to.Close(), b.cmd.Wait(), b.from.Close())
}

// Tab is an open page.
type Tab struct {
	browser *Browser
	session string
}

// InTab opens a URL in a new browser context with an empty cache, and closes the context when use returns.
func (b *Browser) InTab(url string, use func(Tab) error) (err error) {
	var made struct{ BrowserContextID, TargetID, SessionID string }
	if err := b.sendCommand("", "Target.createBrowserContext", nil, &made); err != nil {
		return err
	}
	visitor := map[string]any{"browserContextId": made.BrowserContextID}
	defer func() { err = errors.Join(err, b.sendCommand("", "Target.disposeBrowserContext", visitor, &made)) }()
	if err := b.sendCommand("", "Target.createTarget", map[string]any{"url": "about:blank", "browserContextId": made.BrowserContextID}, &made); err != nil {
		return err
	}
	if err := b.sendCommand("", "Target.attachToTarget", map[string]any{"targetId": made.TargetID, "flatten": true}, &made); err != nil {
		return err
	}
	if err := b.sendCommand(made.SessionID, "Page.navigate", map[string]any{"url": url}, &made); err != nil {
		return err
	}
	return use(Tab{b, made.SessionID})
}

// Run runs the body of an async function in the tab, and decodes what it returns into result.
func (t Tab) Run(script string, result any) error {
	var ran struct {
		Result           struct{ Value json.RawMessage }
		ExceptionDetails *struct{ Exception struct{ Description string } }
	}
	err := t.browser.sendCommand(t.session, "Runtime.evaluate", map[string]any{"expression": "(async () => {" + script + "})()", "awaitPromise": true, "returnByValue": true}, &ran)
	if err != nil {
		return err
	}
	if ran.ExceptionDetails != nil {
		return errors.New(ran.ExceptionDetails.Exception.Description)
	}
	return json.Unmarshal(ran.Result.Value, result)
}

// ask sends a command to a page, or to the browser if session is empty, and decodes the response.
func (b *Browser) sendCommand(session, method string, params map[string]any, into any) error {
	b.last++
	text, err := json.Marshal(struct {
		ID      int            `json:"id"`
		Session string         `json:"sessionId,omitempty"`
		Method  string         `json:"method"`
		Params  map[string]any `json:"params,omitempty"`
	}{b.last, session, method, params})
	if err != nil {
		return err
	}
	if _, err := b.to.Write(append(text, 0)); err != nil {
		return err
	}
	for {
		text, err := b.answers.ReadBytes(0)
		if err != nil {
			return fmt.Errorf("%s: the browser has ended: %w", method, err)
		}
		var answer struct {
			ID            int
			Result, Error json.RawMessage
		}
		switch err := json.Unmarshal(text[:len(text)-1], &answer); {
		case err != nil:
			return err
		case answer.ID != b.last: // an event
		case answer.Error != nil:
			return fmt.Errorf("%s: %s", method, answer.Error)
		default:
			return json.Unmarshal(answer.Result, into)
		}
	}
}
