package matrix_test

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/cluster/feed"
	"github.com/doorward/doorward/cluster/mesh"
	"github.com/doorward/doorward/embed"
	"github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/client"
	"github.com/doorward/doorward/sidecar/frontend"
	"github.com/doorward/doorward/sidecar/internal/matrix"
	"github.com/doorward/doorward/sidecar/protocol"
)

// Condition keys that some interfaces are not told.
var (
	storedTags  = []string{"s3:ExistingObjectTag"}
	behindProxy = append([]string{"s3:TlsVersion"}, storedTags...)
	ofWebhooks  = append([]string{"s3:x-amz-acl", "s3:signatureAge", "s3:x-amz-content-sha256", "s3:x-amz-storage-class"}, behindProxy...)
)

// interfaces are the ways to ask the sidecar of a world.
func interfaces(t *testing.T, w *matrix.World) []*matrix.Interface {
	asker, embedded := socket(t, w), embedded(t, w)
	doors := frontend.New(frontend.Config{Proxy: &frontend.Nginx, MinIOToken: "token"}, w.Sidecar)
	list := []*matrix.Interface{
		{Name: "the process of a server", Allows: func(c *matrix.Case) (bool, string) { return inside(w.Sidecar, c) }},
		{Name: "a program with embed.Open", Allows: func(c *matrix.Case) (bool, string) { return inside(embedded, c) }},
		{Name: "a function call as in the example of package embed", Blind: storedTags, Bodiless: true, Allows: func(c *matrix.Case) (bool, string) {
			q, d := sidecar.FromHTTP(c.Received()), sidecar.Decision{}
			w.Sidecar.Authorize(t.Context(), &q, &d)
			return d.Allowed(), d.Message()
		}},
		{Name: "a check on the socket", Allows: func(c *matrix.Case) (bool, string) {
			q := check(c)
			answer, err := asker.Check(t.Context(), &q)
			return err == nil && answer.Decision == protocol.Allow, answer.Message + fmt.Sprint(err)
		}},
		{Name: "several checks in one frame", Allows: func(c *matrix.Case) (bool, string) {
			questions, answers := []protocol.Check{check(c), check(c), check(c)}, make([]protocol.Answer, 3)
			err := asker.CheckAll(t.Context(), questions, answers)
			if answers[0].Decision != answers[2].Decision {
				t.Errorf("two answers to one question: %+v", answers)
			}
			return err == nil && answers[1].Decision == protocol.Allow, answers[1].Message + fmt.Sprint(err)
		}},
		{Name: "a server that verifies on the socket", Asks: attested, Allows: func(c *matrix.Case) (bool, string) { return verified(t, asker, c, needs(c)) }},
		{Name: "MinIO", Blind: ofWebhooks, Asks: longTerm, Allows: func(c *matrix.Case) (bool, string) { return webhook(t, doors, "/minio/authz", c) }},
		{Name: "RustFS", Blind: ofWebhooks, Asks: longTerm, Allows: func(c *matrix.Case) (bool, string) { return webhook(t, doors, "/rustfs/authz", c) }},
		{Name: "the gateway", Asks: private, Allows: func(c *matrix.Case) (bool, string) { return forwarded(t, w, c) }},
	}
	for name, proxy := range frontend.Proxies {
		for _, path := range []string{"/auth/" + name, "/auth/" + name + "/path-style"} {
			list = append(list, &matrix.Interface{Name: path, Blind: behindProxy, Bodiless: true, Allows: func(c *matrix.Case) (bool, string) { return proxied(doors, proxy, path, c) }})
		}
	}
	// radosgw asks who signed the request, behind a proxy that asks whether it is allowed.
	return append(list, &matrix.Interface{Name: "Keystone behind nginx", Blind: behindProxy, Bodiless: true, Asks: signed, Allows: func(c *matrix.Case) (bool, string) {
		if allowed, why := proxied(doors, &frontend.Nginx, "/auth/nginx", c); !allowed {
			return false, why
		}
		return keystone(doors, c)
	}})
}

// private reports whether a request grants nothing by an ACL, which the gateway refuses.
func private(c *matrix.Case) bool {
	return !slices.Contains(c.Headers, [2]string{"X-Amz-Acl", "public-read"})
}

func signed(c *matrix.Case) bool   { return c.Who.AccessKeyID != "" }
func longTerm(c *matrix.Case) bool { return signed(c) && c.Who.Token == "" }

// attested reports whether there is a string to sign, which a browser form has not.
func attested(c *matrix.Case) bool { return signed(c) && c.Form == "" }

var worlds = flag.Int("worlds", 6, "how many `worlds` are tried")

// TestEachInterfaceAnswersAsTheReference puts the same requests to all interfaces. None allows what the reference engine
// refuses, and none refuses what that allows unless a policy depends on what is not known there.
func TestEachInterfaceAnswersAsTheReference(t *testing.T) {
	tier.CI(t)
	kinds := map[string]int{} // of requests that are allowed
	for seed := range *worlds {
		w, err := matrix.New(t.Context(), uint64(seed))
		if err != nil {
			t.Fatal(err)
		}
		asked, all := map[string]int{}, interfaces(t, w)
		allowed := 0
		for range 150 {
			c := w.Case()
			if w.Reference(c) {
				allowed++
				kinds[kind(c)]++
			}
			for _, i := range all {
				wrong, was := w.Wrong(i, c)
				if wrong != "" {
					t.Fatalf("seed %d: %s", seed, wrong)
				}
				if was {
					asked[i.Name]++
				}
			}
		}
		if allowed < 5 || allowed > 145 || len(asked) != len(all) {
			t.Errorf("seed %d: %d requests of 150 are allowed, and %d of %d interfaces were asked", seed, allowed, len(asked), len(all))
		}
	}
	if len(kinds) < 4 {
		t.Errorf("not every kind of request was allowed once: %v", kinds)
	}
}

func kind(c *matrix.Case) string {
	switch {
	case c.Source != "":
		return "copy"
	case c.Form != "":
		return "form"
	case c.Body != nil:
		return "list"
	}
	return "other"
}

// TestNoInterfaceTellsATenantOfAnother puts the same requests in two worlds that differ in one account alone: in its users,
// its policies, and in what it asked for. All that the callers of the others get back has to be the same, and what their
// account reads of refused requests.
func TestNoInterfaceTellsATenantOfAnother(t *testing.T) {
	tier.CI(t)
	const own, other = iam.AccountID("111111111111"), iam.AccountID("222222222222")
	for seed := range uint64(3) {
		var worlds [2]*matrix.World
		var all [2][]*matrix.Interface
		for n := range worlds {
			w, err := matrix.New(t.Context(), seed)
			if err == nil {
				err = w.Live(t.Context(), other, uint64(n)+1)
			}
			if err != nil {
				t.Fatal(err)
			}
			worlds[n], all[n] = w, interfaces(t, w)
		}
		asked := 0
		for range 100 {
			c := worlds[0].Case()
			if worlds[0].AccountOf(c.Who) == other {
				continue
			}
			for n, i := range all[0] {
				if i.Asks != nil && !i.Asks(c) {
					continue
				}
				asked++
				allowed, told := i.Allows(c)
				if same, too := all[1][n].Allows(c); allowed != same || unlike.ReplaceAllString(told, "") != unlike.ReplaceAllString(too, "") {
					t.Fatalf("seed %d: %s answers %s, %s %s, by what another account has and does:\n%v %s\n%v %s", seed, i.Name, c.Who.AccessKeyID, c.Method, c.Target, allowed, told, same, too)
				}
			}
		}
		if asked < 500 {
			t.Errorf("seed %d: only %d requests were compared", seed, asked)
		}
		if one, two := refusedTo(worlds[0], own), refusedTo(worlds[1], own); one == "" || one != two {
			t.Errorf("seed %d: the account reads of refused requests\n%s\nor\n%s", seed, one, two)
		}
	}
}

// unlike are the parts of answers that no two have alike.
var unlike = regexp.MustCompile(`<RequestId>[^<]*|(?i:x-amz-request-id):\[[^]]*|_at":"[^"]*`)

// refusedTo is what an account reads of refused requests.
func refusedTo(w *matrix.World, account iam.AccountID) string {
	var rows []string
	all, _ := w.Sidecar.RefusalsOf(account, 1<<20)
	for _, r := range all {
		r.Number = 0 // nodes keep it to themselves
		rows = append(rows, fmt.Sprintf("%+v", r))
	}
	return strings.Join(rows, "\n")
}

// TestAForgottenFactIsNoticed takes one fact away from one interface.
func TestAForgottenFactIsNoticed(t *testing.T) {
	for _, fact := range []struct {
		name, key string
		forget    func(*sidecar.Request)
	}{
		{"the address", "aws:SourceIp", func(q *sidecar.Request) { q.Remote = netip.Addr{} }},
		{"TLS", "aws:SecureTransport", func(q *sidecar.Request) { q.Secure = false }},
		{"the version of TLS", "s3:TlsVersion", func(q *sidecar.Request) { q.TLSVersion = "" }},
		{"the tags of objects", "s3:ExistingObjectTag/class", func(q *sidecar.Request) { q.Facts = nil }},
		{"whose the bucket is", "s3:ResourceAccount", func(q *sidecar.Request) { q.BucketAccount = "333333333333" }},
	} {
		w, err := matrix.New(t.Context(), 1, fact.key)
		if err != nil {
			t.Fatal(err)
		}
		forgetful := &matrix.Interface{Name: "forgetful", Allows: func(c *matrix.Case) (bool, string) {
			q, d := request(c), sidecar.Decision{}
			fact.forget(&q)
			w.Sidecar.Authorize(t.Context(), &q, &d)
			return d.Allowed(), d.Message()
		}}
		noticed := 0
		for range 300 {
			if wrong, _ := w.Wrong(forgetful, w.Case()); wrong != "" {
				noticed++
			}
		}
		if noticed == 0 {
			t.Errorf("nobody notices that an interface forgets %s", fact.name)
		}
	}
}

// TestAForgottenObjectIsNoticed has an interface leave out one of the objects that a request is about, or pass on no
// browser form.
func TestAForgottenObjectIsNoticed(t *testing.T) {
	type ask = func(w *matrix.World, asker *client.Client, c *matrix.Case) (bool, string)
	for of, forgetful := range map[string]ask{
		"copy": func(_ *matrix.World, asker *client.Client, c *matrix.Case) (bool, string) {
			return verified(t, asker, c, needs(c)[:1])
		},
		"list": func(_ *matrix.World, asker *client.Client, c *matrix.Case) (bool, string) {
			return verified(t, asker, c, needs(c)[1:])
		},
		"form": func(w *matrix.World, _ *client.Client, c *matrix.Case) (bool, string) {
			q, d := request(c), sidecar.Decision{}
			q.HasBody, q.Body = false, nil
			w.Sidecar.Authorize(t.Context(), &q, &d)
			return d.Allowed(), d.Message()
		},
	} {
		if !noticed(t, of, forgetful) {
			t.Errorf("nobody notices that an interface forgets a part of a %s", of)
		}
	}
}

// noticed reports whether one of many requests of a kind gets a wrong answer.
func noticed(t *testing.T, of string, ask func(*matrix.World, *client.Client, *matrix.Case) (bool, string)) bool {
	for seed := range uint64(8) {
		w, err := matrix.New(t.Context(), seed)
		if err != nil {
			t.Fatal(err)
		}
		asker := socket(t, w)
		i := &matrix.Interface{
			Name: "forgetful", Asks: func(c *matrix.Case) bool { return kind(c) == of && signed(c) },
			Allows: func(c *matrix.Case) (bool, string) { return ask(w, asker, c) },
		}
		for range 2000 {
			if wrong, _ := w.Wrong(i, w.Case()); wrong != "" {
				return true
			}
		}
	}
	return false
}

// request is the question of a server that knows the tags of its objects.
func request(c *matrix.Case) sidecar.Request {
	q := sidecar.FromHTTP(c.Received())
	q.Facts, q.SourceRewritten, q.HasBody, q.Body = facts(c), c.Source != "", c.Body != nil, c.Body
	return q
}

// facts are the tags of the object, of a copy those of its source.
func facts(c *matrix.Case) []protocol.Pair {
	whole := protocol.Pair{Name: "s3:ExistingObjectTag/*"}
	if r, err := c.Mapped(); err == nil && r.Source() != nil {
		whole.Value = r.Source().CopySource()
	}
	list := []protocol.Pair{whole}
	for _, tag := range c.Tags {
		list = append(list, protocol.Pair{Name: "s3:ExistingObjectTag/" + tag.Name, Value: tag.Value})
	}
	return list
}

func inside(a *sidecar.Authorizer, c *matrix.Case) (bool, string) {
	q, d := request(c), sidecar.Decision{}
	a.Authorize(context.Background(), &q, &d)
	return d.Allowed(), d.Message()
}

func check(c *matrix.Case) protocol.Check {
	q := client.FromHTTP(c.Received())
	q.Facts, q.Forwards, q.HasBody, q.Body = facts(c), c.Source != "", c.Body != nil, string(c.Body)
	return q
}

// embedded opens an authorizer as a program of others does. It follows the store of a world over the network.
func embedded(t *testing.T, w *matrix.World) *sidecar.Authorizer {
	t.Helper()
	node, err := mesh.New(mesh.Config{ID: "node", Cluster: func() string { return "test" }, Listen: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	changes := feed.New(feed.Config{
		Node: "node", View: w.Store.View, TokenKeys: w.Store.TokenKeys, OpenSecret: func(_ iam.AccessKeyID, s iam.Sealed) ([]byte, error) { return slices.Clone(s), nil },
		Confirm: func(context.Context) (iam.Index, error) { return w.Store.View().Index(), nil },
	})
	changes.Reset(w.Store.View())
	host, err := embed.Open(t.Context(), embed.Config{
		Nodes: []string{node.Address()}, Name: "embedded", State: t.TempDir(), Plain: true, SnapshotKey: embed.SnapshotKey{None: true}, Authorizer: new(matrix.Config()),
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { _ = node.Run(ctx) })
	running.Go(func() { _ = host.Run(ctx) })
	running.Go(func() {
		for conn, err := node.Listener(mesh.Feed).Accept(); err == nil; conn, err = node.Listener(mesh.Feed).Accept() {
			running.Go(func() { defer conn.Close(); _ = changes.Serve(ctx, conn, feed.Peer{}) })
		}
	})
	t.Cleanup(func() { cancel(); running.Wait() })
	if err := host.Authorizer().Wait(t.Context(), w.Store.View().Index()); err != nil {
		t.Fatal(err)
	}
	return host.Authorizer()
}

// socket serves the sidecar of a world on a socket.
func socket(t *testing.T, w *matrix.World) *client.Client {
	t.Helper()
	path := filepath.Join(t.TempDir(), "s")
	l, err := sidecar.Socket{Path: path, Group: -1}.Listen()
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = sidecar.NewServer(sidecar.DefaultServerConfig(), w.Sidecar).Serve(ctx, l)
	}() // ended by cancel
	asker, err := client.New(client.Config{Socket: path, Name: "matrix"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = asker.Close(); cancel(); <-done })
	return asker
}

// needs are the actions of a request as S3 servers name them, which have read it.
func needs(c *matrix.Case) []s3.Need {
	r, err := c.Mapped()
	if err != nil {
		panic(err)
	}
	return r.Needs
}

// verified asks for some actions as a server does that has built the string to sign.
func verified(t *testing.T, asker *client.Client, c *matrix.Case, needs []s3.Need) (bool, string) {
	r := c.Received()
	seen := sigv4.FromHTTP(r, nil)
	claim, err := sigv4.S3Rules(matrix.Region).Parse(&seen, iam.At(matrix.Now))
	if err != nil {
		t.Fatal(err)
	}
	a, base := claim.Attest(3600), check(c)
	q := protocol.Verify{
		AccessKey: string(a.AccessKeyID), Token: a.Token, StringToSign: a.StringToSign, Presigned: a.Presigned, Expires: uint32(a.Expires), Payload: a.Payload,
		Remote: base.Remote, TLS: base.TLS, Conditions: append(facts(c), stated(r)...),
	}
	if _, err := hex.Decode(q.Signature[:], []byte(a.Signature)); err != nil {
		t.Fatal(err)
	}
	for _, n := range needs {
		q.Contexts = append(q.Contexts, protocol.Context{Action: n.Action.Name(), Resource: n.Resource})
	}
	answers, err := asker.Verify(t.Context(), &q)
	for _, answer := range answers {
		if answer.Decision != protocol.Allow {
			return false, answer.Message
		}
	}
	return err == nil && len(answers) > 0, fmt.Sprint(err)
}

// stated are the condition keys that a server reads from the request.
func stated(r *http.Request) (list []protocol.Pair) {
	for _, key := range []string{"prefix", "delimiter", "max-keys"} {
		if r.URL.Query().Has(key) {
			list = append(list, protocol.Pair{Name: "s3:" + key, Value: r.URL.Query().Get(key)})
		}
	}
	for name, key := range map[string]string{"User-Agent": "aws:UserAgent", "Referer": "aws:Referer", "X-Amz-Storage-Class": "s3:x-amz-storage-class", "X-Amz-Acl": "s3:x-amz-acl"} {
		if value := r.Header.Get(name); value != "" {
			list = append(list, protocol.Pair{Name: key, Value: value})
		}
	}
	if version := r.URL.Query().Get("versionId"); version != "" {
		list = append(list, protocol.Pair{Name: "s3:VersionId", Value: version})
	}
	return list
}

// proxied asks as a proxy does.
func proxied(doors http.Handler, p *frontend.Proxy, path string, c *matrix.Case) (bool, string) {
	r := c.Received()
	asked := httptest.NewRequest(http.MethodGet, path, nil)
	asked.Host, asked.Header = r.Host, r.Header.Clone()
	scheme := "http"
	if c.TLS != "" {
		scheme = "https"
	}
	for field, value := range map[string]string{p.Method: r.Method, p.Target: r.RequestURI, p.Remote: c.Remote.String(), p.Scheme: scheme, p.Host: r.Host} {
		if field != "" {
			asked.Header.Set(field, value)
		}
	}
	answer := httptest.NewRecorder()
	doors.ServeHTTP(answer, asked)
	return answer.Code == http.StatusOK, answer.Body.String()
}

// webhook asks as MinIO and RustFS do, which name no versions of actions, and add the fields and parameters of the
// client to the conditions.
func webhook(t *testing.T, h http.Handler, path string, c *matrix.Case) (bool, string) {
	r := c.Received()
	conditions := map[string][]string{
		"SecureTransport": {fmt.Sprint(c.TLS != "")}, "SourceIp": {c.Remote.String()}, "UserAgent": {r.UserAgent()}, "Referer": {r.Referer()},
		"versionid": {r.URL.Query().Get("versionId")}, "signatureversion": {sigv4.HMACSHA256.String()}, "authType": {c.AuthType()},
	}
	for name, values := range r.Header {
		conditions[name] = append(conditions[name], values...)
	}
	for name, values := range r.URL.Query() {
		conditions[name] = append(conditions[name], values...)
	}
	if _, own := conditions[c.Noise[0]]; own {
		conditions[c.Noise[0]] = append(conditions[c.Noise[0]], c.Noise[1])
	}
	for _, n := range needs(c) {
		action := strings.Replace(n.Action.Name(), "ObjectVersion", "Object", 1)
		input := map[string]any{"account": c.Who.AccessKeyID, "action": action, "bucket": n.Bucket, "object": n.Key, "conditions": conditions}
		if path == "/rustfs/authz" {
			input = map[string]any{
				"identity": map[string]any{"account": c.Who.AccessKeyID}, "action": action,
				"resource": map[string]any{"bucket": n.Bucket, "object": n.Key}, "context": map[string]any{"conditions": conditions},
			}
		}
		body, err := json.Marshal(map[string]any{"input": input})
		if err != nil {
			t.Fatal(err)
		}
		asked := httptest.NewRequest(http.MethodPost, path, strings.NewReader(string(body)))
		asked.Header.Set("Authorization", "token")
		answer := httptest.NewRecorder()
		h.ServeHTTP(answer, asked)
		if answer.Body.String() != `{"result":true}` {
			return false, answer.Body.String()
		}
	}
	return true, ""
}

// keystone asks who signed a request, as radosgw does.
func keystone(doors http.Handler, c *matrix.Case) (bool, string) {
	seen := sigv4.FromHTTP(c.Received(), nil)
	claim, err := sigv4.S3Rules(matrix.Region).Parse(&seen, iam.At(matrix.Now))
	if err != nil {
		return false, err.Error()
	}
	a := claim.Attest(3600)
	body, err := json.Marshal(map[string]any{"credentials": map[string]any{"access": a.AccessKeyID, "token": []byte(a.StringToSign), "signature": a.Signature}})
	if err != nil {
		return false, err.Error()
	}
	answer := httptest.NewRecorder()
	doors.ServeHTTP(answer, httptest.NewRequest(http.MethodPost, "/v3/s3tokens", strings.NewReader(string(body))))
	return answer.Code == http.StatusOK, answer.Body.String()
}

// behind is an S3 server behind the gateway, which has the object's tags.
type behind struct{ c *matrix.Case }

func (b *behind) RoundTrip(r *http.Request) (*http.Response, error) {
	body := ""
	if r.URL.Query().Has("tagging") {
		body = "<Tagging><TagSet>"
		for _, tag := range b.c.Tags {
			body += "<Tag><Key>" + tag.Name + "</Key><Value>" + tag.Value + "</Value></Tag>"
		}
		body += "</TagSet></Tagging>"
	}
	if r.URL.Query().Has("delete") {
		body = "<DeleteResult></DeleteResult>"
	}
	return &http.Response{StatusCode: http.StatusOK, Request: r, Header: http.Header{}, ContentLength: int64(len(body)), Body: io.NopCloser(strings.NewReader(body))}, nil
}

func forwarded(t *testing.T, w *matrix.World, c *matrix.Case) (bool, string) {
	g, err := gateway.New(gateway.Config{
		Sidecar: gateway.Inside{Authorizer: w.Sidecar}, Backend: &url.URL{Scheme: "http", Host: "127.0.0.1"}, Region: matrix.Region, ExactKeys: new(true),
		Key: sigv4.Credentials{AccessKeyID: "server", Secret: "of the server"}, Transport: &behind{c}, AES256: gateway.AES256DisksEncrypted,
	})
	if err != nil {
		t.Fatal(err)
	}
	answer := httptest.NewRecorder()
	g.ServeHTTP(answer, c.Received())
	return answer.Code/100 == 2 && !strings.Contains(answer.Body.String(), "<Error>"), fmt.Sprint(answer.Code, answer.Header(), answer.Body) // of a list, each object has its own error
}
