package api

import (
	"bytes"
	"context"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"io"
	"iter"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/fsm"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/state/topic"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/seal"
	"github.com/doorward/doorward/internal/token"
)

// memory is a Store of one replica without a log: the machine that every node
// runs, and real sealing.
type memory struct {
	mu      sync.Mutex
	machine *fsm.Machine
	index   iam.Index
	ring    *seal.Keyring
	tokens  *token.Keyring
	// behind holds View back, as on a node that has not heard of the last entries.
	behind *state.View
	// lost makes Propose fail after the command has been applied.
	lost error
	// busy makes Propose fail before anything happens.
	busy error
	// gate, if set, is called before a command is applied.
	gate func()
	// then, if set, is called after a command was applied and before its caller hears of it.
	then func()
	// term counts elections; elect, if set, is called before a command is proposed in one term.
	term  uint64
	elect func()
	// former is what Leading returns, if set: the node leads no longer and has not heard of it.
	former *state.View
	// records, if set, keeps the audit log.
	records *audit.Store
	// past is the history.
	past []iam.HistoryEntry
	// silent has the entries of the history that no list shows.
	silent []iam.HistoryEntry
	// trimmed is the last entry that the history lost of each account.
	trimmed map[iam.AccountID]iam.HistoryEntry
	// confirmed counts the views that a majority was asked for.
	confirmed atomic.Int64
}

func (m *memory) View() *state.View {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.behind != nil {
		return m.behind
	}
	return m.machine.View()
}

func (m *memory) Consistent(context.Context) (*state.View, error) {
	m.confirmed.Add(1)
	return m.machine.View(), nil
}

// Leading leads from the beginning, unless the test has something hold the node back.
func (m *memory) Leading(context.Context) (*state.View, uint64) {
	if m.behind != nil {
		return nil, 0
	}
	if m.former != nil {
		return m.former, m.term + 1
	}
	return m.machine.View(), m.term + 1
}

func (m *memory) ProposeIn(ctx context.Context, term uint64, e iam.Envelope) (iam.Result, error) {
	if m.elect != nil {
		m.elect()
	}
	if term != m.term+1 {
		return iam.Result{}, iam.ErrOutdated
	}
	return m.Propose(ctx, e)
}

func (m *memory) Propose(_ context.Context, e iam.Envelope) (iam.Result, error) {
	if m.gate != nil {
		m.gate()
	}
	if then := m.then; then != nil {
		m.then = nil // it may propose itself
		defer then()
	}
	if m.busy != nil {
		return iam.Result{}, m.busy
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	entry, err := wire.AppendEntry(nil, e)
	if err != nil {
		return iam.Result{}, err
	}
	m.index++
	applied, err := m.machine.Apply([]fsm.Entry{{Index: m.index, Commands: [][]byte{entry}}})
	if err != nil {
		return iam.Result{}, err
	}
	for _, alarm := range applied[0].Alarms {
		return iam.Result{}, alarm
	}
	for _, e := range applied[0].History {
		if len(e.Changed) > 0 {
			m.past = append(m.past, e)
		} else {
			m.silent = append(m.silent, e)
		}
	}
	if m.records != nil {
		if err := m.records.Put(applied[0].Records); err != nil {
			return iam.Result{}, err
		}
	}
	return applied[0].Results[0], m.lost
}

func (m *memory) Reach() (behind, to iam.Index) { return 0, m.index }

func (m *memory) ErasedThrough() iam.Index { return m.index }

func (m *memory) Trimmed(account iam.AccountID) (iam.Index, iam.Time) {
	return m.trimmed[account].Index, m.trimmed[account].Time
}

func (m *memory) Coverage(account iam.AccountID) (iam.HistoryCoverage, error) {
	return iam.HistoryCoverage{Since: m.trimmed[account].Time, Trimmed: m.trimmed[account].Time}, nil
}

func (m *memory) Backward(before iam.Index) iter.Seq2[iam.HistoryEntry, error] {
	m.mu.Lock()
	defer m.mu.Unlock()
	return yieldBackward(m.past, before)
}

func (m *memory) Whole(before iam.Index) iter.Seq2[iam.HistoryEntry, error] {
	return m.DatedAfter(context.Background(), before, -1)
}

func (m *memory) DatedAfter(_ context.Context, before iam.Index, after iam.Time) iter.Seq2[iam.HistoryEntry, error] {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := slices.DeleteFunc(slices.Concat(m.past, m.silent), func(e iam.HistoryEntry) bool { return e.Time <= after })
	slices.SortStableFunc(all, func(a, b iam.HistoryEntry) int { return int(a.Index) - int(b.Index) })
	return yieldBackward(all, before)
}

func yieldBackward(past []iam.HistoryEntry, before iam.Index) iter.Seq2[iam.HistoryEntry, error] {
	return func(yield func(iam.HistoryEntry, error) bool) {
		for _, e := range slices.Backward(past) {
			if e.Index < before && !yield(e, nil) {
				return
			}
		}
	}
}

// Select yields nothing but what the query selects, so every test of the history fails if a query omits a visible change.
func (m *memory) Select(ctx context.Context, before iam.Index, q topic.Query) iter.Seq2[iam.HistoryEntry, error] {
	return func(yield func(iam.HistoryEntry, error) bool) {
		for e := range m.Backward(before) {
			if q.Matches(topic.Append(nil, &e)) && !yield(e, ctx.Err()) {
				return
			}
		}
	}
}

func (m *memory) Oldest() (at iam.Time) {
	for e := range m.Backward(^iam.Index(0)) {
		at = e.Time
	}
	return at
}

func (m *memory) SealSecret(id iam.AccessKeyID, secret []byte) (iam.Sealed, error) {
	return m.ring.Seal(seal.Record{Cluster: "test", Table: "keys", Key: string(id)}, secret), nil
}

func (m *memory) OpenSecret(id iam.AccessKeyID, sealed iam.Sealed) ([]byte, error) {
	return m.ring.Open(seal.Record{Cluster: "test", Table: "keys", Key: string(id)}, sealed)
}

// aGateway is the proof of every call that a test passes on as a gateway does.
const aGateway = "a gateway"

func (m *memory) Witnessed(signature string, proof []byte) bool {
	return len(signature) == 64 && string(proof) == aGateway
}

func (m *memory) SealToken(key iam.AccessKeyID, index iam.Index, expires iam.Time) string {
	return m.tokens.Seal(token.Token{Key: key, Index: index, Expires: expires})
}

func (m *memory) OpenToken(text string) (token.Token, error) { return m.tokens.Open(text) }

// credentials sign a test's requests.
type credentials struct{ id, secret, token string }

// world is a store, its API and the clock that the test owns.
type world struct {
	t      testing.TB
	store  *memory
	server *Server
	http   *httptest.Server
	mu     sync.Mutex
	time   time.Time
	root   credentials
	sent   http.Header // added to every request
}

const account = iam.FirstAccount

func newWorld(t testing.TB) *world { return newWorldAs(t, call.Config{}) }

func newWorldAs(t testing.TB, config call.Config) *world {
	t.Helper()
	return newWorldAt(t, wire.FeatureLevel, config)
}

// newWorldAt starts at a given cluster version. Only tests of the raise need an older one than the current.
func newWorldAt(t testing.TB, level uint16, config call.Config) *world {
	t.Helper()
	root := seal.NewRoot()
	ring, err := seal.NewKeyring(root)
	if err != nil {
		t.Fatal(err)
	}
	tokens, err := token.NewKeyring("test", root)
	if err != nil {
		t.Fatal(err)
	}
	w := &world{
		t: t, store: &memory{machine: fsm.New(), ring: ring, tokens: tokens},
		time: time.Date(2026, 11, 24, 12, 0, 0, 0, time.UTC), root: credentials{"AKIAROOTROOTROOTROOT", "root secret", ""},
	}
	w.initialize()
	w.propose(iam.RaiseLevel{Level: level})
	config.Store, config.Secrets, config.Tokens, config.History = w.store, w.store, w.store, w.store
	if config.Now == nil {
		config.Now = w.now
	}
	if config.Limits.Requests == 0 {
		config.Limits.Requests = -1 // the clock stands still
	}
	if w.server, err = New(config); err != nil {
		t.Fatal(err)
	}
	w.http = httptest.NewServer(w.server)
	t.Cleanup(w.checkIntact)
	t.Cleanup(w.http.Close)
	return w
}

// putOldRecords stores records in a form that only earlier releases wrote.
func (w *world) putOldRecords(changes ...iam.Change) {
	s := w.takeSnapshot()
	s.View = s.View.Apply(s.View.Index(), changes)
	w.store.machine.Load(s)
}

// putOldUser replaces a user of the first account by the record that change makes of it.
func (w *world) putOldUser(name string, change func(*iam.User)) {
	stored, _ := w.store.View().User(account, name)
	u := *stored
	change(&u)
	w.putOldRecords(iam.Change{User: &u})
}

// checkIntact fails the test if anything has written to a stored record.
func (w *world) checkIntact() {
	if !w.store.machine.View().IsIntact() {
		w.t.Error("a stored record was changed in place: copy a record, and its lists, before writing or decoding into it")
	}
}

func (w *world) initialize() {
	sealed, _ := w.store.SealSecret(iam.AccessKeyID(w.root.id), []byte(w.root.secret))
	at := iam.At(w.time)
	bootstrap := iam.Initialize{ClusterID: "test", Account: account, RootKey: iam.AccessKey{
		ID: iam.AccessKeyID(w.root.id), Secret: sealed, Owner: iam.Ref{Account: account, Kind: iam.KindRoot}, Status: iam.Active, Created: at,
	}}
	add := func(in iam.AccountID, table []policy.Builtin) {
		for _, b := range table {
			bootstrap.Policies = append(bootstrap.Policies, iam.Policy{
				Account: in, Name: b.Name, Path: "/", ID: iam.UniqueID(fmt.Sprintf("ANPA%017d", len(bootstrap.Policies))), Description: b.Description,
				Created: at, Updated: at, Versions: []iam.PolicyVersion{{Number: 1, Document: b.Document, Created: at}}, Default: 1, Next: 2, Builtin: true,
			})
		}
	}
	add(account, policy.Builtins)
	add(iam.ManagedAccount, policy.Managed)
	w.propose(bootstrap)
}

// propose has a command applied that no API call makes.
func (w *world) propose(c iam.Command) {
	w.t.Helper()
	if raise, ok := c.(iam.RaiseLevel); ok && raise.Level < w.store.View().Level() {
		w.t.Fatalf("the store is already past cluster version %d: start it with newWorldAt", raise.Level)
	}
	result, err := w.store.Propose(context.Background(), iam.Envelope{Command: c, Time: iam.At(w.now())})
	if err != nil || result.Err != nil {
		w.t.Fatalf("propose %T: %v, %v", c, err, result.Err)
	}
}

func (w *world) now() time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.time
}

func (w *world) pass(d time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.time = w.time.Add(d)
}

// answer is what came back.
type answer struct {
	status  int
	code    string // of a refusal
	message string
	body    string
	header  http.Header
}

// text returns the text of the first element of that name.
func (a answer) text(element string) string {
	d := xml.NewDecoder(strings.NewReader(a.body))
	for {
		tok, err := d.Token()
		if err != nil {
			return ""
		}
		if start, ok := tok.(xml.StartElement); ok && start.Name.Local == element {
			var text string
			if d.DecodeElement(&text, &start) == nil {
				return text
			}
		}
	}
}

// texts returns the texts of all elements of that name.
func (a answer) texts(element string) (all []string) {
	d := xml.NewDecoder(strings.NewReader(a.body))
	for {
		tok, err := d.Token()
		if err != nil {
			return all
		}
		if start, ok := tok.(xml.StartElement); ok && start.Name.Local == element {
			var text string
			if d.DecodeElement(&text, &start) == nil {
				all = append(all, text)
			}
		}
	}
}

// send signs and sends a request.
func (w *world) send(c credentials, service sigv4.Service, method, path, contentType string, body []byte) answer {
	w.t.Helper()
	req, err := http.NewRequest(method, w.http.URL+path, bytes.NewReader(body))
	if err != nil {
		w.t.Fatal(err)
	}
	req.Header.Set("Content-Type", contentType)
	for name, values := range w.sent {
		req.Header[name] = values
	}
	if c.id != "" {
		who := sigv4.Credentials{AccessKeyID: iam.AccessKeyID(c.id), Secret: c.secret, Token: c.token}
		if err := sigv4.Sign(req, who, "us-east-1", service, sigv4.HexBody(body), iam.At(w.now())); err != nil {
			w.t.Fatal(err)
		}
	}
	return w.do(req)
}

func (w *world) do(req *http.Request) answer {
	w.t.Helper()
	resp, err := w.http.Client().Do(req)
	if err != nil {
		w.t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		w.t.Fatal(err)
	}
	a := answer{status: resp.StatusCode, body: string(text), header: resp.Header}
	a.readRefusal()
	return a
}

func (a *answer) readRefusal() {
	if a.status == http.StatusOK {
		return
	}
	if strings.HasPrefix(a.body, "{") {
		var refused struct {
			Error struct{ Code, Message string }
		}
		json.Unmarshal([]byte(a.body), &refused)
		a.code, a.message = refused.Error.Code, refused.Error.Message
		return
	}
	a.code, a.message = a.text("Code"), a.text("Message")
}

// call sends a Query call; pairs are names and values of parameters.
func (w *world) call(c credentials, name string, pairs ...string) answer {
	w.t.Helper()
	service, version := sigv4.IAM, iamVersion
	if a, ok := actions[name]; ok {
		service, version = a.service, a.version()
	}
	values := url.Values{"Action": {name}, "Version": {version}}
	for i := 0; i < len(pairs); i += 2 {
		values.Set(pairs[i], pairs[i+1])
	}
	return w.send(c, service, http.MethodPost, "/", "application/x-www-form-urlencoded; charset=utf-8", []byte(values.Encode()))
}

// must is call for what has to succeed.
func (w *world) must(c credentials, name string, pairs ...string) answer {
	w.t.Helper()
	a := w.call(c, name, pairs...)
	if a.status != http.StatusOK {
		w.t.Fatalf("%s %q: %d %s", name, pairs, a.status, a.body)
	}
	return a
}

// json sends a call of /v1.
func (w *world) json(c credentials, method, path, body string) answer {
	w.t.Helper()
	return w.send(c, sigv4.IAM, method, path, "application/json", []byte(body))
}

func (w *world) mustJSON(c credentials, method, path, body string) map[string]any {
	w.t.Helper()
	a := w.json(c, method, path, body)
	got := map[string]any{}
	if err := json.Unmarshal([]byte(a.body), &got); err != nil || a.status != http.StatusOK {
		w.t.Fatalf("%s %s %s: %d %s", method, path, body, a.status, a.body)
	}
	return got
}

// user creates a user with an access key and, if a document is given, an inline
// policy.
func (w *world) user(name string, documents ...string) credentials {
	w.t.Helper()
	w.must(w.root, "CreateUser", "UserName", name)
	for i, document := range documents {
		w.must(w.root, "PutUserPolicy", "UserName", name, "PolicyName", fmt.Sprint("p", i), "PolicyDocument", document)
	}
	return w.key(name)
}

func (w *world) key(user string) credentials {
	w.t.Helper()
	a := w.must(w.root, "CreateAccessKey", "UserName", user)
	return credentials{a.text("AccessKeyId"), a.text("SecretAccessKey"), ""}
}

func sessionOf(a answer) credentials {
	return credentials{a.text("AccessKeyId"), a.text("SecretAccessKey"), a.text("SessionToken")}
}

// allow is a policy that allows actions, separated by spaces, on a resource.
func allow(actions, resource string) string {
	list, _ := json.Marshal(strings.Fields(actions))
	return fmt.Sprintf(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":%s,"Resource":%q}]}`, list, resource)
}

func deny(actions, resource string) string {
	return strings.Replace(allow(actions, resource), "Allow", "Deny", 1)
}

func (w *world) want(a answer, status int, code string) {
	w.t.Helper()
	if a.status != status || a.code != code {
		w.t.Errorf("got %d %s (%s)\nwant %d %s\n%s", a.status, a.code, a.message, status, code, a.body)
	}
}
