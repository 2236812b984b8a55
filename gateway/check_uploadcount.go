package gateway

import (
	"cmp"
	"net/http"
	"sync"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// Each streamed upload holds a draft and a buffer at a file server for as long as its client wants. The lower limit of a user or
// role leaves room for the rest of its account.
const (
	maxAccountUploads   = 4096
	maxPrincipalUploads = maxAccountUploads * 3 / 4
)

var errTooManyUploads = newS3Error(sigv4.SlowDown, http.StatusServiceUnavailable, "Please reduce your request rate: your user, role or account has too many running uploads.")

// uploader is a user or role, or the anonymous callers of an account's buckets.
type uploader struct {
	account   iam.AccountID
	principal iam.ARN
}

func (x *exchange) identifyUploader() uploader {
	d := &x.decision
	return uploader{cmp.Or(d.Account, d.BucketAccount), cmp.Or(d.Parent, d.Principal)}
}

// runningUploads counts the streamed uploads to one server. The zero value is ready to use.
type runningUploads struct {
	mu         sync.Mutex
	accounts   map[iam.AccountID]int
	principals map[uploader]int
}

// begin must be followed by end if it returns true.
func (r *runningUploads) begin(u uploader) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.accounts[u.account] >= maxAccountUploads || r.principals[u] >= maxPrincipalUploads {
		return false
	}
	if r.accounts == nil {
		r.accounts, r.principals = map[iam.AccountID]int{}, map[uploader]int{}
	}
	r.accounts[u.account]++
	r.principals[u]++
	return true
}

func (r *runningUploads) end(u uploader) {
	r.mu.Lock()
	defer r.mu.Unlock()
	decrement(r.accounts, u.account)
	decrement(r.principals, u)
}

func decrement[K comparable](counts map[K]int, key K) {
	counts[key]--
	if counts[key] == 0 {
		delete(counts, key)
	}
}
