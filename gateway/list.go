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

// buckets is the answer to ListBuckets. What the gateway does not read of a bucket stays.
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

// using are the uses by which a list shows somebody a bucket.
var using = func() (all []protocol.Context) {
	for _, use := range access.Shows {
		all = append(all, protocol.Context{Action: use.Action, Resource: use.On})
	}
	return all
}()

// listBuckets shows the buckets of the caller's account that the caller may list or use, of all
// that the server's key sees.
func (x *exchange) listBuckets() error {
	want, query, err := pageOf(x.in.URL.Query())
	if err != nil {
		return err
	}
	list, err := everyPage(query, x.visiblePage)
	if _, refused := errors.AsType[unsuccessful](err); refused {
		return x.answer()
	} else if errors.Is(err, errEndless) {
		return x.unanswered(err)
	} else if err != nil {
		return err
	}
	want.cut(&list)
	list.XMLName.Space = "http://s3.amazonaws.com/doc/2006-03-01/" // not all servers spell it so
	list.Owner.ID, list.Owner.DisplayName = string(x.decision.Account), x.decision.Name
	text, err := list.text()
	if err != nil {
		return err
	}
	return x.write(text)
}

// visiblePage reads what the caller sees of one page of the server's list. After [unsuccessful], its answer is unread.
func (x *exchange) visiblePage(query url.Values, page *buckets) error {
	header := x.header()
	header[contentSum] = []string{sigv4.UnsignedPayload}
	if err := x.forward(x.to(http.MethodGet, "", "", header, encoded(query))); err != nil {
		return err
	}
	if x.response.StatusCode != http.StatusOK {
		return unsuccessful(x.response.StatusCode)
	}
	defer x.response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(x.response.Body, maxListed))
	if err == nil {
		err = page.read(text)
	}
	if err != nil {
		return x.unanswered(err)
	}
	if page.XMLName.Local != "ListAllMyBucketsResult" {
		return x.unanswered(errors.New("the bucket list has the unexpected root element " + page.XMLName.Local))
	}
	page.Buckets, err = x.visible(page.Buckets)
	return err
}

// location tells the region that clients sign for, which the server may call otherwise.
func (x *exchange) location() error {
	out, err := x.request()
	if err == nil {
		err = x.forward(out)
	}
	if err != nil {
		return err
	}
	if x.response.StatusCode != http.StatusOK {
		return x.answer()
	}
	x.response.Body.Close()
	region := x.gateway.config.Region
	if region == "us-east-1" { // which S3 has no name for here
		region = ""
	}
	return x.write([]byte(xml.Header + `<LocationConstraint xmlns="http://s3.amazonaws.com/doc/2006-03-01/">` + region + "</LocationConstraint>"))
}

// visible leaves the buckets that the caller sees.
func (x *exchange) visible(all []listedBucket) (seen []listedBucket, err error) {
	claim, err := streaming.Parse(&x.seen, iam.At(x.began))
	if err != nil {
		return nil, err
	}
	expires, _ := strconv.ParseInt(x.in.URL.Query().Get("X-Amz-Expires"), 10, 64)
	q := sidecar.Attested{
		Claim: claim.Attest(expires), Contexts: using,
		Remote: x.question.Remote, Secure: x.question.Secure, TLSVersion: x.question.TLSVersion,
	}
	names := make([]string, len(all))
	for n, b := range all {
		names[n] = b.Name
	}
	var d sidecar.Decision
	sees := x.gateway.config.Sidecar.SeesBuckets(x.in.Context(), &q, names, &d)
	if len(sees) != len(all) {
		return nil, denied(&d)
	}
	for n, b := range all {
		if sees[n] {
			seen = append(seen, b)
		}
	}
	return seen, nil
}
