package gateway

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"github.com/doorward/doorward/authz/sigv4"
)

const (
	// maxPage is the most that max-buckets may be, as at AWS. Servers such as versitygw end a page there by themselves.
	maxPage = 10000
	// maxPages bounds how often a server is asked for one list of buckets.
	maxPages = 1000
)

var errEndless = errors.New("the list of buckets does not end")

// everyPage returns the buckets of all pages of a server's list. Read gets a page for a query.
func everyPage(query url.Values, read func(url.Values, *buckets) error) (all buckets, err error) {
	for range maxPages {
		var page buckets
		if err := read(query, &page); err != nil {
			return all, err
		}
		if len(all.Buckets) > 0 {
			page.Buckets = append(all.Buckets, page.Buckets...)
		}
		if all = page; page.Token == "" {
			return all, nil
		}
		if page.Token == query.Get("continuation-token") {
			break
		}
		query.Set("continuation-token", page.Token)
	}
	return all, errEndless
}

// allBuckets asks for the buckets with the gateway's own key.
func (g *Gateway) allBuckets(ctx context.Context) ([]listedBucket, error) {
	all, err := everyPage(url.Values{}, func(query url.Values, page *buckets) error {
		_, err := g.read(ctx, http.MethodGet, "", "", query, page)
		return err
	})
	return all.Buckets, err
}

// wantedPage is the part of its buckets that a client asks for. The gateway makes pages itself, after it has taken out what
// the client may not see: the token of a server can be the name of somebody else's bucket.
type wantedPage struct {
	after string // the last name of the page before
	most  int    // zero: all
}

// pageOf returns what a client's query asks for, and the query for the server.
func pageOf(asked url.Values) (want wantedPage, query url.Values, err error) {
	want.after, query = asked.Get("continuation-token"), url.Values{}
	for _, name := range []string{"prefix", "bucket-region"} {
		if asked.Has(name) {
			query.Set(name, asked.Get(name))
		}
	}
	if asked.Has("max-buckets") {
		if want.most, err = strconv.Atoi(asked.Get("max-buckets")); err != nil || want.most < 1 || want.most > maxPage {
			return want, nil, refusal(sigv4.InvalidArgument, http.StatusBadRequest, "Argument max-buckets must be an integer between 1 and 10000.")
		}
		query.Set("max-buckets", strconv.Itoa(maxPage)) // without it, Amazon S3 refuses accounts that may have more
	}
	return want, query, nil
}

// cut leaves that page of a list.
func (w wantedPage) cut(list *buckets) {
	if w == (wantedPage{}) {
		return
	}
	list.Buckets = slices.DeleteFunc(list.Buckets, func(b listedBucket) bool { return b.Name <= w.after })
	slices.SortFunc(list.Buckets, func(a, b listedBucket) int { return cmp.Compare(a.Name, b.Name) })
	if w.most > 0 && len(list.Buckets) > w.most {
		list.Buckets, list.Token = list.Buckets[:w.most], list.Buckets[w.most-1].Name
	}
}
