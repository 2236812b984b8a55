package authz

// The short way of [CompiledPolicies.DecideTo], for callers with identity policies alone, saves 4 % of the instructions of an
// answer to mixed traffic.

// CompiledPolicies are all policies of one principal: immutable, and shared by all
// principals with the same policies. Bucket policies are not among them.
type CompiledPolicies struct {
	identity, parent, boundary, session *set
	serviceControl                      []*set
	// plain is true if there are no policies but the identity's, as for most.
	plain bool
}

// Authority is the former name of [CompiledPolicies].
type Authority = CompiledPolicies

// BucketPolicy is a compiled bucket policy.
type BucketPolicy struct{ set *set }

// set is the policies of one layer.
type set struct {
	serial uint64
	// documents are kept so that the compiler finds them again.
	documents []*document
	names     []string
	// parts are asked one after the other: one for each document while there are
	// few, so that sets share them, or one for all.
	parts []setPart
}

type setPart struct {
	index *index
	// first is the position in the set of the part's first document.
	first int32
}

// Decide answers a request: an explicit Deny of any layer, else what the layers
// allow together. The bucket's policy may be nil. A nil receiver has no
// policies, as anonymous callers. Of S3 actions Decide allocates nothing.
func (c *CompiledPolicies) Decide(r *Request, bucket *BucketPolicy) (d Decision) {
	c.DecideTo(&d, r, bucket)
	return d
}

// DecideTo is Decide into the caller's memory, whatever is there.
func (c *CompiledPolicies) DecideTo(d *Decision, r *Request, bucket *BucketPolicy) {
	*d = Decision{}
	if bucket != nil || c == nil || !c.plain || !r.Principal.Type.plain() || !r.sameOwner() {
		c.combine(r, bucket, d)
		return
	}
	var e engine
	e.prepare(r)
	switch denied := !e.ask(c.identity); {
	case denied, e.says.allowed == yes && !e.openDeny:
		e.says.name(denied, IdentityLayer, c.identity, d)
	case e.says.allowed == no:
		d.Layer, d.Statement = IdentityLayer, -1
	default:
		d.Effect, d.Statement, d.Missing = Need, -1, e.missing|e.says.missing
	}
}

// plain reports whether a caller may do what its own policies allow, and no more.
func (t PrincipalType) plain() bool { return t == User || t == AssumedRole }

// sameOwner reports whether the resource belongs to the caller's account.
func (r *Request) sameOwner() bool {
	return r.ResourceAccount == "" || r.ResourceAccount == r.Principal.Account
}
