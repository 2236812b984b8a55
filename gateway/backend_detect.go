package gateway

import (
	"cmp"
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
	"github.com/doorward/doorward/internal/fileprotocol"
)

// marks lists the servers that can be identified by a host name suffix or by the prefix of a response header.
var marks = []struct {
	host, field, begins string
	product             compat.Product
}{
	{".googleapis.com", "X-Guploader-Uploadid", "", compat.GoogleCloud},
	{".backblazeb2.com", "", "", compat.BackblazeB2},
	{".r2.cloudflarestorage.com", "", "", compat.CloudflareR2},
	{".wasabisys.com", "Server", "WasabiS3", compat.Wasabi},
	{"", "Server", "AmazonS3", compat.AmazonLike},
	{"", "Server", "MinIO", compat.MinIO},
	{"", "Server", "VERSITYGW", compat.Versitygw},
	{"", "Server", "SeaweedFS", compat.SeaweedFS},
}

// cephRequest matches radosgw's request IDs, which identify it even if the Server header is customized. A server that
// does not report its release may be an old one, which rejects checksums.
var cephRequest = regexp.MustCompile(`^tx[0-9a-f]{21}-[0-9a-f]{10}-[0-9a-f]+-`)

// cephServer precedes the release name, whose first letter advances through the alphabet with each release.
const cephServer = "Ceph Object Gateway ("

// detectByHeader identifies a server from its host name and the headers of a response.
func detectByHeader(host string, answer http.Header) compat.Product {
	if compat.AmazonDomain(host) != "" {
		return compat.AmazonS3
	}
	for _, m := range marks {
		values := answer[m.field]
		if m.host != "" && strings.HasSuffix("."+strings.ToLower(host), m.host) || len(values) > 0 && strings.HasPrefix(values[0], m.begins) {
			return m.product
		}
	}
	if strings.HasPrefix(answer.Get("Server"), cephServer) || cephRequest.MatchString(answer.Get("X-Amz-Request-Id")) {
		return compat.Ceph
	}
	return compat.Unknown
}

// releaseOf returns the release that a product reports in its Server header, or zero.
func releaseOf(product compat.Product, server string) int {
	switch name, isCeph := strings.CutPrefix(server, cephServer); {
	case product == compat.Ceph && isCeph && name != "":
		return int(name[0]-'a') + 1
	case product == compat.SeaweedFS && strings.HasPrefix(server, "SeaweedFS"):
		return seaweedRelease(server)
	}
	return 0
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

// detectByDenial identifies a server from its response to an unsigned ListBuckets request. The IDs of Amazon S3
// resemble those of versitygw, but Amazon S3 redirects that request.
func detectByDenial(header http.Header, document string) compat.Product {
	ids := header.Get("X-Amz-Request-Id") + " " + header.Get("X-Amz-Id-2")
	switch {
	case strings.Contains(document, garageDenial):
		return compat.Garage
	case versitygwIDs.MatchString(ids) && strings.Contains(document, "<Code>AccessDenied</Code>"):
		return compat.Versitygw
	case seaweedIDs.MatchString(ids):
		return compat.SeaweedFS
	}
	return compat.Unknown
}

// detectionTimeout is the maximum time that a request waits for server detection.
const detectionTimeout = 20 * time.Second

// backendDialect returns the cached dialect of the S3 server, which it detects if necessary.
func (s *backendServer) backendDialect(ctx context.Context) (*dialect, error) {
	if known := s.detected.Load(); known != nil {
		return known, nil
	}
	ctx, cancel := context.WithTimeout(ctx, detectionTimeout)
	defer cancel()
	select {
	case s.detecting <- struct{}{}:
		defer func() { <-s.detecting }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if known := s.detected.Load(); known != nil {
		return known, nil
	}
	found, err := s.detect(ctx)
	if err != nil {
		return nil, err
	}
	s.config.Logger.Info("detected the S3 server", "backend", s.config.Backend.Host, "server", string(found.Product),
		"exact_keys", found.ExactKeys, "trailing_checksums", found.checksums, "payload_verification", found.verifiesPayload)
	if found.warning != "" {
		s.config.Logger.Warn("some features of the S3 server are unavailable", "reason", found.warning)
	}
	s.detected.Store(found)
	return found, nil
}

// detect sends a signed ListBuckets request, which also tests the key, and then an unsigned one if the response does not
// identify the server. An error page of a load balancer identifies no server, so it is an error.
func (s *backendServer) detect(ctx context.Context) (*dialect, error) {
	signed, _, err := s.requestRoot(ctx, true)
	if err != nil {
		return nil, err
	}
	named := detectByHeader(s.config.Backend.Hostname(), signed.Header)
	if named == compat.Unknown && isUnavailable(signed) && s.config.Type == "" {
		return nil, statusError(signed.StatusCode)
	}
	product := cmp.Or(s.config.Type, named)
	if signed.Header.Get(fileprotocol.LengthHeader) == "true" && product != compat.SharedFiles {
		product = compat.BuiltIn
	}
	if product == compat.Unknown && s.config.Type == "" {
		unsigned, document, err := s.requestRoot(ctx, false)
		if err != nil {
			return nil, err
		}
		if isUnavailable(unsigned) {
			return nil, statusError(unsigned.StatusCode)
		}
		product = detectByDenial(unsigned.Header, document)
	}
	d := s.newDialect(product, releaseOf(product, signed.Header.Get("Server")))
	d.isProvisional = s.signer.rejection.get() != nil
	return d, nil
}

func isUnavailable(r *http.Response) bool {
	return r.StatusCode >= http.StatusInternalServerError && r.StatusCode != http.StatusNotImplemented
}

// requestRoot sends a ListBuckets request, and returns the response and the start of its body.
func (s *backendServer) requestRoot(ctx context.Context, signed bool) (*http.Response, string, error) {
	out, err := http.NewRequestWithContext(ctx, http.MethodGet, s.config.Backend.Scheme+"://"+s.config.Backend.Host+"/", nil)
	if err == nil && signed {
		err = s.signer.Sign(out, sigv4.HexBody(nil), iam.At(time.Now()))
	}
	if err != nil {
		return nil, "", err
	}
	response, err := s.roundTrip(out)
	if err != nil {
		return nil, "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, 64<<10))
	if signed && response.StatusCode >= 400 {
		s.recordKeyRejection(text)
	}
	return response, string(text), err
}

// inspect detects the type of the S3 server and the location of its admin API, and logs a warning if the gateway's key
// has access to that API. It retries with exponential backoff until the server accepts the key or ctx is done. Requests do not
// wait for inspect: they run the probes that they need.
func (s *backendServer) inspect(ctx context.Context) {
	for wait := 100 * time.Millisecond; ; wait = min(2*wait, 5*time.Second) {
		if _, err := s.backendDialect(ctx); err == nil && s.signer.rejection.get() == nil {
			break
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(wait):
		}
	}
	s.adminAPIs.Inspect(ctx)
}
