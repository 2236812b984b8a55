package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/doorward/doorward/bench/peers/files"
)

// stackRequest is one kind of request.
type stackRequest struct {
	name string
	files.Request
	size        int  // of the body
	count       int  // of all clients in a round; each sends at least one
	hasOwnKey   bool // the path ends with the number of the client
	isNumbered  bool // the path ends with the number of the request, and each round has a new folder
	isVersioned bool // each key has one version before the round
	isLarge     bool // measured only with one client, because it would take minutes
	isPaged     bool // the requests are the pages of one listing

	measure func(context.Context, *files.Server) (sample, error) // if set, it replaces the round of Request
}

// hugePages is the size of the large folder, in pages of 1,000 objects.
const hugePages = 100

// A table needs the upload of an object before other requests for it.
var (
	newKeyPut       = stackRequest{name: "PUT of 4 KiB to a new key", Request: files.Request{Method: http.MethodPut}, size: 4 << 10, count: 320, isNumbered: true}
	smallPut        = stackRequest{name: "overwrite of 4 KiB", Request: files.Request{Method: http.MethodPut, Path: "/data/small"}, size: 4 << 10, count: 320, hasOwnKey: true}
	smallGet        = stackRequest{name: "GET of 4 KiB", Request: files.Request{Method: http.MethodGet, Path: "/data/small"}, count: 960, hasOwnKey: true}
	smallHead       = stackRequest{name: "HEAD of 4 KiB", Request: files.Request{Method: http.MethodHead, Path: "/data/small"}, count: 960, hasOwnKey: true}
	largePut        = stackRequest{name: "PUT of 32 MiB", Request: files.Request{Method: http.MethodPut, Path: "/data/large"}, size: 32 << 20, count: 2, isLarge: true}
	largePutWithMD5 = stackRequest{name: "PUT of 32 MiB with Content-MD5", Request: files.Request{Method: http.MethodPut, Path: "/data/large", HasMD5: true}, size: 32 << 20, count: 2, isLarge: true}
	largeGet        = stackRequest{name: "GET of 32 MiB", Request: files.Request{Method: http.MethodGet, Path: "/data/large"}, count: 6, isLarge: true}
	rangeGet        = stackRequest{name: "range of 4 KiB", Request: files.Request{Method: http.MethodGet, Path: "/data/large", Range: "bytes=8192-12287"}, count: 480}
	listing         = stackRequest{name: "listing of 1,000 objects", Request: files.Request{Method: http.MethodGet, Path: "?list-type=2&prefix=many/"}, count: 8}
	hugeListing     = stackRequest{name: "page among 100,000 objects", Request: files.Request{Method: http.MethodGet, Path: "?list-type=2&prefix=huge/"}, count: hugePages, isLarge: true, isPaged: true}
	versionedPut    = stackRequest{name: "first overwrite of a versioned key, 4 KiB", Request: files.Request{Method: http.MethodPut}, size: 4 << 10, count: 160, isNumbered: true, isVersioned: true}
	versionedDelete = stackRequest{name: "versioned DELETE of 4 KiB", Request: files.Request{Method: http.MethodDelete}, count: 160, isNumbered: true, isVersioned: true}
)

// uploadNewKeys fills a folder with numbered objects.
func uploadNewKeys(ctx context.Context, s *files.Server, folder string, count int) error {
	upload := stackRequest{Request: files.Request{Method: http.MethodPut, Path: folder, Body: make([]byte, 4<<10)}, count: count, isNumbered: true}
	return upload.sendAll(ctx, s, files.MaxClients)
}

// sendAll divides the requests of a round among concurrent clients.
func (r stackRequest) sendAll(ctx context.Context, s *files.Server, clients int) error {
	if r.isPaged {
		return s.ListPages(ctx, r.Path, r.count)
	}
	failures := make([]error, clients)
	var running sync.WaitGroup
	for client := range clients {
		running.Go(func() {
			for n := client; n < r.count && failures[client] == nil; n += clients {
				request := r.Request
				if r.isNumbered {
					request.Path += strconv.Itoa(n)
				} else if r.hasOwnKey {
					request.Path += strconv.Itoa(client)
				}
				failures[client] = s.Do(ctx, request, io.Discard)
			}
		})
	}
	running.Wait()
	return errors.Join(failures...)
}

// measureRound returns the server's CPU time per request.
func (r stackRequest) measureRound(ctx context.Context, s *files.Server, clients int) (sample, error) {
	if r.measure != nil {
		return r.measure(ctx, s)
	}
	r.count = max(r.count, clients)
	if r.isNumbered {
		r.Path = fmt.Sprint("/", time.Now().UnixNano(), "/")
	}
	if r.isVersioned {
		if err := uploadNewKeys(ctx, s, r.Path, r.count); err != nil {
			return sample{}, err
		}
	}
	all, err := measureCalls(s.ReadCPUTime, 1, func(int) error { return r.sendAll(ctx, s, clients) })
	return sample{cpu: all.cpu / float64(r.count)}, err
}
