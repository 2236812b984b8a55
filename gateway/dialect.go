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

// dialect describes how an S3 server handles forwarded requests. With the name [compat.Unknown], the zero values of the other fields are safe for every server.
type dialect struct {
	name compat.Product
	// exact: the server treats a//b and x/../b as different keys from a/b and b.
	exact bool
	// checksums: the server accepts S3 checksums in headers and trailers. Otherwise the gateway verifies them and does not
	// forward them.
	checksums bool
	// verifiesPayload: the server compares a body with its signed hash. Otherwise the gateway does.
	verifiesPayload bool
	// release is the version of a server that reports it: 19 for Ceph squid, 397 for SeaweedFS 3.97. Zero is the oldest.
	release int
	// capabilities are what the server supports beyond the core operations.
	capabilities compat.Set
}

var versitygwDialect = dialect{name: compat.Versitygw, exact: false, checksums: true, verifiesPayload: true}

// dialects lists the servers that can be identified by a host name suffix or by the prefix of a response header.
var dialects = []struct {
	host, field, begins string
	dialect
}{
	{".amazonaws.com", "Server", "AmazonS3", dialect{name: compat.AmazonS3, exact: true, checksums: true, verifiesPayload: true}},
	{".amazonaws.com.cn", "", "", dialect{name: compat.AmazonS3, exact: true, checksums: true, verifiesPayload: true}},
	{".googleapis.com", "X-Guploader-Uploadid", "", dialect{name: compat.GoogleCloud, exact: true, checksums: false, verifiesPayload: false}},
	{".backblazeb2.com", "", "", dialect{name: compat.BackblazeB2, exact: true, checksums: false, verifiesPayload: false}},
	{".r2.cloudflarestorage.com", "", "", dialect{name: compat.CloudflareR2, exact: true, checksums: false, verifiesPayload: false}},
	{".wasabisys.com", "Server", "WasabiS3", dialect{name: compat.Wasabi, exact: true, checksums: false, verifiesPayload: false}},
	{"", "Server", "MinIO", dialect{name: compat.MinIO, exact: false, checksums: true, verifiesPayload: true}},
	{"", "Server", "VERSITYGW", versitygwDialect},
	{"", "Server", "SeaweedFS", dialect{name: compat.SeaweedFS, exact: false, checksums: false, verifiesPayload: false}},
}

// cephRequest matches radosgw's request IDs, which identify it even if the Server header is customized. A server that
// does not report its release may be an old one, which rejects checksums.
var cephRequest = regexp.MustCompile(`^tx[0-9a-f]{21}-[0-9a-f]{10}-[0-9a-f]+-`)

// cephServer precedes the release name, whose first letter advances through the alphabet with each release.
const cephServer = "Ceph Object Gateway ("

// detectDialect returns the dialect of a server from its host name and the headers of a response.
func detectDialect(host string, answer http.Header) (dialect, bool) {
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
		d := dialect{name: compat.Ceph, exact: true, verifiesPayload: true}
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

// garageDenial is Garage's error for an unsigned request. Garage does not identify itself in a header.
const garageDenial = "Garage does not support anonymous access"

// The formats of the IDs that servers put into each response. A proxy that replaces the Server header keeps them.
var (
	versitygwIDs = regexp.MustCompile(`^[0-9A-Z]{16} [0-9A-Za-z+/]{87}=$`)
	seaweedIDs   = regexp.MustCompile(`^[12][0-9A-F]{23} $`) // a time in nanoseconds, four random bytes, and no host ID
)

// detectByDenial returns the dialect of a server from its response to an unsigned ListBuckets request. The IDs of Amazon S3
// resemble those of versitygw, but Amazon S3 redirects that request.
func detectByDenial(header http.Header, document string) dialect {
	ids := header.Get("X-Amz-Request-Id") + " " + header.Get("X-Amz-Id-2")
	switch {
	case strings.Contains(document, garageDenial):
		return dialect{name: compat.Garage, exact: true, verifiesPayload: true}
	case versitygwIDs.MatchString(ids) && strings.Contains(document, "<Code>AccessDenied</Code>"):
		return versitygwDialect
	case seaweedIDs.MatchString(ids):
		return dialect{name: compat.SeaweedFS}
	}
	return dialect{name: compat.Unknown}
}

// detectionTimeout is the maximum time that a request waits for server detection.
const detectionTimeout = 20 * time.Second

// backendDialect returns the cached dialect of the S3 server. To detect it, the gateway sends a signed ListBuckets
// request, which also tests its key, and then an unsigned one if the response does not identify the server.
func (g *Gateway) backendDialect(ctx context.Context) (*dialect, error) {
	if known := g.detected.Load(); known != nil {
		return known, nil
	}
	ctx, cancel := context.WithTimeout(ctx, detectionTimeout)
	defer cancel()
	select {
	case g.detecting <- struct{}{}:
		defer func() { <-g.detecting }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if known := g.detected.Load(); known != nil {
		return known, nil
	}
	header, _, err := g.requestRoot(ctx, true)
	if err != nil {
		return nil, err
	}
	found, named := detectDialect(g.config.Backend.Hostname(), header)
	if !named {
		header, document, err := g.requestRoot(ctx, false)
		if err != nil {
			return nil, err
		}
		found = detectByDenial(header, document)
	}
	if g.config.ExactKeys != nil {
		found.exact = *g.config.ExactKeys
	}
	if g.config.Trailers != nil {
		found.checksums = *g.config.Trailers
	}
	if g.config.Hashes != nil {
		found.verifiesPayload = *g.config.Hashes
	}
	found.capabilities = g.declared.With(found.name, found.release)
	g.config.Logger.Info("detected the S3 server", "backend", g.config.Backend.Host, "server", string(found.name),
		"exact_keys", found.exact, "trailing_checksums", found.checksums, "payload_verification", found.verifiesPayload)
	g.detected.Store(&found)
	return &found, nil
}

// requestRoot sends a ListBuckets request, and returns the response headers and the start of the body.
func (g *Gateway) requestRoot(ctx context.Context, signed bool) (http.Header, string, error) {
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
		g.recordKeyRejection(text)
	}
	return response.Header, string(text), err
}
