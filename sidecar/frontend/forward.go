package frontend

import (
	"io"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/protocol"
)

// Proxy says in which header fields, by the names that net/http gives them, a proxy tells about
// the request that it asks for. The proxy must set every field that is named here itself, in the place of
// whatever the client sent.
type Proxy struct {
	Method string // the request's method
	Target string // its request-target, byte for byte
	Length string // its Content-Length, empty where it had none; "" if the proxy keeps Content-Length
	Remote string // the client's address; of a list, the last is the proxy's own word
	Host   string // its Host, which is signed; "" if the proxy keeps Host
	Scheme string // "https" if the client's connection used TLS; "" if the proxy does not say
	// Flat makes every refusal 403, for proxies that know no other (nginx's
	// auth_request turns 400 into 500). The real status is in X-Doorward-Status.
	Flat bool
	// FixedPath: the proxy cannot put a bucket that the client has in Host into the path. At
	// /path-style such requests are refused.
	FixedPath bool
}

// The proxies for which deploy has a configuration.
var (
	Nginx = Proxy{
		Method: "X-Original-Method", Target: "X-Original-Uri", Length: "X-Original-Content-Length",
		Remote: "X-Real-Ip", Scheme: "X-Original-Scheme", Flat: true,
	}
	Caddy = Proxy{
		Method: "X-Forwarded-Method", Target: "X-Forwarded-Uri", Length: "X-Original-Content-Length",
		Remote: "X-Forwarded-For", Scheme: "X-Forwarded-Proto",
	}
	HAProxy = Nginx
	Traefik = Proxy{
		Method: "X-Forwarded-Method", Target: "X-Forwarded-Uri", Host: "X-Forwarded-Host",
		Remote: "X-Forwarded-For", Scheme: "X-Forwarded-Proto", FixedPath: true,
	}
)

// Proxies are those, by name. Each asks at /auth/NAME.
var Proxies = map[string]*Proxy{"nginx": &Nginx, "caddy": &Caddy, "haproxy": &HAProxy, "traefik": &Traefik}

// proxyAt is the proxy that asks at a path, nil for none. One that asks at /path-style gives the
// S3 server an address as Host and puts prefixField before the path, so that the server
// finds the bucket that was decided about, whatever names it has.
func (d *doors) proxyAt(path string) (p *Proxy, pathStyle bool) {
	if path == "/auth" {
		return d.config.Proxy, false
	}
	name, _ := strings.CutPrefix(path, "/auth/")
	name, pathStyle = strings.CutSuffix(name, "/path-style")
	return Proxies[name], pathStyle
}

// prefixField is the field of the answer with a slash and the bucket, if the client has the
// bucket in Host, or else nothing.
const prefixField = "X-Doorward-Prefix"

// control reports whether some proxy may tell something in a field. Those are no part
// of the client's request, whoever sent them.
func control(name string) bool {
	switch name {
	case "X-Original-Method", "X-Original-Uri", "X-Original-Content-Length", "X-Original-Scheme",
		"X-Real-Ip", "X-Forwarded-Method", "X-Forwarded-Uri", "X-Forwarded-For",
		"X-Forwarded-Proto", "X-Forwarded-Host", "X-Forwarded-Port",
		"X-Auth-Principal", "X-Auth-Account", "X-Auth-User", "Content-Length", "Transfer-Encoding":
		return true
	}
	return false
}

// maxBody is the size of the largest body that is read, in bytes: a thousand long keys.
const maxBody = 2 << 20

// allowedWhole is where nginx goes on with a request that it has sent whole.
const allowedWhole = "@allowed"

// forward answers a proxy: 200 lets the request pass, anything else does not.
//
// Proxies ask with GET and without the body. A POST is the client's request itself, which
// names objects in its body: nginx sends those here instead of asking, and goes on where
// the answer says.
func (d *doors) forward(p *Proxy, pathStyle bool, w http.ResponseWriter, r *http.Request) {
	work := questions.Get().(*question)
	defer work.release()
	q, decision := &work.request, &work.decision
	q.AsFiles, q.BodyUnseen, q.LengthUntold = true, true, p.Length == ""
	err := p.request(r, q)
	if err == nil && r.Method == http.MethodPost {
		err = whole(q, r)
	}
	if err != nil {
		d.config.Logger.Warn("proxy request lacks a header", "error", err)
		p.refuse(w, err, "")
		return
	}
	q.HostKept, q.Counts, q.TakesTurns = !pathStyle, true, true
	d.authorizer.Authorize(r.Context(), q, decision)
	if decision.Limited {
		if err := d.authorizer.Admit(r.Context(), q, decision); err != nil {
			p.refuse(w, err, q.Target)
			return
		}
	}
	header := w.Header()
	// In one piece of memory. It is not used again: the answer is sent after this function has returned.
	said := [...]string{strconv.FormatUint(uint64(decision.Index), 10), string(decision.Principal), string(decision.Account), decision.Name, ""}
	if decision.Effect == authz.Allow && pathStyle && p.FixedPath && decision.InHost {
		p.refuse(w, errInHost, q.Target)
		return
	}
	switch decision.Effect {
	case authz.Allow: // some proxies pass on the fields of refusals to the client
		header["X-Doorward-Index"] = said[0:1:1]
		header["X-Auth-Principal"], header["X-Auth-Account"], header["X-Auth-User"] = said[1:2:2], said[2:3:3], said[3:4:4]
		if pathStyle {
			if decision.InHost {
				said[4] = "/" + decision.Bucket
			}
			header[prefixField] = said[4:5:5]
		}
		if q.HasBody {
			header.Set("X-Accel-Redirect", allowedWhole)
		}
		w.WriteHeader(http.StatusOK)
	case authz.Need:
		d.authorizer.Refuse(q, decision)
		p.refuse(w, &sigv4.Error{
			Code: iam.AccessDenied, Status: http.StatusForbidden,
			Message: decision.Message(),
		}, q.Target)
	default:
		refusal := *decision.Refusal
		refusal.Message = decision.Message()
		if q.Method == http.MethodHead && decision.Key == "" && refusal.Status == http.StatusForbidden { // clients discover the region so
			refusal.Fields = append(slices.Clip(refusal.Fields), sigv4.Field{Name: "Region", Value: d.authorizer.Region()})
		}
		p.refuse(w, &refusal, q.Target)
	}
}

var errInHost = &sigv4.Error{
	Code: "InvalidRequest", Status: http.StatusBadRequest,
	Message: "This proxy reads the bucket from the path only. Set the client to path-style requests.",
}

// refuse answers with the S3 error document. A proxy that does not pass it on can
// make one of its own from the X-Doorward fields.
func (p *Proxy) refuse(w http.ResponseWriter, e *sigv4.Error, target string) {
	header := w.Header()
	header.Set("Content-Type", "application/xml")
	header.Set("X-Doorward-Code", string(e.Code))
	header.Set("X-Doorward-Status", strconv.Itoa(e.Status))
	header.Set("X-Doorward-Message", e.MessageXML())
	for _, f := range e.Fields {
		if f.Name == "Region" { // clients look for it in either place
			header.Set("X-Doorward-Region", f.Value)
			header.Set("X-Amz-Bucket-Region", f.Value)
		}
	}
	if e.Status == http.StatusServiceUnavailable {
		header.Set("Retry-After", "1")
	}
	status := e.Status
	if p.Flat && status < http.StatusInternalServerError {
		status = http.StatusForbidden
	}
	path, _, _ := strings.Cut(target, "?")
	w.WriteHeader(status)
	// A proxy that is gone needs no document.
	_, _ = w.Write(e.AppendS3(nil, path, "", ""))
}

// whole adds the body. One that is framed is left out: what cannot be decided without it
// is refused then.
func whole(q *sidecar.Request, r *http.Request) *sigv4.Error {
	if r.ContentLength == 0 || strings.HasPrefix(r.Header.Get("X-Amz-Content-Sha256"), "STREAMING-") {
		return nil
	}
	body, err := io.ReadAll(io.LimitReader(r.Body, maxBody+1))
	switch {
	case err != nil:
		return &sigv4.Error{Code: "IncompleteBody", Status: http.StatusBadRequest, Message: "The body ends early."}
	case len(body) > maxBody:
		return &sigv4.Error{Code: "EntityTooLarge", Status: http.StatusBadRequest, Message: "The body names too many objects."}
	}
	q.Body, q.HasBody, q.BodyHash = body, true, sigv4.HashBody(body)
	return nil
}

// question is the memory of a question and its decision. The authorizer keeps nothing of one that
// is answered, so that it serves the next.
type question struct {
	request  sidecar.Request
	decision sidecar.Decision
}

var questions = sync.Pool{New: func() any { return new(question) }}

func (w *question) release() {
	clear(w.request.Headers)
	w.request = sidecar.Request{Headers: w.request.Headers[:0]}
	w.decision = sidecar.Decision{Missing: w.decision.Missing[:0]}
	questions.Put(w)
}

// request makes the client's request out of the proxy's.
func (p *Proxy) request(r *http.Request, q *sidecar.Request) (err *sigv4.Error) {
	host := r.Host
	if p.Host != "" {
		if host, err = one(r, p.Host); err != nil {
			return err
		}
	}
	q.Headers = append(slices.Grow(q.Headers, 2+len(r.Header)), protocol.Pair{Name: "Host", Value: host})
	if q.Method, err = one(r, p.Method); err != nil {
		return err
	}
	if q.Target, err = one(r, p.Target); err != nil {
		return err
	}
	if err := p.connection(r, q); err != nil {
		return err
	}
	for name, values := range r.Header {
		if !control(name) {
			for _, value := range values {
				q.Headers = append(q.Headers, protocol.Pair{Name: name, Value: value})
			}
		}
	}
	length := r.Header.Get("Content-Length")
	if p.Length != "" {
		length = r.Header.Get(p.Length)
	}
	if length != "" {
		q.Headers = append(q.Headers, protocol.Pair{Name: "Content-Length", Value: length})
	}
	return nil
}

// connection reads what the proxy says about the client's connection.
func (p *Proxy) connection(r *http.Request, q *sidecar.Request) *sigv4.Error {
	remote, err := one(r, p.Remote)
	if err != nil {
		return err
	}
	last := strings.TrimSpace(remote[strings.LastIndexByte(remote, ',')+1:])
	address, bad := netip.ParseAddr(last)
	if bad != nil {
		return proxyError(p.Remote + " is not an IP address")
	}
	q.Remote = address
	if p.Scheme != "" {
		scheme, err := one(r, p.Scheme)
		if err != nil {
			return err
		}
		q.Secure = scheme == "https"
	}
	return nil
}

// one returns the value of a field that must be there exactly once.
func one(r *http.Request, name string) (string, *sigv4.Error) {
	values := r.Header[name]
	if len(values) != 1 || values[0] == "" {
		return "", proxyError("want the field " + name + " exactly once")
	}
	return values[0], nil
}

// proxyError is a mistake in the proxy's configuration.
func proxyError(text string) *sigv4.Error {
	return &sigv4.Error{Code: sigv4.InternalError, Status: http.StatusInternalServerError, Message: "The proxy is not set up: " + text + "."}
}
