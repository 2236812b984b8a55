package gateway

import (
	"encoding/xml"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strconv"

	"github.com/doorward/doorward/authz/access"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/protocol"
)

// buckets is a ListBuckets response.
type buckets struct {
	XMLName xml.Name
	Owner   struct{ ID, DisplayName string }
	Buckets []listedBucket `xml:"Buckets>Bucket"`
	Prefix  string         `xml:",omitempty"`
	Token   string         `xml:"ContinuationToken,omitempty"`
}

type listedBucket struct {
	Name         string
	CreationDate string
	BucketRegion string `xml:",omitempty"`
}

// visibilityChecks are the permissions that make a bucket visible in a bucket list.
var visibilityChecks = func() (all []protocol.Context) {
	for _, use := range access.Shows {
		all = append(all, protocol.Context{Action: use.Action, Resource: use.On})
	}
	return all
}()

// listBuckets filters the server's bucket list to the buckets of the caller's account that the caller is allowed to
// list or use.
func (x *exchange) listBuckets() error {
	want, query, err := pageOf(x.in.URL.Query())
	if err != nil {
		return err
	}
	var list buckets
	if x.decision.Placement.IsNamed {
		list, err = x.listAtAllBackends(query)
	} else {
		list, err = fetchAllPages(query, x.visiblePage)
	}
	if rejected, ok := errors.AsType[rejectedListing](err); ok {
		return x.relayResponse(rejected.Response)
	} else if errors.Is(err, errEndlessPagination) {
		return x.mapBackendError(err)
	} else if err != nil {
		return err
	}
	want.cut(&list)
	list.XMLName.Space = "http://s3.amazonaws.com/doc/2006-03-01/" // some servers use another namespace
	list.Owner.ID, list.Owner.DisplayName = string(x.decision.Account), x.decision.Name
	text, err := list.text()
	if err != nil {
		return err
	}
	return x.writeXML(text)
}

// rejectedListing is the server's unread error response to ListBuckets.
type rejectedListing struct{ *http.Response }

func (r rejectedListing) Error() string { return r.Status }

// visiblePage reads one page of the server's list and filters it for the caller.
func (x *exchange) visiblePage(query url.Values, page *buckets) error {
	header := x.buildHeader()
	header[contentSum] = []string{sigv4.UnsignedPayload}
	response, err := x.forward(x.newBackendRequest(http.MethodGet, "", "", header, encodeQuery(query)))
	if err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		return rejectedListing{response}
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, maxListed))
	if err == nil {
		err = page.read(text)
	}
	if err != nil {
		return x.mapBackendError(err)
	}
	if page.XMLName.Local != "ListAllMyBucketsResult" {
		return x.mapBackendError(errors.New("the bucket list has the unexpected root element " + page.XMLName.Local))
	}
	page.Buckets, err = x.filterVisible(page.Buckets)
	return err
}

// serveLocation responds with the region that clients must sign for. The server may use another name. It also serves
// HeadBucket to a caller who is allowed only GetBucketLocation, without the bucket's size, which Ceph reports there.
func (x *exchange) serveLocation() error {
	response, err := x.forwardRequest()
	if err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		return x.relayResponse(response)
	}
	response.Body.Close()
	if x.in.Method == http.MethodHead {
		x.out.Header().Set(bucketRegion, x.gateway.config.Region)
		return x.writeXML(nil)
	}
	region := x.gateway.config.Region
	if region == "us-east-1" { // S3 reports this region as empty
		region = ""
	}
	return x.writeXML([]byte(xml.Header + `<LocationConstraint xmlns="http://s3.amazonaws.com/doc/2006-03-01/">` + region + "</LocationConstraint>"))
}

// filterVisible returns the buckets that are visible to the caller.
func (x *exchange) filterVisible(all []listedBucket) (seen []listedBucket, err error) {
	claim, err := streaming.Parse(&x.signedRequest, iam.At(x.began))
	if err != nil {
		return nil, err
	}
	expires, _ := strconv.ParseInt(x.in.URL.Query().Get("X-Amz-Expires"), 10, 64)
	q := sidecar.Attested{
		Claim: claim.Attest(expires), Contexts: visibilityChecks,
		Remote: x.authzRequest.Remote, Secure: x.authzRequest.Secure, TLSVersion: x.authzRequest.TLSVersion,
	}
	names := make([]string, len(all))
	for n, b := range all {
		names[n] = b.Name
	}
	sees, err := x.authorizeBuckets(&q, names)
	if err != nil {
		return nil, err
	}
	for n, b := range all {
		if sees[n] {
			seen = append(seen, b)
		}
	}
	return seen, nil
}
