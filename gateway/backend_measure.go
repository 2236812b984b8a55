package gateway

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/gateway/measure"
	"github.com/doorward/doorward/gateway/s3list"
	"github.com/doorward/doorward/internal/fileprotocol"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/protocol"
)

// maxListed is the maximum size in bytes of one page of a listing.
const maxListed = 64 << 20

// Measure measures the storage usage of buckets until ctx is done.
func (g *Gateway) Measure(ctx context.Context) {
	var measuring sync.WaitGroup
	for _, s := range g.all {
		measuring.Go(func() { g.newScheduler(s, time.Now).Run(ctx) })
	}
	measuring.Wait()
}

// newScheduler returns the scheduler that measures the buckets of one server.
func (g *Gateway) newScheduler(s *backendServer, now func() time.Time) *measure.Scheduler {
	return measure.New(measure.Config{
		Server: measuredServer{s}, Sidecar: measuringSidecar{g, s}, Idle: &s.idleBuckets, QuotasOnly: s.config.MeasureQuotasOnly,
		SkipsOperator: s.config.sharedFiles && !s.config.MeasureAllBuckets,
		Skip:          g.accessLog.IsOwnBucket, Backend: s.config.Backend.Host, Logger: g.config.Logger, Now: now,
		Report:       func(err error) { s.unmeasured.set(err) },
		ReportQuotas: func(percents map[string]uint16) { s.quotaPercents.Store(&percents) },
	})
}

// QuotaPercents returns, for each measured bucket that counts toward a quota, the highest utilization among its quotas and those of
// its account.
func (g *Gateway) QuotaPercents() map[string]uint16 {
	all := map[string]uint16{}
	for _, s := range g.all {
		if percents := s.quotaPercents.Load(); percents != nil {
			maps.Copy(all, *percents)
		}
	}
	return all
}

// noteWrite ends the long pause of an idle bucket. So does an upload that a quota rejects, because another gateway may have freed space.
func (x *exchange) noteWrite() {
	r := &x.record
	if x.operation.Has(s3.Stores|s3.Deletes|s3.AbortsUpload) && (!r.Refused || r.Code == sidecar.QuotaExceeded.Code) {
		x.backend.idleBuckets.Remove(r.Bucket)
	}
}

// measuredServer implements [measure.Server] with the gateway's own key.
type measuredServer struct{ *backendServer }

func (s measuredServer) Buckets(ctx context.Context) ([]string, error) {
	all, err := s.allBuckets(ctx)
	if err == errOutdatedList { // the buckets on other mounts can be measured
		err = nil
	}
	names := make([]string, len(all))
	for i, b := range all {
		names[i] = b.Name
	}
	if err == nil {
		s.undercounts.retain(names)
	}
	return names, err
}

func (s measuredServer) Size(ctx context.Context, bucket string) (*measure.Size, error) {
	server, err := s.backendDialect(ctx)
	if err != nil || server.Product != compat.Ceph {
		return nil, err
	}
	header, err := s.read(ctx, http.MethodHead, bucket, "", url.Values{"read-stats": {"true"}}, nil)
	if err != nil {
		return nil, err
	}
	bytes, noBytes := strconv.ParseUint(header.Get("X-Rgw-Bytes-Used"), 10, 64)
	objects, noObjects := strconv.ParseUint(header.Get("X-Rgw-Object-Count"), 10, 64)
	if noBytes != nil || noObjects != nil {
		return nil, nil
	}
	return &measure.Size{Bytes: bytes, Objects: objects}, nil
}

func (s measuredServer) HasVersions(ctx context.Context, bucket string) (bool, error) {
	server, err := s.backendDialect(ctx)
	if err != nil || s.config.sharedFiles || !server.Routes(s3.OpGetBucketVersioning) || !server.Routes(s3.OpListObjectVersions) {
		return false, err
	}
	header := http.Header{contentSum: {sigv4.UnsignedPayload}}
	response, err := s.signAndSend(s.newBackendRequest(ctx, http.MethodGet, bucket, "", header, "versioning="))
	if err != nil {
		return false, err
	}
	result, err := readQueryResponse(response)
	if err != nil {
		return false, err
	}
	return result.HasVersions()
}

func (s measuredServer) Get(ctx context.Context, bucket, key string, query url.Values, into any) error {
	header := http.Header{contentSum: {sigv4.UnsignedPayload}}
	if s.config.sharedFiles {
		header[fileprotocol.MeasureHeader] = []string{"true"}
	}
	response, err := s.readResponse(s.newBackendRequest(ctx, http.MethodGet, bucket, key, header, encodeQuery(query)), into)
	if err == nil && s.config.sharedFiles && s.undercounts.observe(bucket, query, response) {
		s.config.Logger.Warn("the storage usage of a bucket is incomplete", "bucket", bucket)
	}
	switch {
	case errors.Is(err, statusError(http.StatusNotFound)):
		return measure.ErrNotFound
	case errors.Is(err, statusError(http.StatusForbidden)) && s.config.sharedFiles && query.Has("list-type"):
		return measure.ErrUnreadable
	}
	return err
}

// errUncountable rejects a multipart upload that the server would list under a wrong key.
var errUncountable = newS3Error(sigv4.InvalidArgument, http.StatusBadRequest,
	"The key has a control character. The bucket has a quota, and the S3 server does not report the part sizes of such an object. Upload the object in a single request.")

// checkQuotaCountable rejects a multipart upload whose parts cannot be counted toward a quota, because XML cannot
// represent its key.
func (x *exchange) checkQuotaCountable() error {
	leavesParts := x.operation.Has(s3.Stores) && !x.operation.Has(s3.StoresObject)
	if !leavesParts || !x.server.Has(compat.CorruptsUploadKeys) || !strings.ContainsFunc(x.decision.Key, unicode.IsControl) {
		return nil
	}
	counts, err := x.updateQuota(protocol.Stored{Bucket: x.decision.Bucket, Added: true})
	if err == nil && counts.Measure {
		err = errUncountable
	}
	return err
}

// statusError is the status of a response other than 200.
type statusError int

func (status statusError) Error() string {
	return fmt.Sprintf("the S3 server returned %d %s", int(status), http.StatusText(int(status)))
}

// read sends a request signed with the gateway's own key, and decodes the listing in the response into into, unless that is nil.
func (s *backendServer) read(ctx context.Context, method, bucket, key string, query url.Values, into any) (http.Header, error) {
	return s.readResponse(s.newBackendRequest(ctx, method, bucket, key, http.Header{contentSum: {sigv4.UnsignedPayload}}, encodeQuery(query)), into)
}

func (s *backendServer) readResponse(r *http.Request, into any) (http.Header, error) {
	response, err := s.signAndSend(r)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, statusError(response.StatusCode)
	}
	if into != nil {
		err = s3list.Decode(io.LimitReader(response.Body, maxListed), into)
	}
	return response.Header, err
}

// Stored implements [Sidecar].
func (s Inside) Stored(_ context.Context, all []protocol.Stored) ([]protocol.StoredAnswer, error) {
	answers := make([]protocol.StoredAnswer, len(all))
	for n := range all {
		answers[n] = s.Authorizer.Stored(&all[n])
	}
	return answers, nil
}

// Stored implements [Sidecar].
func (s Socket) Stored(ctx context.Context, all []protocol.Stored) ([]protocol.StoredAnswer, error) {
	return s.Client.Stored(ctx, all)
}
