package gateway

import (
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/protocol"
)

// Scans take at most 5% of the time for buckets with quotas, and 1% for other buckets, whose size is only displayed.
// The pause between scans is at least ten seconds and at most a day. A new bucket, or a bucket with a new quota, is
// measured within ten seconds.
const (
	quotaPauseFactor   = 19
	displayPauseFactor = 99
	minMeasurePause    = 10 * time.Second
	maxMeasurePause    = 24 * time.Hour
	// nearlyFull is the percentage of a quota at which operators are warned.
	nearlyFull = 80
	// maxListed is the maximum size in bytes of one page of a listing.
	maxListed = 64 << 20
)

// scanState is the state of one scan loop: for buckets with quotas, or for buckets without.
type scanState struct {
	displayOnly bool                 // the loop scans buckets without quotas
	buckets     map[string]bool      // the buckets of the last scan; true if measured
	full        map[string]bool      // a quota warning was logged
	failed      map[string]time.Time // when to retry a failed measurement
	newOnly     bool                 // skip buckets that were already measured
	failing     bool                 // the current failure was logged
}

func newScanState(shown bool) *scanState {
	return &scanState{displayOnly: shown, buckets: map[string]bool{}, full: map[string]bool{}, failed: map[string]time.Time{}}
}

// pauseAfter returns the pause after a scan of the given duration.
func (m *scanState) pauseAfter(took time.Duration) time.Duration {
	share := time.Duration(quotaPauseFactor)
	if m.displayOnly {
		share = displayPauseFactor
	}
	return min(max(share*took, minMeasurePause), maxMeasurePause)
}

// isDue reports whether a bucket needs to be measured now.
func (m *scanState) isDue(name string, a protocol.StoredAnswer) bool {
	wanted, isNew := a.Measure, a.New
	if m.displayOnly {
		wanted, isNew = a.Shown, !m.buckets[name]
	}
	return wanted && (!m.newOnly || isNew && time.Now().After(m.failed[name]))
}

// Measure scans the storage usage of buckets until ctx is done. Buckets with quotas have their own loop, so other
// buckets do not delay them.
func (g *Gateway) Measure(ctx context.Context) {
	var both sync.WaitGroup
	for _, shown := range []bool{false, true} {
		both.Go(func() { g.runScanLoop(ctx, newScanState(shown)) })
	}
	both.Wait()
}

func (g *Gateway) runScanLoop(ctx context.Context, known *scanState) {
	var again time.Time // the time of the next full scan
	for ctx.Err() == nil {
		began := time.Now()
		known.newOnly = began.Before(again)
		err := g.measureAll(ctx, known)
		if err != nil && ctx.Err() == nil && !known.failing {
			g.config.Logger.Warn("cannot measure storage usage", "backend", g.config.Backend.Host, "reason", err)
		}
		known.failing = err != nil
		if !known.newOnly {
			again = time.Now().Add(known.pauseAfter(time.Since(began)))
		}
		select {
		case <-time.After(minMeasurePause):
		case <-ctx.Done():
		}
	}
}

// measureAll measures the due buckets of one scan loop. If the sidecar needs no such measurements, the S3 server gets
// no request.
func (g *Gateway) measureAll(ctx context.Context, known *scanState) error {
	if wanted, err := g.config.Sidecar.Stored(ctx, []protocol.Stored{{}}); err != nil || !wanted[0].Measure && !known.displayOnly || !wanted[0].Shown && known.displayOnly {
		return err
	}
	all, err := g.allBuckets(ctx)
	if err != nil {
		return err
	}
	there, list := map[string]bool{}, make([]protocol.Stored, 0, len(all))
	for _, b := range all {
		there[b.Name] = known.buckets[b.Name]
		list = append(list, protocol.Stored{Bucket: b.Name})
	}
	for name := range known.buckets {
		if _, is := there[name]; !is {
			delete(known.full, name)
			delete(known.failed, name)
			list = append(list, protocol.Stored{Bucket: name, Gone: true})
		}
	}
	known.buckets = there
	if !known.displayOnly {
		if _, err := g.config.Sidecar.Stored(ctx, []protocol.Stored{{Measured: true}}); err != nil {
			return err
		}
	}
	var due []string
	for part := range slices.Chunk(list, protocol.MaxItems) { // report all buckets first, because measuring can take hours
		wanted, err := g.config.Sidecar.Stored(ctx, part)
		if err != nil {
			return err
		}
		for n := range part {
			if known.isDue(part[n].Bucket, wanted[n]) {
				due = append(due, part[n].Bucket)
			}
		}
	}
	var failed error
	for _, name := range due {
		began := time.Now()
		delete(known.failed, name)
		if err := g.measure(ctx, name, known); err != nil {
			known.failed[name] = time.Now().Add(known.pauseAfter(time.Since(began)))
			failed = errors.Join(failed, err)
			continue
		}
		known.buckets[name] = true
	}
	return failed
}

func (g *Gateway) measure(ctx context.Context, bucket string, known *scanState) error {
	size, err := g.readBucketSize(ctx, bucket)
	if err != nil {
		return fmt.Errorf("bucket %s: %w", bucket, err)
	}
	answer, err := g.config.Sidecar.Stored(ctx, []protocol.Stored{size})
	if err != nil {
		return err
	}
	full := answer[0].Percent >= nearlyFull
	if full && !known.full[bucket] {
		g.config.Logger.Warn("a quota is nearly used up", "bucket", bucket, "percent", answer[0].Percent)
	}
	known.full[bucket] = full
	return nil
}

// readBucketSize returns the usage that the S3 server reports for a bucket, or else sums its listing.
func (g *Gateway) readBucketSize(ctx context.Context, bucket string) (protocol.Stored, error) {
	size := protocol.Stored{Bucket: bucket, Measured: true}
	server, err := g.backendDialect(ctx)
	if err != nil {
		return size, err
	}
	if server.name == compat.Ceph {
		header, err := g.read(ctx, http.MethodHead, bucket, "", url.Values{"read-stats": {"true"}}, nil)
		if err != nil {
			return size, err
		}
		bytes, known := strconv.ParseUint(header.Get("X-Rgw-Bytes-Used"), 10, 64)
		objects, also := strconv.ParseUint(header.Get("X-Rgw-Object-Count"), 10, 64)
		if known == nil && also == nil {
			size.Bytes, size.Objects = bytes, objects // includes the parts of multipart uploads
			return size, nil
		}
	}
	query := url.Values{"list-type": {"2"}, "max-keys": {"1000"}, "encoding-type": {"url"}}
	for {
		var page struct {
			Contents []struct{ Size uint64 }
			More     bool   `xml:"IsTruncated"`
			Next     string `xml:"NextContinuationToken"`
		}
		if _, err := g.read(ctx, http.MethodGet, bucket, "", query, &page); err != nil {
			return size, err
		}
		for _, o := range page.Contents {
			size.Bytes += o.Size
			size.Objects++
		}
		if !page.More || page.Next == "" || page.Next == query.Get("continuation-token") {
			break
		}
		query.Set("continuation-token", page.Next)
	}
	parts, err := g.sumUploadParts(ctx, bucket)
	size.Bytes += parts
	return size, err
}

// sumUploadParts returns the size in bytes of incomplete multipart uploads.
func (g *Gateway) sumUploadParts(ctx context.Context, bucket string) (bytes uint64, err error) {
	query := url.Values{"uploads": {""}, "max-uploads": {"1000"}, "encoding-type": {"url"}}
	for {
		var page struct {
			Uploads []struct {
				Key string
				ID  string `xml:"UploadId"`
			} `xml:"Upload"`
			Encoding   string `xml:"EncodingType"`
			More       bool   `xml:"IsTruncated"`
			NextKey    string `xml:"NextKeyMarker"`
			NextUpload string `xml:"NextUploadIdMarker"`
		}
		if _, err := g.read(ctx, http.MethodGet, bucket, "", query, &page); err != nil {
			return bytes, err
		}
		page.NextKey = decodeKey(page.NextKey, page.Encoding)
		for _, u := range page.Uploads {
			var parts struct {
				Parts []struct{ Size uint64 } `xml:"Part"`
			}
			_, err := g.read(ctx, http.MethodGet, bucket, decodeKey(u.Key, page.Encoding), url.Values{"uploadId": {u.ID}, "max-parts": {"10000"}}, &parts)
			if err != nil && ctx.Err() != nil {
				return bytes, err // other errors are ignored: the upload may have been completed or aborted
			}
			for _, p := range parts.Parts {
				bytes += p.Size
			}
		}
		if !page.More || page.NextKey == "" || page.NextKey == query.Get("key-marker") && page.NextUpload == query.Get("upload-id-marker") {
			return bytes, nil
		}
		query.Set("key-marker", page.NextKey)
		query.Set("upload-id-marker", page.NextUpload)
	}
}

// errUncountable rejects a multipart upload that the server would list under a wrong key.
var errUncountable = newS3Error(sigv4.InvalidArgument, http.StatusBadRequest,
	"The key has a control character. The bucket has a quota, and the S3 server does not report the part sizes of such an object. Upload the object in a single request.")

// checkQuotaCountable rejects a multipart upload whose parts cannot be counted toward a quota, because XML cannot
// represent its key.
func (x *exchange) checkQuotaCountable() error {
	if !x.server.mayCorruptUploadKeys() || !strings.ContainsFunc(x.decision.Key, unicode.IsControl) {
		return nil
	}
	switch x.operation() {
	case s3.OpCreateMultipartUpload, s3.OpUploadPart, s3.OpUploadPartCopy:
		counts, err := x.updateQuota(protocol.Stored{Bucket: x.decision.Bucket, Added: true})
		if err == nil && counts.Measure {
			err = errUncountable
		}
		return err
	}
	return nil
}

// statusError is the status of a response other than 200.
type statusError int

func (status statusError) Error() string {
	return fmt.Sprintf("the S3 server returned %d %s", int(status), http.StatusText(int(status)))
}

// read sends a request signed with the gateway's own key, and decodes the XML response into into, unless that is nil.
func (g *Gateway) read(ctx context.Context, method, bucket, key string, query url.Values, into any) (http.Header, error) {
	r := g.newBackendRequest(ctx, method, bucket, key, http.Header{contentSum: {sigv4.UnsignedPayload}}, encodeQuery(query))
	if err := g.signer.Sign(r, sigv4.UnsignedPayload, iam.At(time.Now())); err != nil {
		return nil, err
	}
	response, err := g.config.Transport.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, statusError(response.StatusCode)
	}
	if into != nil {
		err = xml.NewDecoder(io.LimitReader(response.Body, maxListed)).Decode(into)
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
	answers, err := s.Client.Stored(ctx, all)
	if refused, ok := errors.AsType[*protocol.Refusal](err); ok && refused.Reason == protocol.ReasonUnknownType {
		return make([]protocol.StoredAnswer, len(all)), nil // an older sidecar has no quotas
	}
	return answers, err
}
