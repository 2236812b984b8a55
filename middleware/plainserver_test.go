package middleware

import (
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/doorward/doorward/sidecar/client"
	"github.com/doorward/doorward/sidecar/protocol"
)

const (
	objectTags = "s3:ExistingObjectTag/*"
	bucketTags = "s3:BucketTag/*"
)

// bodyNeeds are the needs that the protocol answers with the body.
var bodyNeeds = []string{
	"body:Delete", "body:multipart/form-data", "s3:RequestObjectTag/*", "aws:RequestTag/*", "s3:object-lock-*", "s3:locationconstraint",
	"s3:InventoryAccessibleOptionalFields",
}

// plainServer authorizes one request with a plain client. It implements "Answering NEED" of sidecar/protocol/README.md.
type plainServer struct {
	*site
	client *client.Client
	check  protocol.Check
	body   string
	needs  []string // that it has answered
}

// authorize returns the final decision, which is NEED if the server must deny the request, and the number of queries.
func (p *plainServer) authorize(r *http.Request, bucketPolicy string) (decision protocol.Decision, rounds int) {
	body, err := io.ReadAll(r.Body)
	must(p.t, err)
	p.body = string(body)
	r.RequestURI = r.URL.RequestURI()
	p.check = client.FromHTTP(r)
	p.check.Remote = "127.0.0.1"
	p.check.BucketPolicy = bucketPolicy
	for {
		rounds++
		result, err := p.client.Check(p.t.Context(), &p.check)
		must(p.t, err)
		if result.Decision != protocol.Need || !p.answerAll(&result) {
			return result.Decision, rounds
		}
	}
}

func (p *plainServer) answerAll(result *protocol.Answer) bool {
	needs := strings.Split(result.Needs, ",")
	if at := slices.IndexFunc(needs, func(need string) bool { return strings.HasPrefix(need, "bucket:") }); at >= 0 {
		needs = needs[at : at+1]
	}
	for _, need := range needs {
		if slices.Contains(p.needs, need) {
			return need == objectTags && p.replaceTargetTags(result.Object.CopySource)
		}
		p.needs = append(p.needs, need)
		if !p.answer(need, result) {
			return false
		}
	}
	return true
}

func (p *plainServer) answer(need string, result *protocol.Answer) bool {
	switch bucket, isBucket := strings.CutPrefix(need, "bucket:"); {
	case isBucket:
		p.check.Buckets = append(p.check.Buckets, protocol.Bucket{Name: bucket})
	case slices.Contains(bodyNeeds, need):
		p.check.Body, p.check.HasBody = p.body, true
	case result.Object == nil:
		return false
	case need == objectTags:
		return p.addObjectTags(result)
	case need == bucketTags:
		p.addBucketTags(result.Object)
	default:
		return false
	}
	return true
}

func (p *plainServer) addObjectTags(result *protocol.Answer) bool {
	marker := result.Object.CopySource
	source, err := url.PathUnescape(marker)
	must(p.t, err)
	target := result.Object.Bucket + "/" + result.Object.Key
	resource := strings.TrimPrefix(result.Resource, "arn:aws:s3:::")
	if resource != source && resource != target {
		return false
	}
	if resource != source {
		marker = ""
	}
	p.addTag("s3:ExistingObjectTag/", resource)
	p.check.Facts = append(p.check.Facts, protocol.Pair{Name: objectTags, Value: marker})
	return true
}

func (p *plainServer) addBucketTags(o *protocol.Object) {
	p.addTag("s3:BucketTag/", o.Bucket+"/")
	p.addTag("aws:ResourceTag/", o.Bucket+"/")
	p.check.Facts = append(p.check.Facts, protocol.Pair{Name: bucketTags})
}

func (p *plainServer) addTag(family, resource string) {
	if key, value, ok := strings.Cut(p.readTag(resource), "="); ok {
		p.check.Facts = append(p.check.Facts, protocol.Pair{Name: family + key, Value: value})
	}
}

func (p *plainServer) readTag(resource string) string {
	p.objects.mu.Lock()
	defer p.objects.mu.Unlock()
	return p.objects.tags[resource]
}

func (p *plainServer) replaceTargetTags(copySource string) bool {
	source, err := url.PathUnescape(copySource)
	must(p.t, err)
	marker := protocol.Pair{Name: objectTags, Value: copySource}
	if slices.Contains(p.check.Facts, marker) || p.readTag(source) != "" {
		return false
	}
	p.check.Facts = []protocol.Pair{marker}
	return true
}
