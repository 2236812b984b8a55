package gateway

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/internal/fileprotocol"
)

const (
	// maxPage is the maximum value of max-buckets, as in AWS. Servers such as versitygw also use it as their default page size.
	maxPage = 10000
	// maxPages is the maximum number of pages fetched for one bucket list.
	maxPages = 1000
)

var errEndlessPagination = errors.New("the pagination of the bucket list does not terminate")

// fetchAllPages follows continuation tokens and returns the buckets of all pages. read fetches one page.
func fetchAllPages(query url.Values, read func(url.Values, *buckets) error) (all buckets, err error) {
	for range maxPages {
		var page buckets
		if err := read(query, &page); err != nil {
			return all, err
		}
		if len(all.Buckets) > 0 {
			page.Buckets = append(all.Buckets, page.Buckets...)
		}
		all = page
		if page.Token == "" {
			return all, nil
		}
		if page.Token == query.Get("continuation-token") {
			break
		}
		query.Set("continuation-token", page.Token)
	}
	return all, errEndlessPagination
}

// errOutdatedList accompanies the list of a file server whose directory hangs. The list does not prove that a bucket is absent.
var errOutdatedList = errors.New("the file server cannot read its directory, so its list of buckets may be outdated")

// allBuckets lists all buckets of the S3 server with the gateway's own key.
func (s *backendServer) allBuckets(ctx context.Context) ([]listedBucket, error) {
	isOutdated := false
	all, err := fetchAllPages(url.Values{}, func(query url.Values, page *buckets) error {
		header, err := s.read(ctx, http.MethodGet, "", "", query, page)
		isOutdated = isOutdated || s.config.sharedFiles && header[fileprotocol.IncompleteHeader] != nil
		return err
	})
	if err == nil && isOutdated {
		return all.Buckets, errOutdatedList
	}
	if err == nil {
		s.inventory.record(all.Buckets, time.Now())
	}
	return all.Buckets, err
}

// wantedPage is the page of buckets that a client requests. The gateway paginates the list itself, after filtering it,
// because the server's continuation token can be the name of a bucket that the client is not allowed to see.
type wantedPage struct {
	after      string // the last name on the previous page
	maxBuckets int    // the page size; zero means unlimited
}

// pageOf returns the page that a client's query requests, and the query to send to the server.
func pageOf(asked url.Values) (want wantedPage, query url.Values, err error) {
	want.after, query = asked.Get("continuation-token"), url.Values{}
	for _, name := range []string{"prefix", "bucket-region"} {
		if asked.Has(name) {
			query.Set(name, asked.Get(name))
		}
	}
	if asked.Has("max-buckets") {
		if want.maxBuckets, err = strconv.Atoi(asked.Get("max-buckets")); err != nil || want.maxBuckets < 1 || want.maxBuckets > maxPage {
			return want, nil, newS3Error(sigv4.InvalidArgument, http.StatusBadRequest, "Argument max-buckets must be an integer between 1 and 10000.")
		}
		query.Set("max-buckets", strconv.Itoa(maxPage)) // Amazon S3 rejects unpaginated requests from accounts with a higher bucket quota
	}
	return want, query, nil
}

// cut reduces list to the requested page, and sets the continuation token if more buckets follow.
func (w wantedPage) cut(list *buckets) {
	if w == (wantedPage{}) {
		return
	}
	list.Buckets = slices.DeleteFunc(list.Buckets, func(b listedBucket) bool { return b.Name <= w.after })
	slices.SortFunc(list.Buckets, func(a, b listedBucket) int { return cmp.Compare(a.Name, b.Name) })
	if w.maxBuckets > 0 && len(list.Buckets) > w.maxBuckets {
		list.Buckets, list.Token = list.Buckets[:w.maxBuckets], list.Buckets[w.maxBuckets-1].Name
	}
}
