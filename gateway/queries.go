package gateway

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/confine"
)

// backendQueries implements [confine.Server] with the gateway's own key, on behalf of the caller of an exchange.
type backendQueries struct{ x *exchange }

func (x *exchange) queries() confine.Server { return backendQueries{x} }

func (q backendQueries) Head(o confine.Object, header http.Header) (confine.Response, error) {
	query := ""
	if o.Version != "" {
		query = encodeQuery(url.Values{"versionId": {o.Version}})
	}
	out := q.newRequest(http.MethodHead, o.Bucket, o.Key, query)
	maps.Copy(out.Header, header)
	return q.send(out)
}

func (q backendQueries) List(bucket string, query url.Values) (confine.Response, error) {
	return q.send(q.newRequest(http.MethodGet, bucket, "", encodeQuery(query)))
}

func (q backendQueries) Abort(o confine.Object) (confine.Response, error) {
	return q.send(q.newRequest(http.MethodDelete, o.Bucket, o.Key, encodeQuery(url.Values{"uploadId": {o.Upload}})))
}

func (q backendQueries) newRequest(method, bucket, key, query string) *http.Request {
	return q.x.newBackendRequest(method, bucket, key, http.Header{contentSum: {sigv4.UnsignedPayload}}, query)
}

// send sends a query. It is not the client's request, so it leaves the response and the outcome of the exchange as they are.
func (q backendQueries) send(out *http.Request) (confine.Response, error) {
	x := q.x
	response, header, unknown := x.response, x.backendHeader, x.outcomeUnknown
	defer func() { x.response, x.backendHeader, x.outcomeUnknown = response, header, unknown }()
	if err := x.forward(out); err != nil {
		return confine.Response{}, err
	}
	result, err := readQueryResponse(x.response)
	if err != nil {
		return confine.Response{}, x.mapBackendError(err)
	}
	return result, nil
}

// probePath sends a GET for [confine.AdminAPIs].
func (s *backendServer) probePath(ctx context.Context, bucket, key string) (confine.Response, error) {
	response, err := s.signAndSend(s.newBackendRequest(ctx, http.MethodGet, bucket, key, http.Header{contentSum: {sigv4.UnsignedPayload}}, ""))
	if err != nil {
		return confine.Response{}, err
	}
	result, err := readQueryResponse(response)
	if code := result.Code(); signatureErrorHints[code] != "" {
		err = fmt.Errorf("the S3 server returned %d %s", result.Status, code)
	}
	return result, err
}

func readQueryResponse(response *http.Response) (confine.Response, error) {
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, maxDocument))
	return confine.Response{Status: response.StatusCode, Header: response.Header, Body: body}, err
}
