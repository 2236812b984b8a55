package sidecar

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/sigv4"
)

func TestDecisionLog(t *testing.T) {
	t.Parallel()
	log := NewDecisionLog(DecisionLogConfig{})
	w := newWorld(t, func(c *Config) { c.Events.Decided = log.Record })
	alice := w.user("alice", document(readAll, noSecret))
	w.key(alice.Ref(), "AKIAALICE")
	session := w.session(alice, "ASIAALICE")
	w.caughtUp(w.auth)
	w.ask(w.auth, cred("AKIAALICE"), "GET", "/bucket/a%22b%0A%C3%BC%C2%9B?1secret=1")
	w.ask(w.auth, session, "GET", "/bucket/secret/x")
	w.ask(w.auth, cred("AKIANOBODY"), "GET", "/bucket/x")

	var out bytes.Buffer
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := log.Run(ctx, &out); err != nil {
		t.Fatal(err)
	}
	if strings.Contains(out.String(), session.Token) || strings.Contains(out.String(), "X-secret") || strings.Contains(out.String(), "Signature=") {
		t.Errorf("a secret or a query got into the log:\n%s", &out)
	}
	if strings.Contains(out.String(), "\u009b") {
		t.Errorf("a control character of an object key got into the log:\n%q", &out)
	}
	lines := strings.Split(strings.TrimSpace(out.String()), "\n")
	want := []map[string]string{
		{"decision": "ALLOW", "reason": "allowed", "principal": string(alice.ARN()), "action": "s3:GetObject", "resource": "arn:aws:s3:::bucket/a\"b\nü\u009b", "policy": "p1", "statement": "Read", "layer": "identity"},
		{"decision": "DENY", "reason": "explicit deny", "access_key": "ASIAALICE", "session": "work", "statement": "NoSecret"},
		{"decision": "DENY", "reason": "InvalidAccessKeyId"},
	}
	if len(lines) != len(want) {
		t.Fatalf("got %d lines:\n%s", len(lines), &out)
	}
	for i := range want {
		var got map[string]any
		if err := json.Unmarshal([]byte(lines[i]), &got); err != nil {
			t.Fatalf("line %s: %v", lines[i], err)
		}
		for _, name := range []string{"time", "index", "staleness_ms", "took_us"} {
			if got[name] == nil {
				t.Errorf("line %d has no %s", i, name)
			}
		}
		for name, value := range want[i] {
			if got[name] != value {
				t.Errorf("line %d: %s is %q, want %q", i, name, got[name], value)
			}
		}
	}
}

func TestDecisionLinesSayWhy(t *testing.T) {
	t.Parallel()
	allowed := Decision{Effect: authz.Allow, Action: "s3:GetObject", Reason: authz.Decision{Effect: authz.Allow, Layer: authz.IdentityLayer, Policy: "p", Statement: 0}}
	forbidden := Decision{Action: "s3:GetObject", Reason: authz.Decision{Explicit: true, Layer: authz.IdentityLayer, Policy: "p", Statement: 2, Sid: "Never"}}
	nothing := Decision{Action: "s3:GetObject", Reason: authz.Decision{Statement: -1}}
	unknown := Decision{Refusal: &sigv4.Error{Code: sigv4.InvalidAccessKeyID}, Reason: authz.Decision{Statement: -1}}
	for _, row := range []struct {
		name              string
		decision          Decision
		reason, statement string
	}{
		{"an allow names its statement by number, from one", allowed, "allowed", "1"},
		{"a deny names its statement by its Sid", forbidden, "explicit deny", "Never"},
		{"no statement at all", nothing, "AccessDenied", ""},
		{"a request that came to no policy has its S3 error", unknown, "InvalidAccessKeyId", ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			var line struct{ Reason, Statement string }
			if err := json.Unmarshal(appendDecision(nil, &row.decision, time.Unix(0, 0)), &line); err != nil {
				t.Fatal(err)
			}
			if line.Reason != row.reason || line.Statement != row.statement {
				t.Errorf("reason %q, statement %q; want %q, %q", line.Reason, line.Statement, row.reason, row.statement)
			}
		})
	}
}

func TestDecisionLogDropsAndCountsWhatDoesNotFit(t *testing.T) {
	t.Parallel()
	log := NewDecisionLog(DecisionLogConfig{Queue: 2})
	for range 5 {
		log.Record(&Decision{})
	}
	if log.Dropped() != 3 {
		t.Errorf("dropped %d, want 3", log.Dropped())
	}
}

func TestDecisionLogSamplesAllowsOnly(t *testing.T) {
	t.Parallel()
	log := NewDecisionLog(DecisionLogConfig{Allows: 10})
	for range 100 {
		log.Record(&Decision{Effect: authz.Allow})
		log.Record(&Decision{Effect: authz.Deny})
	}
	var out bytes.Buffer
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := log.Run(ctx, &out); err != nil {
		t.Fatal(err)
	}
	allows, denies := strings.Count(out.String(), "ALLOW"), strings.Count(out.String(), "DENY")
	if allows != 10 || denies != 100 || log.Written() != 110 {
		t.Errorf("got %d allows, %d denies, %d written", allows, denies, log.Written())
	}
}

// disk takes so many bytes more; then it is full.
type disk struct {
	bytes.Buffer
	room int
}

func (d *disk) Write(b []byte) (int, error) {
	n := min(len(b), d.room)
	d.room -= n
	d.Buffer.Write(b[:n])
	if n < len(b) {
		return n, errors.New("no space left on device")
	}
	return n, nil
}

// TestDecisionLogGoesOnAfterAFullDisk fills a disk at each byte of a line.
func TestDecisionLogGoesOnAfterAFullDisk(t *testing.T) {
	t.Parallel()
	whole := len(appendDecision(nil, &Decision{}, time.Unix(0, 0)))
	for room := range 2*whole + 1 {
		log := NewDecisionLog(DecisionLogConfig{Now: func() time.Time { return time.Unix(0, 0) }})
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		to := &disk{room: room}
		run := func(lines int) error {
			for range lines {
				log.Record(&Decision{})
			}
			return log.Run(ended, to)
		}
		if err := run(2); (err != nil) != (room < 2*whole) {
			t.Errorf("with room for %d bytes: %v", room, err)
		}
		if got, want := log.Written(), uint64(room/whole); got != want || log.Dropped() != 2-want {
			t.Errorf("with room for %d bytes: %d written, %d lost, want %d", room, got, log.Dropped(), want)
		}
	}
	log := NewDecisionLog(DecisionLogConfig{})
	to := &disk{room: whole / 2}
	out := lineWriter{to: to}
	for range 3 { // torn, lost, written
		log.Record(&Decision{})
		log.write(&out, <-log.queue)
		to.room += whole * 2 / 3 * int(log.Dropped())
	}
	lines := strings.Split(strings.TrimSpace(to.String()), "\n")
	if !json.Valid([]byte(lines[len(lines)-1])) || log.Written() != 1 || log.Dropped() != 2 {
		t.Errorf("%d written, %d lost:\n%s", log.Written(), log.Dropped(), to)
	}
}
