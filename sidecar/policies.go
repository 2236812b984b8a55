package sidecar

import (
	"sync"

	"github.com/doorward/doorward/authz"
)

// policies are those of a principal, compiled once and used for every request. They do
// not change.
type policies struct {
	all *authz.CompiledPolicies
	// For S3 servers that keep bucket policies themselves: what a bucket policy may
	// add to, and what cuts even that. limit is nil if nothing does.
	own, limit *authz.CompiledPolicies
}

// noPolicies are those of an anonymous caller: only a bucket policy can allow.
var noPolicies = new(authz.CompiledPolicies)

// compiler compiles policies; equal ones give one object.
type compiler struct {
	mu    sync.Mutex
	authz *authz.Compiler
}

func newCompiler() *compiler { return &compiler{authz: authz.NewCompiler()} }

func (c *compiler) compile(p authz.Policies, kind authz.PrincipalType) policies {
	own, limit, limited := halves(p, kind)
	c.mu.Lock()
	defer c.mu.Unlock()
	compiled := policies{all: c.authz.Compile(p), own: c.authz.Compile(own)}
	if limited {
		compiled.limit = c.authz.Compile(limit)
	}
	return compiled
}

// halves takes policies apart into those that a bucket policy may add to and those
// that cut even its grant: the session policies, a service account's own policy,
// and the boundary of a role (IAM user guide, "Policy evaluation for requests
// within a single account").
func halves(own authz.Policies, kind authz.PrincipalType) (_, limit authz.Policies, limited bool) {
	if own.Parent != nil {
		limit.Identity, own.Identity, own.Parent = own.Identity, *own.Parent, nil
		limited = true
	}
	if own.Session != nil {
		if limited {
			limit.Session = own.Session
		} else {
			limit.Identity = *own.Session
		}
		own.Session, limited = nil, true
	}
	if own.Boundary != nil && kind == authz.AssumedRole {
		if !limited {
			limit.Identity = authz.PolicySet{{Name: "all", Document: everything}}
		}
		limit.Boundary, limited = own.Boundary, true
	}
	return own, limit, limited
}

const everything = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"*","Resource":"*"}]}`
