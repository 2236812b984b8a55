package versitygw

import (
	"context"
	"slices"
	"strings"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/protocol"
)

type versionQuestion struct{}

type versionAnswer struct {
	Protocol  int    `json:"protocol"`
	MinClient int    `json:"minClient"`
	Version   string `json:"serverVersion,omitempty"`
	AccountID string `json:"accountId,omitempty"`
}

// version is asked once, when the gateway starts.
func (h *Handler) version(context.Context, *versionQuestion) (*versionAnswer, error) {
	account, err := h.authorizer.Account()
	if err != nil {
		return nil, err
	}
	return &versionAnswer{protocolVersion, protocolVersion, h.config.Version, string(account)}, nil
}

type keyQuestion struct {
	AccessKeyID  iam.AccessKeyID `json:"accessKeyId"`
	SessionToken string          `json:"sessionToken"`
	Date         string          `json:"date"`
	Region       string          `json:"region"`
	Service      string          `json:"service"`
}

type keyAnswer struct {
	DerivedKey   []byte `json:"derivedKey"`
	PrincipalARN string `json:"principalArn,omitempty"`
	RoleARN      string `json:"roleArn,omitempty"`
}

// signingKey gives the gateway what it verifies a signature with: one key for one
// day and region of S3, worth no more than that.
func (h *Handler) signingKey(ctx context.Context, q *keyQuestion) (*keyAnswer, error) {
	scope := sigv4.Scope{Date: q.Date, Region: q.Region, Service: sigv4.Service(q.Service)}
	held, err := h.authorizer.SigningKey(ctx, q.AccessKeyID, q.SessionToken, scope, 0)
	if err != nil {
		return nil, aboutClient(err)
	}
	return &keyAnswer{held.Key[:], string(held.Principal), string(held.Role)}, nil
}

type policyQuestion struct {
	AccessKeyID  iam.AccessKeyID     `json:"accessKeyId"`
	SessionToken string              `json:"sessionToken"`
	Actions      []string            `json:"actions"`
	Resources    []string            `json:"resources"`
	Condition    map[string][]string `json:"condition"`
	Region       string              `json:"region"`
}

type policyAnswer struct {
	Decisions        [][]string `json:"decisions"`
	SessionDecisions [][]string `json:"sessionDecisions,omitempty"`
	HasSessionPolicy bool       `json:"hasSessionPolicy,omitempty"`
	PrincipalARN     string     `json:"principalArn,omitempty"`
}

// evaluate decides about every action on every resource. The gateway combines the
// first matrix with its bucket policy and lets the second cut the result.
func (h *Handler) evaluate(ctx context.Context, q *policyQuestion) (*policyAnswer, error) {
	if len(q.Actions) == 0 || len(q.Resources) == 0 {
		return nil, malformed("want at least one action and one resource")
	}
	if q.hasInvalidVersion() {
		return q.denyAll(), nil
	}
	var d sidecar.Decision
	inspection, err := h.authorizer.Inspect(ctx, &sidecar.Question{
		AccessKey: q.AccessKeyID, Token: q.SessionToken, Conditions: q.conditions(), Told: told, Region: q.Region,
	}, &d)
	if err != nil {
		return nil, aboutClient(err)
	}
	defer inspection.Close()
	result := &policyAnswer{PrincipalARN: string(inspection.Principal())}
	for _, resource := range q.Resources {
		own, limit := make([]string, len(q.Actions)), make([]string, len(q.Actions))
		for at, action := range q.Actions {
			own[at], limit[at], result.HasSessionPolicy = q.decide(inspection, action, resource)
		}
		result.Decisions = append(result.Decisions, own)
		result.SessionDecisions = append(result.SessionDecisions, limit)
	}
	if !result.HasSessionPolicy {
		result.SessionDecisions = nil
	}
	return result, nil
}

// hasInvalidVersion reports whether the request or a copy source has a malformed version ID, which versitygw would use as a
// path. It does not send upload IDs, or the version IDs in the body of DeleteObjects.
func (q *policyQuestion) hasInvalidVersion() bool {
	versions := slices.Clone(q.Condition[s3.KeyVersionID.Name()])
	for _, resource := range q.Resources {
		_, version, _ := strings.Cut(resource, versionMark)
		versions = append(versions, version)
	}
	return slices.ContainsFunc(versions, func(id string) bool { return s3.CheckID("versionId", id) != nil })
}

// denyAll returns an explicit denial of every action on every resource.
func (q *policyQuestion) denyAll() *policyAnswer {
	return &policyAnswer{Decisions: slices.Repeat([][]string{slices.Repeat([]string{deny}, len(q.Actions))}, len(q.Resources))}
}

// shares reports whether the request has an ACL that gives something to others.
func (q *policyQuestion) shares() bool {
	canned := q.Condition[s3.KeyACL.Name()]
	return len(canned) > 0 && canned[0] != "private"
}

// decide answers about one action and resource, and says whether there is a session policy. An upload by a browser's
// form is asked about with the name of the bucket alone, so that it has to be allowed for each object in it.
func (q *policyQuestion) decide(inspection sidecar.Inspection, action, resource string) (own, limit string, limited bool) {
	own, limit = allow, allow
	ask := func(action, resource string) {
		v := inspection.Ask(action, resource)
		ownWord, limitWord := words(&v)
		if ownWord == noMatch && !v.Foreign {
			inspection.RecordDeferred(action, resource)
		}
		own, limit, limited = stricter(own, ownWord), stricter(limit, limitWord), v.Limited
	}
	objects, complete := inspection.Objects(action, resource)
	for _, object := range objects {
		ask(action, object)
	}
	if !complete {
		own = deny
	}
	if object, copied := sourceVersion(action, resource); copied {
		ask(s3.GetObjectVersion.Name(), object)
	}
	switch {
	case strings.EqualFold(action, s3.CreateBucket.Name()) && q.shares():
		v := inspection.Ask(s3.PutBucketAcl.Name(), resource)
		own = stricter(own, word(v.Own)) // for the bucket will be of the caller's account
		if v.Limited {
			limit = stricter(limit, word(v.Limit))
		}
	case strings.EqualFold(action, s3.GetObjectAttributes.Name()):
		ask(s3.GetObject.Name(), resource)
	case strings.EqualFold(action, s3.GetObjectVersionAttributes.Name()):
		ask(s3.GetObjectVersion.Name(), resource)
	}
	return own, limit, limited
}

// The protocol's words for a decision. no_match is what the gateway's bucket policy may still allow.
const (
	allow   = "allow"
	deny    = "deny"
	noMatch = "no_match"
)

// words says what the gateway has to add to its own bucket policy, and what limits both.
func words(v *sidecar.Verdict) (own, limit string) {
	switch {
	case v.Whole.Effect == authz.Allow:
		return allow, allow
	case v.Whole.Effect == authz.Need || v.Whole.Explicit:
		return deny, deny
	case !v.Foreign:
		return word(v.Own), word(v.Limit)
	case v.Own.Effect == authz.Allow: // and the bucket's policy has to allow it, too
		return noMatch, word(v.Limit)
	}
	return deny, deny
}

// word is the word for one half. A guard rail that does not allow, or a decision that turns on what
// nobody here knows, is a deny.
func word(d authz.Decision) string {
	switch {
	case d.Effect == authz.Allow:
		return allow
	case d.Effect == authz.Deny && !d.Explicit && d.Layer != authz.ServiceControlLayer:
		return noMatch
	}
	return deny
}

// versionMark stands between the key and the version of an object that a copy reads.
const versionMark = "?versionId="

// sourceVersion returns the object of which a copy reads a version: the gateway asks for it
// with the version still in the key.
func sourceVersion(action, resource string) (object string, ok bool) {
	object, _, ok = strings.Cut(resource, versionMark)
	return object, ok && strings.EqualFold(action, "s3:GetObject")
}

// stricter returns the word that lets less pass.
func stricter(a, b string) string {
	if a == deny || b == allow {
		return a
	}
	return b
}

// told reports whether the gateway states a condition key whenever the request has it.
func told(key string) bool {
	switch key {
	case "aws:UserAgent", "aws:Referer", "s3:prefix", "s3:delimiter", "s3:max-keys", "s3:x-amz-acl", "s3:VersionId":
		return true
	}
	return false
}

// conditions makes a list of the condition context. The gateway knows one version of signatures only. Its s3:VersionId is
// a parameter of the request, which means nothing if the version is that of a copy's source or stands in a list.
func (q *policyQuestion) conditions() []protocol.Pair {
	list := []protocol.Pair{{Name: "s3:signatureversion", Value: sigv4.HMACSHA256.String()}}
	_, version, copied := strings.Cut(q.Resources[0], versionMark)
	elsewhere := copied || strings.EqualFold(q.Actions[0], s3.DeleteObjectVersion.Name())
	if copied && len(q.Resources) == 1 {
		list = append(list, protocol.Pair{Name: s3.KeyVersionID.Name(), Value: version})
	}
	for name, values := range q.Condition {
		if elsewhere && strings.EqualFold(name, s3.KeyVersionID.Name()) {
			continue
		}
		for _, value := range values {
			list = append(list, protocol.Pair{Name: name, Value: value})
		}
	}
	return list
}

type identityQuestion struct {
	AccessKeyIDs []iam.AccessKeyID `json:"accessKeyIds"`
}

type identityAnswer struct {
	Identities []identity `json:"identities"`
}

type identity struct {
	Found        bool   `json:"found"`
	Kind         string `json:"kind,omitempty"`
	PrincipalARN string `json:"principalArn,omitempty"`
}

// identities tells whose some access keys are, in the order of the question.
func (h *Handler) identities(ctx context.Context, q *identityQuestion) (*identityAnswer, error) {
	result := &identityAnswer{Identities: make([]identity, len(q.AccessKeyIDs))}
	for at, id := range q.AccessKeyIDs {
		found, err := h.authorizer.Identify(ctx, id)
		switch {
		case err != nil:
			return nil, err
		case found.Found && found.Session:
			result.Identities[at] = identity{true, "session", string(found.Principal)}
		case found.Found:
			result.Identities[at] = identity{true, "user", string(found.Principal)}
		}
	}
	return result, nil
}

type principalQuestion struct {
	Principals []string `json:"principals"`
}

type principalAnswer struct {
	Invalid []string `json:"invalid"`
}

// principals returns those that no bucket policy may name, because there is nobody
// of that name. Of those that there are, nothing is told.
func (h *Handler) principals(ctx context.Context, q *principalQuestion) (*principalAnswer, error) {
	result := &principalAnswer{Invalid: []string{}}
	for _, p := range q.Principals {
		exists, err := h.authorizer.PrincipalExists(ctx, p)
		if err != nil {
			return nil, err
		}
		if !exists {
			result.Invalid = append(result.Invalid, strings.Clone(p))
		}
	}
	return result, nil
}
