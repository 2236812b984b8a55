package bench

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/xml"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench/load"
	"github.com/doorward/doorward/iam"
)

// API calls the IAM and STS actions of a store, as an SDK does: signed, over
// connections that are kept.
type API struct {
	endpoint string
	iam, sts *sigv4.Signer
	http     *load.HTTP
}

// NewAPI returns a caller of the store at endpoint for so many workers.
func NewAPI(endpoint string, creds sigv4.Credentials, workers int) (*API, error) {
	u, err := url.Parse(endpoint)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return nil, fmt.Errorf("endpoint %q: want a URL such as http://127.0.0.1:8470", endpoint)
	}
	return &API{
		u.Scheme + "://" + u.Host + "/", sigv4.NewSigner(creds, "us-east-1", "iam"), sigv4.NewSigner(creds, "us-east-1", "sts"), load.NewHTTP(u, workers),
	}, nil
}

// Close ends the connections.
func (a *API) Close() { a.http.Close() }

// Call calls an action of the service iam or sts and decodes the answer, if into is
// not nil.
func (a *API) Call(ctx context.Context, service sigv4.Service, action string, into any, parameters ...string) error {
	request, err := a.signed(service, action, parameters)
	if err != nil {
		return err
	}
	answer, err := a.send(ctx, action, request)
	if err != nil || into == nil {
		return err
	}
	return xml.Unmarshal(answer, into)
}

// signed returns a call as it goes over the wire.
func (a *API) signed(service sigv4.Service, action string, parameters []string) ([]byte, error) {
	signer, version := a.iam, "2010-05-08"
	if service == "sts" {
		signer, version = a.sts, "2011-06-15"
	}
	form := url.Values{"Action": {action}, "Version": {version}}
	for i := 0; i+1 < len(parameters); i += 2 {
		form.Set(parameters[i], parameters[i+1])
	}
	body := form.Encode()
	r, err := http.NewRequest(http.MethodPost, a.endpoint, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded; charset=utf-8")
	r.Header.Set("User-Agent", "doorward-bench")
	r.Header.Set("Amz-Sdk-Invocation-Id", rand.Text())
	if err := signer.Sign(r, sigv4.HexBody([]byte(body)), iam.At(time.Now())); err != nil {
		return nil, err
	}
	var text bytes.Buffer
	err = r.Write(&text)
	return text.Bytes(), err
}

func (a *API) send(ctx context.Context, action string, request []byte) ([]byte, error) {
	answer, text, err := a.http.Do(ctx, func(to io.Writer) error {
		_, err := to.Write(request)
		return err
	})
	if err == nil && answer.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s: %s", action, answer.Status, text)
	}
	return text, err
}

// signedAhead is how many calls of a door are signed before their time counts. Clients that
// sign while they share the processors of the store took a fifteenth of its rate.
const signedAhead = 1 << 15

// Door calls one action, with parameters that are new each time.
func (a *API) Door(ctx context.Context, name string, service sigv4.Service, action string, parameters func() []string) Door {
	var ahead [][]byte
	var next atomic.Uint64
	return Door{Name: name,
		Ready: func() (err error) {
			ahead = make([][]byte, signedAhead)
			next.Store(0)
			for i := range ahead {
				if ahead[i], err = a.signed(service, action, parameters()); err != nil {
					break
				}
			}
			return err
		},
		Ask: func(int, uint64) (err error) {
			var request []byte
			if i := next.Add(1) - 1; i < uint64(len(ahead)) {
				request = ahead[i]
			} else if request, err = a.signed(service, action, parameters()); err != nil {
				return err
			}
			_, err = a.send(ctx, action, request)
			return err
		}}
}
