package accesslog

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// searchTransport is a transport to the store's API that runs the searches which the store authorizes.
type searchTransport struct {
	store   http.RoundTripper
	log     *Log
	console []string
}

// Intercept returns a transport to the store that completes its responses to [v1.SearchAccessLog]. The query comes from the store's
// response, never from the client's request. Pages from the console's origins can read the result.
func (l *Log) Intercept(store http.RoundTripper, console []string) http.RoundTripper {
	return searchTransport{store, l, console}
}

// indexedPage has the index of the state that authorized the search, like every response of the API.
type indexedPage struct {
	*v1.AccessLogPage
	Index iam.Index `json:"index"`
}

// RoundTrip implements [http.RoundTripper].
func (t searchTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method+" "+r.URL.Opaque != v1.SearchAccessLog.Pattern {
		return t.store.RoundTrip(r)
	}
	if !strings.Contains(r.Header.Get("Authorization"), "accept-encoding") { // a signed header must stay
		r = r.Clone(r.Context())
		r.Header.Del("Accept-Encoding") // a proxy in front of the store could compress the response
	}
	response, err := t.store.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	if origin := r.Header.Get("Origin"); slices.Contains(t.console, origin) {
		response.Header.Set("Access-Control-Allow-Origin", origin)
		response.Header.Add("Vary", "Origin")
	}
	if response.StatusCode != http.StatusOK {
		return response, nil
	}
	authorized := indexedPage{AccessLogPage: new(v1.AccessLogPage)}
	err = json.NewDecoder(io.LimitReader(response.Body, maxResponse)).Decode(&authorized)
	response.Body.Close()
	if err != nil {
		return nil, err
	}
	var result any
	if page, err := t.log.Search(r.Context(), authorized.Query); err != nil {
		response.StatusCode, result = t.describeError(r.Context(), err)
	} else {
		if authorized.Query.Marker == "" {
			page.Notes = append(page.Notes, authorized.Notes...)
		}
		result = indexedPage{page, authorized.Index}
	}
	text, err := json.Marshal(result)
	if err != nil {
		return nil, err
	}
	response.Body, response.ContentLength = io.NopCloser(bytes.NewReader(text)), int64(len(text))
	response.Header.Set("Content-Length", strconv.Itoa(len(text)))
	return response, nil
}

var errorStatus = map[iam.Code]int{
	iam.ValidationError: http.StatusBadRequest, v1.AccessLogDisabled: http.StatusConflict, iam.Throttling: http.StatusTooManyRequests,
}

// describeError returns the status and body for a failed search. Details about the S3 server go only to the operator's log.
func (t searchTransport) describeError(ctx context.Context, err error) (status int, body any) {
	e, known := errors.AsType[*iam.Error](err)
	if known {
		status, known = errorStatus[e.Code]
	}
	if !known {
		if ctx.Err() == nil {
			t.log.logger.Warn("cannot search the access log", "bucket", t.log.config.Bucket, "reason", err)
		}
		status, e = http.StatusServiceUnavailable, &iam.Error{Code: iam.ServiceUnavailable, Message: "The access log cannot be read. The operator can find the reason in the gateway's log."}
	}
	return status, map[string]any{"error": map[string]any{"code": e.Code, "message": e.Message}}
}

const (
	maxSearches = 4
	// maxSearchWait is how long a search waits for its turn.
	maxSearchWait = 15 * time.Second
)

// searchSlots admits one search per account, and [maxSearches] in all.
type searchSlots struct {
	all      chan struct{}
	accounts sync.Map // iam.AccountID to chan struct{}
}

func (s *searchSlots) acquire(ctx context.Context, account iam.AccountID) (release func(), err error) {
	ctx, cancel := context.WithTimeout(ctx, maxSearchWait)
	defer cancel()
	slot, _ := s.accounts.LoadOrStore(account, make(chan struct{}, 1))
	own := slot.(chan struct{})
	select {
	case own <- struct{}{}:
		select {
		case s.all <- struct{}{}:
			return func() { <-s.all; <-own }, nil
		case <-ctx.Done():
			<-own
		}
	case <-ctx.Done():
	}
	return nil, iam.Errorf(iam.Throttling, "Too many searches of the access log are running. Try again.")
}
