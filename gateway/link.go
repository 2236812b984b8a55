package gateway

import (
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"maps"
	"mime"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/linkpath"
)

// linksPath is the path at which browsers and the command line ask whether this is a gateway, which serves
// links. No bucket is called "-".
const linksPath = "/-/"

// link is a request whose path has the access key of a link. The gateway signs requests with it and treats
// them like those of any client, so that the sidecar decides what the link gets: no more than its owner would
// at this moment, from the same address.
type link struct {
	gateway     *Gateway
	in          *http.Request
	out         http.ResponseWriter
	by          sigv4.Credentials
	bucket, key string
	expires     iam.Time // known after an allowed request; zero from an older sidecar
}

// linked returns the link in the path of a request, nil if there is none. A path with a truncated token
// is a link without credentials.
func (g *Gateway) linked(w http.ResponseWriter, r *http.Request) *link {
	id, secret, rest, is := linkpath.Parse(r.URL.EscapedPath())
	if !is && !(strings.HasPrefix(r.URL.Path, linksPath+"AKIA") && isNavigation(r)) {
		return nil
	}
	l := &link{gateway: g, in: r, out: w, by: sigv4.Credentials{AccessKeyID: id, Secret: secret}}
	if rest, err := url.PathUnescape(strings.TrimPrefix(rest, "/")); err == nil {
		l.bucket, l.key, _ = strings.Cut(rest, "/")
	}
	return l
}

// onLinks are the fields of all answers to links. The address is a secret, and whoever has written an object
// must not learn it from the page that shows it.
var onLinks = http.Header{
	"Cache-Control": {"private, no-cache"}, "Referrer-Policy": {"no-referrer"},
	"X-Content-Type-Options": {"nosniff"}, "X-Robots-Tag": {"noindex"},
}

func (l *link) serve() {
	maps.Copy(l.out.Header(), onLinks)
	var err error
	switch folder := l.key == "" || strings.HasSuffix(l.key, "/"); {
	case l.in.Method != http.MethodGet && l.in.Method != http.MethodHead:
		l.out.Header().Set("Allow", "GET, HEAD")
		l.refuse(http.StatusMethodNotAllowed, "Links are for downloads only.")
		return
	case l.bucket == "" || l.key == "" && !strings.HasSuffix(l.in.URL.Path, "/"):
		err = errEnded
	case folder:
		err = l.folder()
	default:
		err = l.object()
	}
	if err == nil {
		return
	}
	e, known := errors.AsType[*sigv4.Error](err)
	switch {
	case l.in.Context().Err() != nil:
		panic(http.ErrAbortHandler) // the client is gone
	case !known || e.Status >= 500:
		l.out.Header().Set("Retry-After", "1")
		l.refuse(http.StatusServiceUnavailable, "The files cannot be reached at the moment. Please try again.")
	default:
		l.refuse(e.Status, e.Message)
	}
}

var (
	errEnded = refusal(iam.AccessDenied, http.StatusForbidden, "This link has expired or was revoked, or its address is incomplete. Ask the sender for a new link.")
	errNone  = refusal("NoSuchKey", http.StatusNotFound, "The file does not exist.")
)

// refuse sends an error page to browsers, and plain text to other clients.
func (l *link) refuse(status int, why string) {
	if isNavigation(l.in) {
		writeErrorPage(l.out, status, why)
		return
	}
	l.out.Header().Set("Content-Type", "text/plain; charset=utf-8")
	l.out.WriteHeader(status)
	_, _ = io.WriteString(l.out, why+"\n") // a client that is gone needs none
}

// carried are the fields of a request that go on: those about the part of an object that is wanted, and
// those that policies ask for.
var carried = [...]string{"If-Match", "If-Modified-Since", "If-None-Match", "If-Range", "If-Unmodified-Since", "Range", "Referer", "User-Agent"}

// ask sends a request of the link to the S3 server, if the sidecar allows it. The caller has to end the exchange.
func (l *link) ask(method, key, query string) (*exchange, error) {
	in := l.in.WithContext(l.in.Context()) // a copy
	in.Method, in.Body, in.ContentLength, in.TransferEncoding, in.RequestURI = method, http.NoBody, 0, nil, ""
	in.Header = http.Header{}
	for _, name := range carried {
		if values := l.in.Header[name]; values != nil {
			in.Header[name] = values
		}
	}
	in.URL = &url.URL{Path: "/" + l.bucket + "/" + key, RawPath: path(l.bucket, key), RawQuery: query}
	if key == "" {
		in.URL.Path = "/" + l.bucket
	}
	x := &exchange{gateway: l.gateway, in: in, out: l.out, began: time.Now()}
	x.identify()
	x.record.Status = http.StatusServiceUnavailable // until somebody has answered
	if err := sigv4.Presign(in, l.by, l.gateway.config.Region, sigv4.S3, 60, iam.At(x.began)); err != nil {
		return x, err
	}
	in.RequestURI = in.URL.RequestURI()
	err := x.authorize()
	if err == nil {
		err = x.refuseAmbiguous()
	}
	if e, known := errors.AsType[*sigv4.Error](err); known && e.Status < 500 {
		x.record.Status, x.record.Code = e.Status, e.Code
		return x, errEnded // whatever the reason: who has no link learns nothing
	}
	if err != nil {
		return x, err
	}
	l.expires = x.decision.KeyExpires
	out, err := x.request()
	if err == nil {
		err = x.forward(out)
	}
	if err != nil {
		return x, err
	}
	x.record.Status = x.response.StatusCode
	switch status := x.response.StatusCode; {
	case status == http.StatusNotFound:
		err = errNone
	case status >= 400 && status != http.StatusPreconditionFailed && status != http.StatusRequestedRangeNotSatisfiable:
		err = fmt.Errorf("the S3 server returned %s", x.response.Status)
	}
	if err != nil {
		x.response.Body.Close()
	}
	return x, err
}

// told are the fields of the server's answer that go on. What else it says of an object is for its owner.
var told = [...]string{
	"Accept-Ranges", "Content-Encoding", "Content-Language", "Content-Length", "Content-Range", "Content-Type", "Etag", "Last-Modified",
}

// object sends one.
func (l *link) object() error {
	x, err := l.ask(l.in.Method, l.key, "")
	defer x.end()
	if err != nil {
		return err
	}
	answered := x.response.Header
	x.response.Header = http.Header{}
	for _, name := range told {
		if values := answered[name]; values != nil {
			x.response.Header[name] = values
		}
	}
	if answered.Get("Content-Type") == "text/plain" { // which browsers would not read as UTF-8
		x.response.Header["Content-Type"] = []string{"text/plain; charset=utf-8"}
	}
	how := "attachment"
	if harmless(answered.Get("Content-Type")) && !l.in.URL.Query().Has("download") {
		how = "inline"
	}
	name := sigv4.AppendEscaped(nil, l.key[strings.LastIndexByte(l.key, '/')+1:], false)
	l.out.Header()["Content-Disposition"] = []string{how + "; filename*=UTF-8''" + string(name)}
	// Without img-src, browsers still display an image, but do not request /favicon.ico.
	l.out.Header()["Content-Security-Policy"] = []string{"default-src 'none'; style-src 'unsafe-inline'; media-src 'self'; frame-ancestors 'none'"}
	return x.answer()
}

// harmless reports whether browsers show a media type without running anything of it. All else is saved:
// a page could read its own address, which is the link, and send it away.
func harmless(contentType string) bool {
	media, _, err := mime.ParseMediaType(contentType)
	kind, _, _ := strings.Cut(media, "/")
	switch {
	case err != nil || strings.Contains(media, "xml"): // such as SVG
		return false
	case media == "text/plain" || media == "application/pdf":
		return true
	}
	return kind == "image" || kind == "audio" || kind == "video"
}

// listing is the answer to ListObjectsV2.
type listing struct {
	XMLName        xml.Name `xml:"ListBucketResult"`
	EncodingType   string
	IsTruncated    bool
	Next           string                    `xml:"NextContinuationToken"`
	CommonPrefixes []struct{ Prefix string } // the folders
	Contents       []struct {
		Key          string
		Size         int64
		LastModified time.Time
	}
}

// folder sends a page with links to what is in it, as long as the list may be.
func (l *link) folder() error {
	page := folderPage{out: l.out, bucket: l.bucket, prefix: l.key}
	for next := ""; ; {
		list, err := l.list(next)
		switch {
		case err != nil && page.begun:
			breakOff(l.out, l.in)
		case err != nil:
			return err
		case !page.begun:
			page.begin(l.expires)
		}
		if err := page.add(list); err != nil || l.in.Method == http.MethodHead {
			return nil // the client is gone, or wants no more
		}
		if !list.IsTruncated || list.Next == "" || list.Next == next {
			page.end()
			return nil
		}
		next = list.Next
	}
}

// list returns a part of what is in the folder.
func (l *link) list(from string) (*listing, error) {
	query := url.Values{"list-type": {"2"}, "delimiter": {"/"}, "encoding-type": {"url"}, "max-keys": {"1000"}, "prefix": {l.key}}
	if from != "" {
		query.Set("continuation-token", from)
	}
	x, err := l.ask(http.MethodGet, "", query.Encode())
	defer x.end()
	if err != nil {
		return nil, err
	}
	defer x.response.Body.Close()
	list := new(listing)
	if err := xml.NewDecoder(io.LimitReader(x.response.Body, 64<<20)).Decode(list); err != nil {
		return nil, err
	}
	for i := range list.CommonPrefixes {
		list.CommonPrefixes[i].Prefix = plain(list.CommonPrefixes[i].Prefix, list.EncodingType)
	}
	for i := range list.Contents {
		list.Contents[i].Key = plain(list.Contents[i].Key, list.EncodingType)
	}
	return list, nil
}

// plain returns a key of a list, which servers are asked to encode because XML has no way to write some characters.
func plain(key, encoding string) string {
	if text, err := url.QueryUnescape(key); err == nil && encoding == "url" {
		return text
	}
	return key
}
