package gateway

import (
	"context"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/iam"
)

// dialect is how an S3 server takes what the gateway sends on. The zero value suits every server.
type dialect struct {
	name compat.Product
	// exact: the server keeps a//b and x/../b apart from a/b and b.
	exact bool
	// checksums: it takes the checksums of S3, before and behind a body. Otherwise they are proven
	// here and not passed on.
	checksums bool
	// proves: it compares a body with the hash that is signed. Otherwise that is done here.
	proves bool
	// release is the version of a server that reports it: 19 for Ceph squid, 397 for SeaweedFS 3.97. Zero is the oldest.
	release int
	// capabilities are what the server supports beyond the core operations.
	capabilities compat.Set
}

// unescapesTwice reports whether the server may do that with the source of a part that is copied. Ceph 16 then reads
// another object than the one that was authorised, or ends if what is left is no escape.
func (d *dialect) unescapesTwice() bool { return d.name == compat.Ceph || d.name == compat.Unknown }

// turnsBackslashes reports whether the server may take a\b for a/b, as SeaweedFS does.
func (d *dialect) turnsBackslashes() bool {
	return d.name == compat.SeaweedFS || d.name == compat.Unknown
}

// takesParts reports whether the server takes what came of an upload before the connection broke for all of it, unless
// framing or a sum tells it more. It also keeps aws-chunked, which only says that there is framing, as a coding of the object.
func (d *dialect) takesParts() bool { return d.name == compat.Versitygw }

// garbles reports whether the server may list uploads in parts under another key than theirs, although it is asked for
// encoding-type=url.
func (d *dialect) garbles() bool {
	return d.name != compat.Ceph && d.name != compat.AmazonS3 && d.name != compat.MinIO
}

// dialects are those of servers that say who they are: by the end of their host's name, or by
// the beginning of a field of their answers.
var dialects = []struct {
	host, field, begins string
	dialect
}{
	{".amazonaws.com", "Server", "AmazonS3", dialect{name: compat.AmazonS3, exact: true, checksums: true, proves: true}},
	{".amazonaws.com.cn", "", "", dialect{name: compat.AmazonS3, exact: true, checksums: true, proves: true}},
	{".googleapis.com", "X-Guploader-Uploadid", "", dialect{name: compat.GoogleCloud, exact: true, checksums: false, proves: false}},
	{".backblazeb2.com", "", "", dialect{name: compat.BackblazeB2, exact: true, checksums: false, proves: false}},
	{".r2.cloudflarestorage.com", "", "", dialect{name: compat.CloudflareR2, exact: true, checksums: false, proves: false}},
	{".wasabisys.com", "Server", "WasabiS3", dialect{name: compat.Wasabi, exact: true, checksums: false, proves: false}},
	{"", "Server", "MinIO", dialect{name: compat.MinIO, exact: false, checksums: true, proves: true}},
	{"", "Server", "VERSITYGW", dialect{name: compat.Versitygw, exact: false, checksums: true, proves: true}},
	{"", "Server", "SeaweedFS", dialect{name: compat.SeaweedFS, exact: false, checksums: false, proves: false}},
}

// cephRequest is the form of radosgw's request ids, which it sends under whatever name its operator gives it. One that
// does not name its release may be an old one, which refuses checksums.
var cephRequest = regexp.MustCompile(`^tx[0-9a-f]{21}-[0-9a-f]{10}-[0-9a-f]+-`)

// cephServer is followed by the name of the release, the first letter of which is the next of
// the alphabet each time.
const cephServer = "Ceph Object Gateway ("

// recognise returns the dialect of a server by its host's name and the header of an answer.
func recognise(host string, answer http.Header) (dialect, bool) {
	for _, d := range dialects {
		values := answer[d.field]
		if d.host != "" && strings.HasSuffix("."+strings.ToLower(host), d.host) || len(values) > 0 && strings.HasPrefix(values[0], d.begins) {
			if d.name == compat.SeaweedFS {
				d.release = seaweedRelease(values[0])
			}
			return d.dialect, true
		}
	}
	name, named := strings.CutPrefix(answer.Get("Server"), cephServer)
	if named || cephRequest.MatchString(answer.Get("X-Amz-Request-Id")) {
		d := dialect{name: compat.Ceph, exact: true, proves: true}
		if named && name != "" {
			d.release = int(name[0]-'a') + 1
		}
		d.checksums = d.release >= 19
		return d, true
	}
	return dialect{name: compat.Unknown}, false
}

// seaweedVersion is in the Server header of SeaweedFS, such as "SeaweedFS 30GB 3.97".
var seaweedVersion = regexp.MustCompile(` (\d{1,3})\.(\d\d)\b`)

func seaweedRelease(server string) (release int) {
	if found := seaweedVersion.FindStringSubmatch(server); found != nil {
		release, _ = strconv.Atoi(found[1] + found[2]) // they are digits
	}
	return release
}

// garageDenial is how Garage refuses to answer without a signature. It has no name in its header.
const garageDenial = "Garage does not support anonymous access"

// recogniseTime bounds how long a request waits for the server to be recognised.
const recogniseTime = 20 * time.Second

// server returns the dialect of the server behind. Until the server has answered once, it is
// asked: for its buckets with the gateway's own key, which is tried thereby, and if that does not
// tell, without a key.
func (g *Gateway) server(ctx context.Context) (*dialect, error) {
	if known := g.known.Load(); known != nil {
		return known, nil
	}
	ctx, cancel := context.WithTimeout(ctx, recogniseTime)
	defer cancel()
	select {
	case g.asking <- struct{}{}:
		defer func() { <-g.asking }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if known := g.known.Load(); known != nil {
		return known, nil
	}
	header, _, err := g.root(ctx, true)
	if err != nil {
		return nil, err
	}
	found, named := recognise(g.config.Backend.Hostname(), header)
	if !named {
		_, document, err := g.root(ctx, false)
		if err != nil {
			return nil, err
		}
		if strings.Contains(document, garageDenial) {
			found = dialect{name: compat.Garage, exact: true, proves: true}
		}
	}
	if g.config.ExactKeys != nil {
		found.exact = *g.config.ExactKeys
	}
	if g.config.Trailers != nil {
		found.checksums = *g.config.Trailers
	}
	if g.config.Hashes != nil {
		found.proves = *g.config.Hashes
	}
	found.capabilities = g.declared.With(found.name, found.release)
	g.config.Logger.Info("detected the S3 server", "backend", g.config.Backend.Host, "server", string(found.name),
		"exact_keys", found.exact, "trailing_checksums", found.checksums, "payload_verification", found.proves)
	g.known.Store(&found)
	return &found, nil
}

// root asks for the list of buckets, and returns the header and the beginning of the answer.
func (g *Gateway) root(ctx context.Context, signed bool) (http.Header, string, error) {
	out, err := http.NewRequestWithContext(ctx, http.MethodGet, g.config.Backend.Scheme+"://"+g.config.Backend.Host+"/", nil)
	if err == nil && signed {
		err = g.signer.Sign(out, sigv4.HexBody(nil), iam.At(time.Now()))
	}
	if err != nil {
		return nil, "", err
	}
	response, err := g.config.Transport.RoundTrip(out)
	if err != nil {
		return nil, "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, 64<<10))
	if signed && response.StatusCode >= 400 {
		g.blame(text)
	}
	return response.Header, string(text), err
}
