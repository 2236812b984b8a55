package gateway

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"golang.org/x/time/rate"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/health"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/client"
	"github.com/doorward/doorward/sidecar/protocol"
)

// Socket is a [Sidecar] that is reached over its socket. [NewSocket] creates it.
type Socket struct {
	Client *client.Client

	logger  *slog.Logger
	warning *rate.Sometimes
}

// warningInterval limits a warning that every request would log during an outage.
const warningInterval = time.Minute

// NewSocket returns a Socket that logs a warning while the sidecar does not respond.
func NewSocket(c *client.Client, logger *slog.Logger) Socket {
	return Socket{c, logger, &rate.Sometimes{Interval: warningInterval}}
}

// AuthorizeObjects implements [Sidecar].
func (s Socket) AuthorizeObjects(ctx context.Context, q *sidecar.Request, d *sidecar.Decision, each func(*sidecar.Decision)) {
	check := checkOf(q)
	answers := make([]protocol.Answer, 1)
	var err error
	if q.HasBody {
		answers, err = s.Client.CheckEach(ctx, &check)
	} else {
		answers[0], err = s.Client.Check(ctx, &check)
	}
	if err != nil {
		*d = sidecar.Decision{Refusal: s.mapSidecarError(ctx, err)}
		each(d)
		return
	}
	for i := range answers {
		*d = decisionOf(&answers[i])
		each(d)
	}
}

func checkOf(q *sidecar.Request) protocol.Check {
	check := protocol.Check{
		Method: q.Method, Target: q.Target, Headers: q.Headers, Remote: q.Remote.String(), Facts: q.Facts,
		Body: string(q.Body), HasBody: q.HasBody, Forwards: true, QueryFiltered: q.QueryFiltered, Counts: q.Counts, TakesTurns: q.TakesTurns, MinIndex: uint64(q.MinIndex), TLS: tlsOf(q.Secure, q.TLSVersion),
		FiltersBuckets: q.FiltersBuckets, Routes: q.Routes, ScreensACLs: q.ScreensACLs, Running: q.Running, Folders: q.Folders,
	}
	if q.HasBody {
		check.BodySum, check.HasBodySum = sha256.Sum256(q.Body), true
	}
	return check
}

// Witness implements [Sidecar].
func (s Socket) Witness(ctx context.Context, q *sidecar.Request) (string, error) {
	check := checkOf(q)
	check.Witness = true
	answer, err := s.Client.Check(ctx, &check)
	if err != nil {
		return "", s.mapSidecarError(ctx, err)
	}
	if d := decisionOf(&answer); !d.Allowed() {
		return "", newDenialError(&d)
	}
	return answer.Object.Witness, nil
}

// StoreAPI implements [Sidecar]. A sidecar that is down reports no address.
func (s Socket) StoreAPI(ctx context.Context) string {
	address, _ := s.Client.StoreAPI(ctx)
	return address
}

// mapSidecarError returns the client's error for a failed call to the sidecar.
func (s Socket) mapSidecarError(ctx context.Context, err error) *sigv4.Error {
	if errors.Is(err, protocol.ErrTooLarge) { // not 503, which SDKs would retry in vain
		return newS3Error("MaxMessageLengthExceeded", http.StatusBadRequest, "Your request was too large for the sidecar. If it is older than the gateway, update it; otherwise specify fewer objects per request.")
	}
	if errors.Is(err, client.ErrUnsupported) {
		return errFoldersUnsupported
	}
	if errors.Is(err, client.ErrBusy) {
		return newS3Error(sigv4.SlowDown, http.StatusServiceUnavailable, "Please reduce your request rate: "+client.ErrBusy.Error()+".")
	}
	if ctx.Err() == nil { // otherwise the client has disconnected
		s.warn(err)
	}
	return newS3Error(iam.ServiceUnavailable, http.StatusServiceUnavailable, "The sidecar is not responding. Please try again.")
}

func (s Socket) warn(err error) {
	s.warning.Do(func() {
		s.logger.Warn("the sidecar is not responding: start it, or correct the setting sidecar_socket", "reason", err)
	})
}

func tlsOf(secure bool, version string) protocol.TLS {
	switch {
	case !secure:
		return protocol.Plain
	case version == "1.2":
		return protocol.TLS12
	case version == "1.3":
		return protocol.TLS13
	}
	return protocol.TLSUnknown
}

var errOldSidecar = newS3Error(iam.ServiceUnavailable, http.StatusServiceUnavailable, "The sidecar is older than the gateway: update it.")

// decisionOf converts a response of the sidecar. A response without an object is a denial.
func decisionOf(a *protocol.Answer) sidecar.Decision {
	d := sidecar.Decision{
		Principal: iam.ARN(a.Principal), Account: iam.AccountID(a.Account), Name: a.User, AccessKey: iam.AccessKeyID(a.AccessKey),
		Action: a.Action, Resource: a.Resource, Session: a.Session, Each: a.Each, Index: iam.Index(a.Index), Limited: a.Limited,
	}
	if a.HasPOSIX {
		d.POSIX, d.POSIXApproved = &iam.POSIX{UID: a.UID, GID: a.GID}, a.POSIXApproved
	}
	switch {
	case a.Object == nil:
		d.Refusal = errOldSidecar
		return d
	case a.Decision == protocol.Allow:
		d.Effect = authz.Allow
	case a.Decision == protocol.Need:
		d.Effect, d.Missing = authz.Need, strings.Split(a.Needs, ",")
	default:
		d.Refusal = newS3Error(iam.Code(a.Code), int(a.Status), a.Message)
		d.Refusal.Reason = reasonOf(a)
		if a.Region != "" {
			d.Refusal.Fields = []sigv4.Field{{Name: "Region", Value: a.Region}}
		}
	}
	d.Bucket, d.Key, d.CopySource = a.Object.Bucket, a.Object.Key, a.Object.CopySource
	d.BucketAccount, d.SourceAccount = iam.AccountID(a.Object.Account), iam.AccountID(a.Object.SourceAccount)
	d.BucketCutoff, d.SourceCutoff = iam.Time(a.Object.Cutoff), iam.Time(a.Object.SourceCutoff)
	d.Placement = sidecar.Placement{IsNamed: a.Object.HasBackends, Backend: a.Object.Backend, Frozen: a.Object.Frozen}
	d.IsPublic, d.IsReadable = a.Object.IsPublic, a.Object.IsReadable
	d.StorageQuota = a.Object.StorageQuota
	d.ReadLog, d.SourceReadLog, d.HasReadLogs = a.Object.ReadLog, a.Object.SourceReadLog, a.HasReadLogs
	d.KeyExpires, d.Parent, d.Provenance = iam.Time(a.Object.KeyExpires), iam.ARN(a.Object.Parent), a.Object.Provenance
	return d
}

// Links implements [Sidecar].
func (s Socket) Links(ctx context.Context, claim *sigv4.Credential) (sigv4.Links, error) {
	scope := claim.Scope()
	l := &links{ctx: ctx, socket: s, next: protocol.Chunk{
		AccessKey: string(claim.AccessKeyID()), Token: claim.Token(), Date: claim.SignedAt().Go().Format("20060102T150405Z"),
		Scope: protocol.Scope{Date: scope.Date, Region: scope.Region, Service: string(scope.Service)},
	}}
	_, err := hex.Decode(l.next.Signature[:], []byte(claim.Signature()))
	return l, err
}

// links has the sidecar verify each chunk, so that the signing key stays in the sidecar.
type links struct {
	ctx    context.Context
	socket Socket
	next   protocol.Chunk // holds the previous signature between calls
}

func (l *links) Chunk(sum [32]byte, signature string) error {
	return l.verifySignature(protocol.ChunkData, sum, signature)
}

func (l *links) Trailer(sum [32]byte, signature string) error {
	return l.verifySignature(protocol.ChunkTrailer, sum, signature)
}

func (l *links) verifySignature(kind protocol.ChunkKind, sum [32]byte, signature string) error {
	q := &l.next
	q.Kind, q.Sum, q.Previous = kind, sum, q.Signature
	if raw, err := hex.DecodeString(signature); err != nil || copy(q.Signature[:], raw) != len(q.Signature) || len(raw) != len(q.Signature) {
		return newS3Error(iam.SignatureDoesNotMatch, http.StatusForbidden, "The signature of a chunk or trailer is not 64 hexadecimal digits.")
	}
	answer, err := l.socket.Client.Chunk(l.ctx, q)
	if err != nil {
		return l.socket.mapSidecarError(l.ctx, err)
	}
	if answer.Status != http.StatusOK {
		return newS3Error(iam.Code(answer.Code), int(answer.Status), answer.Message)
	}
	return nil
}

func reasonOf(a *protocol.Answer) iam.Reason {
	switch {
	case a.IndexNotReached:
		return iam.ReasonIndexNotReached
	case a.RequestExpired:
		return iam.ReasonRequestExpired
	}
	return ""
}

// Diagnose reports a sidecar that does not respond, or is not ready.
func (s Socket) Diagnose() []health.Finding {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	err := s.Client.Ping(ctx) // its error names the socket
	if err == nil {
		err = checkReady(ctx, s, 0)
	}
	return health.FromError(err, health.SidecarUnavailable)
}
