package gateway

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/confine"
	"github.com/doorward/doorward/gateway/move"
	"github.com/doorward/doorward/internal/fileprotocol"
)

// comparisonPageTime is the time after which a page of a comparison ends. It is well below the timeouts of clients and proxies.
const comparisonPageTime = 3 * time.Second

func (g *Gateway) compareBucket(ctx context.Context, page *v1.Comparison) error {
	source, target, err := g.openMove(ctx, &page.Move)
	if err != nil {
		return err
	}
	due := time.Now().Add(comparisonPageTime)
	return move.Compare(ctx, source, target, page, func() bool { return time.Now().After(due) })
}

func (g *Gateway) prepareBucket(ctx context.Context, result *v1.Preparation) error {
	source, target, err := g.openMove(ctx, &result.Move)
	if err != nil {
		return err
	}
	return move.Prepare(ctx, source, target, result)
}

func (g *Gateway) copyProtections(ctx context.Context, task *v1.ProtectionCopy) error {
	source, target, err := g.openMove(ctx, &task.Move)
	if err != nil {
		return err
	}
	return move.CopyProtections(ctx, source, target, task)
}

// openMove returns the bucket at both servers. It checks the store's response against the sidecar, because a node may lag.
func (g *Gateway) openMove(ctx context.Context, m *v1.Move) (source, target *move.Bucket, err error) {
	from, to := g.find(m.Source), g.find(m.Target)
	if from == nil || to == nil {
		return nil, nil, fmt.Errorf("this gateway does not have both S3 servers, %s and %s: add the missing one to its more_backends", m.Source, m.Target)
	}
	if from.isSameAs(to) {
		return nil, nil, fmt.Errorf("%s and %s have the same address and key, so they are one S3 server: correct the gateway's settings", m.Source, m.Target)
	}
	p, err := g.locate(ctx, m.Bucket)
	if err != nil {
		return nil, nil, err
	}
	if p.Backend != m.Source {
		return nil, nil, fmt.Errorf("the gateway does not serve the bucket from %s: it has just been switched, or the gateway lags; try again", m.Source)
	}
	if source, err = from.openBucket(ctx, m.Bucket); err != nil {
		return nil, nil, err
	}
	target, err = to.openBucket(ctx, m.Bucket)
	return source, target, err
}

func (s *backendServer) isSameAs(other *backendServer) bool {
	a, b := &s.config, &other.config
	return !a.sharedFiles && a.Backend.Host == b.Backend.Host && a.Key.AccessKeyID == b.Key.AccessKeyID
}

func (s *backendServer) openBucket(ctx context.Context, bucket string) (*move.Bucket, error) {
	d, err := s.backendDialect(ctx)
	if err != nil {
		return nil, fmt.Errorf("the S3 server %s is not responding: %w", s.config.Name, err)
	}
	send := func(ctx context.Context, r move.Request) (confine.Response, error) {
		return s.sendForMove(ctx, bucket, r)
	}
	return &move.Bucket{Server: s.config.Name, Region: s.config.Region, Dialect: &d.Dialect, Send: send}, nil
}

func (s *backendServer) sendForMove(ctx context.Context, bucket string, r move.Request) (confine.Response, error) {
	if err := s.adminAPIs.Check(ctx, bucket, r.Key); err != nil {
		return confine.Response{}, err
	}
	header := http.Header{contentSum: {sigv4.HexBody(r.Body)}}
	maps.Copy(header, r.Header)
	if s.config.sharedFiles && r.Query.Has("list-type") { // which then includes private folders, and the links that are objects
		header[fileprotocol.MeasureHeader] = []string{fileprotocol.Compare}
	}
	out := s.newBackendRequest(ctx, r.Method, bucket, r.Key, header, encodeQuery(r.Query))
	if len(r.Body) > 0 {
		sum := md5.Sum(r.Body)
		header.Set("Content-Md5", base64.StdEncoding.EncodeToString(sum[:]))
		out.Body, out.ContentLength = io.NopCloser(bytes.NewReader(r.Body)), int64(len(r.Body))
	}
	response, err := s.signAndSend(out)
	if err != nil {
		return confine.Response{}, err
	}
	defer response.Body.Close()
	if response.Header[fileprotocol.IncompleteHeader] != nil {
		return confine.Response{}, errors.New("the file server cannot list all files")
	}
	if r.Key != "" && s.fileSystemDenial(response.Header) != "" {
		return confine.Response{}, move.ErrPrivateFile
	}
	body, err := io.ReadAll(io.LimitReader(response.Body, maxListed))
	return confine.Response{Status: response.StatusCode, Header: response.Header, Body: body}, err
}
