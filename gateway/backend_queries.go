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
	out := q.x.newQuery(http.MethodHead, o.Bucket, o.Key, query)
	maps.Copy(out.Header, header)
	return q.x.query(out)
}

func (q backendQueries) List(bucket string, query url.Values) (confine.Response, error) {
	return q.x.query(q.x.newQuery(http.MethodGet, bucket, "", encodeQuery(query)))
}

func (q backendQueries) Abort(o confine.Object) (confine.Response, error) {
	return q.x.query(q.x.newQuery(http.MethodDelete, o.Bucket, o.Key, encodeQuery(url.Values{"uploadId": {o.Upload}})))
}

func (x *exchange) newQuery(method, bucket, key, query string) *http.Request {
	return x.newBackendRequest(method, bucket, key, http.Header{contentSum: {sigv4.UnsignedPayload}}, query)
}

// query sends a request of the gateway's own, which has no body. Its failure leaves the outcome of the client's request known.
func (x *exchange) query(out *http.Request) (confine.Response, error) {
	response, err := x.sendQuery(out)
	if err != nil {
		return confine.Response{}, err
	}
	if err := x.checkKeyAccepted(out, response); err != nil {
		return confine.Response{}, err
	}
	result, err := readQueryResponse(response)
	if err != nil {
		return confine.Response{}, x.mapQueryError(err)
	}
	return result, nil
}

// sendQuery returns the unread response to a request of the gateway's own.
func (x *exchange) sendQuery(out *http.Request) (*http.Response, error) {
	if err := x.sign(out); err != nil {
		return nil, err
	}
	response, err := x.backend.roundTrip(out)
	if err != nil {
		return nil, x.mapQueryError(err)
	}
	return response, nil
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
