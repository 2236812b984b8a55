package outagetest

import (
	"fmt"
	"net/http"
	"slices"
	"testing"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
)

const tenantID = "111111111111"

func createTenant() iam.Command {
	root := iam.AccessKey{ID: "AKIATENANT", Secret: iam.Sealed("unused"), Status: iam.Active}
	return iam.CreateAccount{Account: iam.Account{ID: tenantID, Name: "tenant"}, RootKey: root}
}

// sampleBuckets are the buckets of the samples.
var sampleBuckets = []string{"examplebucket", "my-bucket-2", "my.dotted.bucket", "public"}

// pauseEveryOperation starts each sample at each front, with each ending.
func (p *pausingSite) pauseEveryOperation(samples []sample) (all []*pausedRequest, operations []s3.Operation) {
	for _, f := range p.fronts {
		for _, end := range f.endings() {
			for _, v := range samples {
				o, _ := s3.ParseOperation(v.Operation)
				r, body := p.build(f, v, p.user, end)
				all = append(all, p.pause(f, r, body, end, o.Has(s3.StoresBody)))
				operations = append(operations, o)
			}
		}
	}
	return all, operations
}

// chooseSamples returns the most successful sample of each operation. A preflight has no caller, and no effect.
func (p *pausingSite) chooseSamples() (chosen []sample) {
	samples := readSamples(p.t)
	for o := s3.Operation(1); o < s3.NumOperations; o++ {
		best, lowest := sample{}, 600
		for _, v := range samples {
			if v.Operation != o.Name() || lowest < 300 {
				continue
			}
			if status := p.sendSample(v); status < lowest {
				best, lowest = v, status
			}
		}
		if best.Operation == "" {
			p.t.Fatalf("%s has no sample", o.Name())
		}
		if !o.Preflight() {
			chosen = append(chosen, best)
		}
	}
	return chosen
}

func TestEveryOperationWorksWithASlowBody(t *testing.T) {
	t.Parallel()
	p := newPausingSite(newServedSite(t))
	samples := p.chooseSamples()
	all, operations := p.pauseEveryOperation(samples)
	finish(all...)
	// The server gets no request for these. Those of the store fail for a reason of their own, such as an empty policy.
	notForwarded := append([]string{"CreateBucket", "ListBuckets", "GetBucketLocation", "GetBucketAcl", "PutBucketAcl", "GetObjectAcl", "PutObjectAcl"}, needTheStore...)
	for n, r := range all {
		name := operations[n].Name()
		switch {
		case r.status == http.StatusLengthRequired && r.isUpload:
		case r.status == http.StatusForbidden, r.status >= 500:
			t.Errorf("%s (%s): status %d", name, r.name, r.status)
		case !r.isApplied.Load() && !slices.Contains(notForwarded, name):
			t.Errorf("%s (%s) did not reach the server: status %d", name, r.name, r.status)
		}
	}
}

func TestNoOperationOutwaitsARevocation(t *testing.T) {
	t.Parallel()
	for name, revoke := range map[string]func(*pausingSite){
		"the key is quarantined": func(p *pausingSite) {
			p.apply(iam.UpdateAccessKey{Owner: new(userOf(0)).Ref(), Key: p.user.AccessKeyID, Quarantine: true})
		},
		"another tenant gets the bucket": func(p *pausingSite) {
			p.apply(createTenant())
			for _, bucket := range sampleBuckets {
				p.apply(iam.DeleteBucket{Name: bucket}, iam.PutBucket{Bucket: iam.Bucket{Name: bucket, Account: tenantID}})
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newPausingSite(newServedSite(t))
			samples := p.chooseSamples()
			for _, bucket := range sampleBuckets {
				p.apply(iam.PutBucket{Bucket: iam.Bucket{Name: bucket, Account: iam.FirstAccount}})
			}
			all, operations := p.pauseEveryOperation(samples)
			revoke(p)
			buckets := p.describeBuckets()
			finish(all...)
			for n, r := range all {
				o := operations[n]
				if o == s3.OpListBuckets && name != "the key is quarantined" {
					continue
				}
				if r.isApplied.Load() || r.status < 400 && o != s3.OpDeleteObjects { // which lists its errors
					t.Errorf("%s (%s): status %d, applied at the server: %t", o.Name(), r.name, r.status, r.isApplied.Load())
				}
			}
			if after := p.describeBuckets(); after != buckets {
				t.Errorf("the store's buckets have changed from\n%s to\n%s", buckets, after)
			}
		})
	}
}

func (p *pausingSite) describeBuckets() (text string) {
	for _, name := range sampleBuckets {
		record, _ := p.node.View().Bucket(name)
		text += fmt.Sprintf("%+v\n", record)
	}
	return text
}

func TestAnEmptyBodyOfHTTP2CannotDelayARequest(t *testing.T) {
	t.Parallel()
	p := newPausingSite(newServedSite(t))
	f := p.fronts[len(p.fronts)-1]
	for _, v := range p.chooseSamples() {
		r, _ := p.build(f, sample{Method: v.Method, Target: v.Target, Headers: v.Headers}, p.user, unknownLength)
		request := p.pause(f, r, "", endOfStream, false)
		select {
		case <-request.waiting:
			t.Errorf("%s waits for the end of the stream", v.Operation)
		default:
		}
		request.conn.Close()
	}
}
