package move

import (
	"context"
	"crypto/md5"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/gateway/confine"
)

var epoch = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

type stored struct {
	body        string
	etag        string        // default: the MD5
	written     time.Duration // after epoch
	header      http.Header
	isHidden    bool              // from listings
	protections map[string]string // documents, by subresource
}

func (o stored) tag() string {
	if o.etag != "" {
		return o.etag
	}
	return fmt.Sprintf(`"%x"`, md5.Sum([]byte(o.body)))
}

// server is an S3 server with one bucket.
type server struct {
	product   compat.Product
	objects   map[string]stored // nil: the bucket does not exist
	settings  map[string]string // documents, by subresource
	versions  string            // the entries of the listing of versions
	pageSize  int
	byFolders bool // it lists a/b before a.b
	// intercept, if set, may replace the response to the request with a number.
	intercept func(number int, r Request) (*confine.Response, error)

	mu       sync.Mutex
	requests []Request
}

func newServer(objects map[string]stored) *server {
	return &server{product: compat.AmazonS3, objects: objects, settings: map[string]string{}, pageSize: 1000}
}

func (s *server) bucket(name string) *Bucket {
	b := s.product.Behavior(0)
	return &Bucket{Server: name, Region: "us-east-1", Send: s.send, Dialect: &confine.Dialect{Product: s.product, ExactKeys: b.ExactKeys, Hazards: b.Hazards & (compat.StoresFoldersAsObjects | compat.IgnoresTrailingSlash), Capabilities: b.Supports}}
}

func respond(status int, body string) confine.Response {
	return confine.Response{Status: status, Body: []byte(body)}
}

func (s *server) send(_ context.Context, r Request) (confine.Response, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.requests = append(s.requests, r)
	if s.intercept != nil {
		if response, err := s.intercept(len(s.requests), r); err != nil {
			return confine.Response{}, err
		} else if response != nil {
			return *response, nil
		}
	}
	subresource := strings.TrimSuffix(r.Query.Encode(), "=")
	switch {
	case r.Method == http.MethodPut && subresource == "" && r.Key != "":
		s.objects[r.Key] = stored{header: r.Header}
		return respond(200, ""), nil
	case r.Method == http.MethodPut && subresource == "":
		s.objects = map[string]stored{}
		return respond(200, ""), nil
	case s.objects == nil:
		return respond(404, "<Error><Code>NoSuchBucket</Code></Error>"), nil
	case r.Method == http.MethodHead:
		return s.head(r.Key), nil
	case r.Query.Has("list-type"):
		return s.list(r.Query), nil
	case r.Query.Has("versions"):
		return respond(200, tagged("ListVersionsResult", s.versions)), nil
	case r.Key != "":
		return s.protect(r, subresource), nil
	case r.Method == http.MethodDelete:
		delete(s.settings, subresource)
	case r.Method == http.MethodPut:
		s.settings[subresource] = string(r.Body)
	case s.settings[subresource] == "":
		return respond(404, "<Error><Code>NoSuchConfiguration</Code></Error>"), nil
	}
	return respond(200, s.settings[subresource]), nil
}

func (s *server) protect(r Request, subresource string) confine.Response {
	o, exists := s.objects[r.Key]
	switch {
	case !exists:
		return respond(404, "<Error><Code>NoSuchKey</Code></Error>")
	case r.Method != http.MethodGet:
		changed := map[string]string{}
		maps.Copy(changed, o.protections)
		changed[subresource] = strings.Replace(string(r.Body), ` xmlns="http://s3.amazonaws.com/doc/2006-03-01/"`, "", 1)
		if changed[subresource] == "<Tagging><TagSet></TagSet></Tagging>" {
			delete(changed, subresource)
		}
		o.protections = changed
		s.objects[r.Key] = o
	case o.protections[subresource] == "" && subresource == "tagging":
		return respond(200, "<Tagging><TagSet/></Tagging>")
	case o.protections[subresource] == "":
		return respond(404, "<Error><Code>NoSuchObjectLockConfiguration</Code></Error>")
	}
	return respond(200, o.protections[subresource])
}

func (s *server) head(key string) confine.Response {
	o, exists := s.objects[key]
	if !exists {
		return respond(404, "")
	}
	header := http.Header{"Etag": {o.tag()}, "Content-Length": {strconv.Itoa(len(o.body))}, "Last-Modified": {epoch.Add(o.written).Format(http.TimeFormat)}}
	maps.Copy(header, o.header)
	return confine.Response{Status: 200, Header: header}
}

func (s *server) list(query url.Values) confine.Response {
	order := strings.Compare
	if s.byFolders {
		order = func(a, b string) int { return slices.Compare(strings.Split(a, "/"), strings.Split(b, "/")) }
	}
	token, _ := url.QueryUnescape(query.Get("continuation-token"))
	after := token + query.Get("start-after")
	keys := slices.DeleteFunc(slices.SortedFunc(maps.Keys(s.objects), order), func(key string) bool {
		return order(key, after) <= 0 || s.objects[key].isHidden || !strings.HasPrefix(key, query.Get("prefix"))
	})
	page := []byte("<ListBucketResult><EncodingType>url</EncodingType>")
	if len(keys) > s.pageSize {
		keys = keys[:s.pageSize]
		page = fmt.Appendf(page, "<IsTruncated>true</IsTruncated><NextContinuationToken>%s</NextContinuationToken>", url.QueryEscape(keys[len(keys)-1]))
	}
	for _, key := range keys {
		o := s.objects[key]
		page = fmt.Appendf(page, "<Contents><Key>%s</Key><ETag>%s</ETag><Size>%d</Size><LastModified>%s</LastModified></Contents>",
			url.QueryEscape(key), o.tag(), len(o.body), epoch.Add(o.written).Format(time.RFC3339Nano))
	}
	return respond(200, string(page)+"</ListBucketResult>")
}

// compareAll ends each page as early as possible, and returns the kind of each difference by its key, or by itself for a setting.
func compareAll(source, target *server, protections ...string) (kinds map[string]string, objects int, err error) {
	kinds = map[string]string{}
	marker := ""
	for range 100 {
		page := v1.Comparison{Protections: protections, Page: v1.Page{Marker: marker}}
		if err := Compare(context.Background(), source.bucket("main"), target.bucket("ceph"), &page, func() bool { return true }); err != nil {
			return nil, 0, err
		}
		objects += page.Objects
		for _, d := range page.Differences {
			if d.Key == "" {
				d.Key = d.Kind
			}
			kinds[d.Key] = d.Kind
		}
		if marker = page.Marker; marker == "" {
			return kinds, objects, nil
		}
	}
	return nil, 0, errEndless
}

var errEndless = errors.New("the comparison does not end")
