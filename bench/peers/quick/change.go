package quick

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/doorward/doorward/api"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench/measure"
	"github.com/doorward/doorward/bench/workload"
	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/store/storetest"
)

// These works are calls at a node in this process: CreateUser, and AssumeRole with a session policy.
const change, assumeRole = "change", "assume-role"

// isCall reports whether a work calls a node. The node's timers make its instructions vary, so only its memory is counted.
func isCall(name string) bool { return name == change || name == assumeRole }

func encodeCreateUser(n int) string {
	return fmt.Sprintf("Action=CreateUser&Version=2010-05-08&UserName=user-%06d", n)
}

func encodeAssumeRole(n int) string {
	return "Action=AssumeRole&Version=2011-06-15&RoleSessionName=job&Policy=" + url.QueryEscape(workload.TablePolicy(fmt.Sprintf("table-%06d", n)))
}

// newCallWork returns an operation that calls a node. encode returns the form of the n-th call.
func newCallWork(service sigv4.Service, encode func(n int) string) (work measure.Work, end func() error, err error) {
	s, err := storetest.Open(storetest.Config{Node: omitLogs, NoAPI: true})
	if err != nil {
		return work, nil, err
	}
	handler, err := api.New(call.Config{Store: s.Cluster, Secrets: s.Cluster, Tokens: s.Cluster, Limits: call.Limits{Requests: -1}})
	calls := 0
	work.Do = func(n int) {
		for range n {
			calls++
			form := encode(calls)
			r, err := http.NewRequest(http.MethodPost, "http://127.0.0.1/", strings.NewReader(form))
			if err == nil {
				r.RequestURI, r.RemoteAddr, r.Header["Content-Type"] = "/", "10.20.30.40:5000", []string{"application/x-www-form-urlencoded"}
				err = sigv4.Sign(r, s.Root, "us-east-1", service, sigv4.HexBody([]byte(form)), iam.At(time.Now()))
			}
			out := statusRecorder{header: http.Header{}, status: http.StatusOK}
			handler.ServeHTTP(&out, r)
			if err != nil || out.status != http.StatusOK {
				panic(fmt.Sprintf("%s: %v: %d %s", form, err, out.status, out.text))
			}
		}
	}
	return work, s.Close, err
}

// omitLogs leaves out the audit log and the history, which the recorded counts do not include.
func omitLogs(c *cluster.Config) { c.Audit, c.History = nil, nil }
