package call

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// checkAuditLog rejects changes while the audit log cannot be written.
func (c *Call) checkAuditLog() error {
	if c.Node.Audit == nil {
		return nil
	}
	if err := c.Node.Audit.Err(); err != nil {
		c.Node.Log.Error("the audit log cannot be written", slog.Any("error", err))
		return iam.Errorf(iam.ServiceUnavailable, "The audit log of this node cannot be written, so nothing was changed. Try again, or use another node.")
	}
	return nil
}

// digest is the digest of a view's state: its index and its sum.
func digest(v *state.View) string { return fmt.Sprintf("%d:%s", v.Index(), v.Sum()) }

// Recorded attaches the call's audit record to a command. The record is then committed and persisted
// atomically with the change.
func (c *Call) Recorded(cmd iam.Command) (iam.Command, error) {
	log := c.Node.Audit
	if log == nil {
		return cmd, nil
	}
	text, err := log.Encode(c.entry(c.action, ""))
	if err != nil {
		return cmd, err
	}
	c.recordAttached = true
	return iam.Recorded{Record: text, Command: cmd}, nil
}

// record appends the call to the audit log, unless its record was committed with a change. Requests that fail before authentication
// are only counted in metrics, so that anonymous clients cannot fill a disk.
func (c *Call) record(label string, code iam.Code) {
	log := c.Node.Audit
	if log == nil || c.Caller.ARN == "" || code == "" && (c.recordCommitted || c.IsAudited) || code == "" && !c.writes && c.Node.AuditChangesOnly {
		return
	}
	r := c.entry(label, code)
	r.Index, r.Before, r.After = c.Index, c.before, c.after
	err := log.Append(context.WithoutCancel(c.Context), r, code == "" && c.writes)
	if err == nil {
		return
	}
	about := c.Node.Log.With(slog.String("request", c.ID), slog.String("action", label), slog.String("caller", string(c.Caller.ARN)))
	if errors.Is(err, audit.ErrUnconfirmed) {
		about.Warn("cannot confirm that a call is in the audit log", slog.Any("reason", err))
		return
	}
	about.Error("a call could not be recorded in the audit log", slog.Any("error", err))
}

func (c *Call) entry(label string, code iam.Code) audit.Record {
	r := audit.Record{
		Time: c.Now.Go().UTC().Format(time.RFC3339Nano), Request: c.ID, Caller: c.Caller.ARN, AccessKey: c.Caller.KeyID,
		Agent: cut(c.HTTP.UserAgent()), Action: label, Parameters: c.parameters(label), Outcome: string(code), Source: c.sourceIP,
	}
	account := c.chooseLoggedAccount(label, r.Parameters, code)
	if code == "" {
		r.Outcome, r.Calls, r.Gave = "ok", c.calls, c.granted
		r.Accounts = c.listOtherAccounts(account)
		r.Issued = c.issued
	}
	r.IssuedBy = c.issuers()
	if who := c.signer.Identity; who != nil {
		r.User = who.FederatedName()
	}
	if account != c.Node.Store.View().Store().Account {
		r.Account = account
	}
	return r
}

// hidden replaces the value of a secret.
const hidden = "(hidden)"

// parameters returns the call's parameters without secrets. If they are too large, all long values are truncated further, so that no
// value displaces another.
func (c *Call) parameters(label string) map[string]string {
	longest := longestValue
	out := c.parametersUpTo(label, longest)
	for sizeOf(out) > longestRecord {
		if longest <= shortestValue {
			return limitParameters(out)
		}
		longest /= 2
		out = c.parametersUpTo(label, longest)
	}
	return out
}

func sizeOf(parameters map[string]string) (size int) {
	for name, value := range parameters {
		size += len(name) + len(value)
	}
	return size
}

// commonParameters are the parameters that handlers add to any call, to describe its subject to policy conditions and the audit log.
var commonParameters = strings.Fields(`Bucket NewPath NewUserName Path PermissionsBoundary PolicyArn PolicyDocument RemovedHost SourceIdentity
	Status Tags TransitiveTagKeys UserName`)

// parametersUpTo truncates each value to longest bytes. It omits parameters that the call does not declare as audited, because they
// may hold a secret, for example under a misspelled name.
func (c *Call) parametersUpTo(label string, longest int) map[string]string {
	out := map[string]string{}
	for name, value := range c.Form {
		first, _, _ := strings.Cut(name, ".")
		switch {
		case !c.Node.recordable(label, first) && !slices.Contains(commonParameters, first):
		case isSecretName(name):
			out[name] = hidden
		default:
			out[name] = cutTo(textOf(redactDocument(first, value)), longest)
		}
	}
	var body map[string]any
	if len(c.Body) > 0 && json.Unmarshal(c.Body, &body) == nil {
		for name, value := range c.Node.redact(label, body).(map[string]any) {
			out[name] = cutTo(textOf(value), longest)
		}
	}
	return out
}

// longestRecord is the maximum total size of the recorded parameters, in bytes.
const longestRecord = 32 << 10

// limitParameters drops the parameters that exceed longestRecord, in order of name, and records how many were dropped.
func limitParameters(parameters map[string]string) map[string]string {
	size, names := 0, slices.Sorted(maps.Keys(parameters))
	for i, name := range names {
		if size += len(name) + len(parameters[name]); size <= longestRecord {
			continue
		}
		for _, name := range names[i:] {
			delete(parameters, name)
		}
		parameters["…"] = fmt.Sprintf("%d more", len(names)-i)
		break
	}
	return parameters
}

// isSecretName reports whether a parameter with this name may hold a secret.
func isSecretName(name string) bool {
	name = strings.ToLower(name)
	for _, word := range []string{"secret", "password", "token", "assertion"} {
		if strings.Contains(name, word) {
			return true
		}
	}
	return false
}

// redact removes the fields that are not audited from a value in a request body, and hides secrets. Names with a colon are condition
// keys, and are retained.
func (n *Node) redact(label string, value any) any {
	switch v := value.(type) {
	case map[string]any:
		for name := range v {
			switch _, isBool := v[name].(bool); {
			case !n.recordable(label, name) && !strings.Contains(name, ":"):
				delete(v, name)
			case isSecretName(name) && !isBool:
				v[name] = hidden
			case name == "document" || name == "trust_policy" || name == "policy" || name == "newPolicy": // policies, which may be objects
				v[name] = redactDocument(name, v[name])
			default:
				v[name] = redactDocument(name, n.redact(label, v[name]))
			}
		}
	case []any:
		for i := range v {
			v[i] = n.redact(label, v[i])
		}
	}
	return value
}

// textOf formats a value of a JSON body for the audit record.
func textOf(value any) string {
	if text, ok := value.(string); ok {
		return text
	}
	text, err := json.Marshal(value)
	if err != nil {
		return "(unreadable)"
	}
	return string(text)
}

// The maximum recorded size of a value, in bytes: normally, and when a call has many long values.
const (
	longestValue  = 2048
	shortestValue = 128
)

func cut(text string) string { return cutTo(text, longestValue) }

// cutTo truncates a long value, and appends the size and digest of the whole value.
func cutTo(text string, longest int) string {
	text = strings.ToValidUTF8(text, "\uFFFD")
	if len(text) <= longest {
		return text
	}
	sum := sha256.Sum256([]byte(text))
	end := longest
	for !utf8.RuneStart(text[end]) {
		end--
	}
	return fmt.Sprintf("%s… (%d bytes, SHA-256 %s)", text[:end], len(text), hex.EncodeToString(sum[:]))
}
