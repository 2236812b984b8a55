package quick

import (
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/measure"
	"github.com/doorward/doorward/bench/workload"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/protocol"
)

// sent lists requests as real clients send them, with consecutive requests from different clients: the method, the target, and
// the header fields after Host in their original spelling. Signing supplies the fields without a value.
var sent = [...]struct{ client, method, target, fields string }{
	{"AWS SDK for Go", "GET", object + "?x-id=GetObject", goSDK},
	{"boto3", "GET", object, "Accept-Encoding: identity\nx-amz-checksum-mode: ENABLED\n" + botocore},
	{"minio-go", "GET", object, "User-Agent: MinIO (linux; amd64) minio-go/v7.4.1\n" + goSignature},
	{"AWS SDK for Go", "PUT", object + "?x-id=PutObject", "Content-Length: 5\nContent-Type: application/octet-stream\n" + goSDK},
	{"AWS SDK for JavaScript", "GET", object + "?x-id=GetObject", "x-amz-user-agent: aws-sdk-js/3.957.0\n" +
		"user-agent: aws-sdk-js/3.957.0 ua/2.1 os/linux lang/js md/nodejs#24.12.0 api/s3#3.957.0\nx-amz-checksum-mode: ENABLED\n" + attempt + "\n" + plainSignature},
	{"boto3", "GET", "/project-00006?list-type=2&prefix=team%2F&encoding-type=url", "Accept-Encoding: identity\n" + botocore},
	{"s3cmd", "GET", object, "Accept-Encoding: identity\n" + plainSignature},
	{"AWS SDK for Go", "PUT", object + "?partNumber=1&uploadId=2~Kx7bVd0wq&x-id=UploadPart", "Content-Length: 5\nContent-Type: application/octet-stream\n" + goSDK},
	{"rclone", "HEAD", object, "User-Agent: rclone/v1.60.1\n" + goSignature},
	{"boto3", "PUT", object, "Accept-Encoding: identity\nExpect: 100-continue\nx-amz-checksum-crc32: NhCmhg==\nx-amz-sdk-checksum-algorithm: CRC32\nContent-Length: 5\n" + botocore},
}

const (
	object         = "/project-00000/team/2026/11/report.csv"
	goSignature    = "Authorization\nX-Amz-Content-Sha256\nX-Amz-Date"
	plainSignature = "x-amz-date\nx-amz-content-sha256\nauthorization"
	attempt        = "amz-sdk-invocation-id: 95ddd45c-9390-4be6-9457-9de44e6cf273\namz-sdk-request: attempt=1"

	goSDK = "User-Agent: aws-sdk-go-v2/1.47.7 ua/2.1 os/linux lang/go#1.26.8 md/GOOS#linux md/GOARCH#amd64 api/s3#1.114.8 m/E,e\nAccept-Encoding: identity\n" +
		"Amz-Sdk-Invocation-Id: 95ddd45c-9390-4be6-9457-9de44e6cf273\nAmz-Sdk-Request: attempt=1; max=3\n" + goSignature
	botocore = "User-Agent: Boto3/1.43.11 md/Botocore#1.43.11 ua/2.1 os/linux#6.18 md/arch#x86_64 lang/python#3.11.7 Botocore/1.43.11\n" +
		"X-Amz-Date\nX-Amz-Content-SHA256\nAuthorization\n" + attempt
)

// clients returns an operation that authorizes the requests in [sent] in turn, or does only their cryptography.
func newClientsWork(cryptography bool) (measure.Work, func() error, error) {
	p, host, err := bench.Inhabit(context.Background(), workload.Config{Seed: 1, Keys: len(sent), Statements: []int{10}})
	if err != nil {
		return measure.Work{}, nil, err
	}
	works := make([]measure.Work, len(sent))
	for i := range sent {
		r, q, err := signClientRequest(i, sigv4.Credentials{AccessKeyID: p.Key(i), Secret: p.Secret(p.Key(i))})
		if err != nil {
			return measure.Work{}, host.Close, err
		}
		if cryptography {
			// A canonical request of that length, without a query.
			r.URL.Path, r.URL.RawQuery = r.URL.Path+strings.Repeat("-", len(r.URL.RawQuery)), ""
			works[i] = bench.Floor(r)
		} else if works[i], err = bench.Authorization(host.Authorizer, q); err != nil {
			return measure.Work{}, host.Close, fmt.Errorf("%s: %w", sent[i].client, err)
		}
	}
	next := 0
	return measure.Work{Do: func(n int) {
		for range n {
			works[next%len(works)].Do(1)
			next++
		}
	}}, host.Close, nil
}

// send signs the i-th request, and also returns the authorization request that an S3 server would send for it.
func signClientRequest(i int, as sigv4.Credentials) (*http.Request, *sidecar.Request, error) {
	c := sent[i]
	r, err := http.NewRequest(c.method, "https://s3.example.com"+c.target, nil)
	if err != nil {
		return nil, nil, err
	}
	fields := strings.Split(c.fields, "\n")
	for _, field := range fields {
		if name, value, given := strings.Cut(field, ": "); given {
			r.Header.Set(name, value)
		}
	}
	if err := sigv4.Sign(r, as, workload.Region, sigv4.S3, sigv4.UnsignedPayload, iam.At(time.Now())); err != nil {
		return nil, nil, err
	}
	q := &sidecar.Request{Method: c.method, Target: c.target, Remote: netip.MustParseAddr("10.20.30.40"), Secure: true, TLSVersion: "1.3",
		Headers: []protocol.Pair{{Name: "Host", Value: r.Host}}}
	for _, field := range fields {
		name, _, _ := strings.Cut(field, ": ")
		q.Headers = append(q.Headers, protocol.Pair{Name: name, Value: r.Header.Get(name)})
	}
	return r, q, nil
}
