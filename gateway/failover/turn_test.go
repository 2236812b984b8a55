package failover

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// countingNode responds to calls and to liveness checks after a delay, and counts them.
type countingNode struct {
	callTime, checkTime        time.Duration
	connections, calls, checks atomic.Int32
}

func (c *countingNode) dial(context.Context, string, string) (net.Conn, error) {
	c.connections.Add(1)
	near, far := net.Pipe()
	go func() {
		defer far.Close()
		for in := bufio.NewReader(far); ; {
			r, err := http.ReadRequest(in)
			if err != nil {
				return
			}
			io.Copy(io.Discard, r.Body)
			if r.URL.Path == "/livez" {
				c.checks.Add(1)
				time.Sleep(c.checkTime)
			} else {
				c.calls.Add(1)
				time.Sleep(c.callTime)
			}
			io.WriteString(far, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
		}
	}()
	return near, nil
}

// run calls test with a transport to the node, on a virtual clock.
func (c *countingNode) run(t *testing.T, test func(*testing.T, *Transport)) {
	synctest.Test(t, func(t *testing.T) {
		config := storeConfig(nil, "", "http://node")
		config.Transport.DialContext = c.dial
		config.Transport.MaxIdleConnsPerHost = 1024
		test(t, New(config))
		time.Sleep(time.Hour) // the node finishes
		config.Transport.CloseIdleConnections()
	})
}

func postForm(ctx context.Context, n *Transport, body io.Reader, size int) error {
	r, _ := http.NewRequestWithContext(ctx, "POST", "http://store/", body)
	r.ContentLength = int64(size)
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	response, err := n.RoundTrip(r)
	if err == nil {
		response.Body.Close()
	}
	return err
}

// startCalls sends calls at once, and returns a function that waits for their errors.
func startCalls(ctx context.Context, n *Transport, action string, count int) (await func() []error) {
	form, errs := "Action="+action, make([]error, count)
	var calls sync.WaitGroup
	for i := range errs {
		calls.Go(func() { errs[i] = postForm(ctx, n, strings.NewReader(form), len(form)) })
	}
	synctest.Wait()
	return func() []error {
		calls.Wait()
		return errs
	}
}

func TestABurstOfSTSCallsSharesConnections(t *testing.T) {
	for action, isSTS := range map[string]bool{
		"AssumeRole": true, "AssumeRoleWithWebIdentity": true, "GetSessionToken": true, "GetCallerIdentity": true, "UpdateAccessKey": false,
	} {
		node := &countingNode{callTime: 100 * time.Millisecond}
		node.run(t, func(t *testing.T, n *Transport) {
			await := startCalls(t.Context(), n, action, 500)
			if got := node.calls.Load(); (got == maxTurns) != isSTS || (got == 500) == isSTS {
				t.Errorf("%s: the node has %d of 500 calls at once", action, got)
			}
			if err := errors.Join(await()...); err != nil || isSTS && node.connections.Load() > 2*maxTurns {
				t.Errorf("%s: %d connections, %v", action, node.connections.Load(), err)
			}
		})
	}
}

func TestSlowSTSCallsLoseTheirTurnsAndDelayNoOtherCall(t *testing.T) {
	node := &countingNode{callTime: time.Minute, checkTime: time.Second}
	node.run(t, func(t *testing.T, n *Transport) {
		await := startCalls(t.Context(), n, "AssumeRole", 2000)
		other := startCalls(t.Context(), n, "DeleteAccessKey", 1)
		if got := node.calls.Load(); got != maxTurns+1 {
			t.Errorf("the node has %d calls, so a revocation waits for a turn", got)
		}
		sent := 0
		for _, err := range await() {
			if err == nil {
				sent++
			} else if !errors.Is(err, ErrBusy) || errors.Is(err, ErrUnconfirmed) {
				t.Fatal(err)
			}
		}
		rounds := int(maxTurnWait / turnTime)
		if sent < rounds*maxTurns || sent > (rounds+1)*maxTurns || int(node.calls.Load()) != sent+1 || other()[0] != nil {
			t.Errorf("%d calls have succeeded, and the node has received %d", sent, node.calls.Load())
		}
		if got := node.checks.Load(); got > 100 {
			t.Errorf("%d liveness checks", got)
		}
		if len(n.turns.other) > 0 {
			t.Errorf("%d turns were not released", len(n.turns.other))
		}
	})
}

func TestASilentStoreEndsWaitingCallsToo(t *testing.T) {
	node := &countingNode{callTime: time.Minute, checkTime: time.Minute}
	node.run(t, func(t *testing.T, n *Transport) {
		began := time.Now() // on the virtual clock
		for _, err := range startCalls(t.Context(), n, "AssumeRole", 2000)() {
			if err == nil {
				t.Fatal("a call has succeeded")
			}
		}
		if waited := time.Since(began); waited > 10*time.Second || node.checks.Load() > 2 {
			t.Errorf("the calls have ended after %v and %d liveness checks", waited, node.checks.Load())
		}
	})
}

func TestAWithheldBodyOrAClientThatHasLeftHoldsNoTurn(t *testing.T) {
	node := &countingNode{callTime: time.Second}
	node.run(t, func(t *testing.T, n *Transport) {
		withheld, end := io.Pipe()
		defer end.Close()
		go postForm(t.Context(), n, io.MultiReader(strings.NewReader("Action=AssumeRole"), withheld), 100)
		leaving, leave := context.WithCancel(t.Context())
		await := startCalls(leaving, n, "AssumeRole", 2*maxTurns)
		leave()
		await()
		if len(n.turns.other) > 0 {
			t.Errorf("%d turns are held", len(n.turns.other))
		}
	})
}

func TestOneKindOfSTSCallDelaysNoOtherKind(t *testing.T) {
	const ldap, webIdentity = "AssumeRoleWithLDAPIdentity", "AssumeRoleWithWebIdentity"
	for hung, others := range map[string][]string{
		ldap:                        {webIdentity, "AssumeRole", "GetCallerIdentity"},
		webIdentity:                 {ldap, "AssumeRole"},
		"AssumeRole":                {ldap, webIdentity},
		"AssumeRole&Action=" + ldap: {webIdentity, "AssumeRole"},
	} {
		node := &countingNode{callTime: time.Minute}
		node.run(t, func(t *testing.T, n *Transport) {
			defer startCalls(t.Context(), n, hung, 2*maxTurns)()
			for i, other := range others {
				defer startCalls(t.Context(), n, other, 1)()
				if got, want := int(node.calls.Load()), maxTurns+i+1; got != want {
					t.Errorf("%s beside a burst of %s: the node has %d calls, want %d", other, hung, got, want)
				}
			}
		})
	}
}
