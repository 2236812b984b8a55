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
	hasNewKey   bool // no earlier request has used the key
	isVersioned bool
	isLarge     bool // measured only with one client, because it would take minutes
	isPaged     bool // the requests are the pages of one listing
}

// hugePages is the size of the large folder, in pages of 1,000 objects.
const hugePages = 100

const (
	newKeyRow          = "PUT of 4 KiB to a new key"
	versionedPutRow    = "versioned overwrite of 4 KiB"
	versionedDeleteRow = "versioned DELETE of 4 KiB"
)

// stackRequests has each upload before the downloads of its object.
var stackRequests = []stackRequest{
	{name: newKeyRow, Request: files.Request{Method: http.MethodPut}, size: 4 << 10, count: 320, hasNewKey: true},
	{name: "overwrite of 4 KiB", Request: files.Request{Method: http.MethodPut, Path: "/data/small"}, size: 4 << 10, count: 320, hasOwnKey: true},
	{name: "GET of 4 KiB", Request: files.Request{Method: http.MethodGet, Path: "/data/small"}, count: 960, hasOwnKey: true},
	{name: "HEAD of 4 KiB", Request: files.Request{Method: http.MethodHead, Path: "/data/small"}, count: 960, hasOwnKey: true},
	{name: "PUT of 32 MiB", Request: files.Request{Method: http.MethodPut, Path: "/data/large"}, size: 32 << 20, count: 2, isLarge: true},
	{name: "PUT of 32 MiB with Content-MD5", Request: files.Request{Method: http.MethodPut, Path: "/data/large", HasMD5: true}, size: 32 << 20, count: 2, isLarge: true},
	{name: "GET of 32 MiB", Request: files.Request{Method: http.MethodGet, Path: "/data/large"}, count: 6, isLarge: true},
	{name: "range of 4 KiB", Request: files.Request{Method: http.MethodGet, Path: "/data/large", Range: "bytes=8192-12287"}, count: 480},
	{name: "listing of 1,000 objects", Request: files.Request{Method: http.MethodGet, Path: "?list-type=2&prefix=many/"}, count: 8},
	{name: "page among 100,000 objects", Request: files.Request{Method: http.MethodGet, Path: "?list-type=2&prefix=huge/"}, count: hugePages, isLarge: true, isPaged: true},
	{name: versionedPutRow, Request: files.Request{Method: http.MethodPut}, size: 4 << 10, count: 160, isVersioned: true},
	{name: versionedDeleteRow, Request: files.Request{Method: http.MethodDelete}, count: 160, isVersioned: true},
}

// uploadNewKeys gives each request of a round an object with one version.
func uploadNewKeys(ctx context.Context, s *files.Server, upload stackRequest) error {
	upload.Method = http.MethodPut
	upload.Body = make([]byte, 4<<10)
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
				if r.hasNewKey || r.isVersioned {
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

// measureRound returns the server's CPU time per request, in nanoseconds.
func (r stackRequest) measureRound(ctx context.Context, s *files.Server, clients int) (float64, error) {
	r.count = max(r.count, clients)
	if r.hasNewKey || r.isVersioned {
		r.Path = fmt.Sprint("/", time.Now().UnixNano(), "/")
	}
	if r.isVersioned {
		if err := uploadNewKeys(ctx, s, r); err != nil {
			return 0, err
		}
	}
	before, err := s.ReadCPUTime()
	if err != nil {
		return 0, err
	}
	if err := r.sendAll(ctx, s, clients); err != nil {
		return 0, err
	}
	after, err := s.ReadCPUTime()
	return float64(after-before) / float64(r.count), err
}
