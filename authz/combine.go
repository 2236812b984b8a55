package authz

// panel hears every layer that speaks on a request, one after the other.
type panel struct {
	engine
	policies *CompiledPolicies
	// layer is the one that is being asked, and set its documents.
	layer Layer
	set   *set
	// verdicts are those of the layers but the bucket policy.
	verdicts [ResourceLayer]verdict
}

// combine decides where more than the identity policies may have a say, in the
// manner of [Reference]: by the rules for one account and across accounts.
func (c *CompiledPolicies) combine(r *Request, bucket *BucketPolicy, d *Decision) {
	if c == nil {
		c = &CompiledPolicies{}
	}
	p := panel{policies: c}
	p.prepare(r)
	p.bounded = c.boundary != nil
	if !p.ask(bucket) {
		p.says.name(true, p.layer, p.set, d)
		return
	}
	s := p.standing(r.hasSameOwner())
	switch allowed := s.allowed(p.request.Principal.Type); {
	case allowed == no:
		d.Layer, d.Statement = s.refusing(p.request.Principal.Type), -1
	case allowed == unknown:
		d.Effect, d.Statement, d.Missing = Need, -1, p.missing|p.openAllow(&s)
	case p.openDeny:
		d.Effect, d.Statement, d.Missing = Need, -1, p.missing
	default:
		p.grant(&s, bucket, d)
	}
}

// ask shows the request to every layer that speaks on it. It returns false as
// soon as one denies.
func (p *panel) ask(bucket *BucketPolicy) bool {
	a, who := p.policies, p.request.Principal.Type
	if !who.outside() && !p.askServiceControl() {
		return false
	}
	if !who.outside() && who != Root {
		ok := p.askLayer(IdentityLayer, a.identity) && p.askLayer(ParentLayer, a.parent) &&
			p.askLayer(BoundaryLayer, a.boundary) && p.askLayer(SessionLayer, a.session)
		if !ok {
			return false
		}
	}
	p.granted = [len(p.granted)]verdict{} // only a bucket policy grants
	if bucket == nil || p.request.keepsPolicy() {
		return true
	}
	p.layer, p.set, p.says = ResourceLayer, bucket.set, verdict{}
	return p.engine.ask(bucket.set)
}

// askServiceControl shows the request to each level; all of them have to allow.
func (p *panel) askServiceControl() bool {
	all := verdict{allowed: yes}
	v := &p.verdicts[ServiceControlLayer]
	for _, level := range p.policies.serviceControl {
		if !p.askLayer(ServiceControlLayer, level) {
			return false
		}
		all.allowed = min(all.allowed, v.allowed)
		all.missing |= v.missing
	}
	*v = all
	return true
}

// askLayer shows the request to the documents of a layer without principals; nil is
// one that is not there.
func (p *panel) askLayer(layer Layer, s *set) bool {
	if s == nil {
		return true
	}
	p.layer, p.set, p.says = layer, s, verdict{}
	ok := p.engine.ask(s)
	p.verdicts[layer] = p.says
	return ok
}

// standing is how a request stands with each limit. Index g of resource says
// whether the bucket policy names the caller at least as strongly as g.
type standing struct {
	serviceControl, narrowing, identity, boundary, session truth
	resource                                               [sessionGrant + 1]truth
	sameOwner                                              bool
	// own is the layer that identity is about: a service account's is its user's.
	own Layer
}

// standing sums up what the layers have said.
func (p *panel) standing(sameOwner bool) standing {
	s := standing{
		serviceControl: p.verdicts[ServiceControlLayer].allowed,
		narrowing:      yes,
		own:            IdentityLayer,
		identity:       p.verdicts[IdentityLayer].allowed,
		boundary:       yes,
		session:        truthOf(p.request.Principal.Type != FederatedUser),
		sameOwner:      sameOwner,
	}
	if p.policies.parent != nil {
		s.narrowing, s.identity, s.own = s.identity, p.verdicts[ParentLayer].allowed, ParentLayer
	}
	if p.policies.boundary != nil {
		s.boundary = p.verdicts[BoundaryLayer].allowed
	}
	if p.policies.session != nil {
		s.session = p.verdicts[SessionLayer].allowed
	}
	for g := sessionGrant; g >= accountGrant; g-- {
		s.resource[g] = p.granted[g].allowed
		if g < sessionGrant {
			s.resource[g] = max(s.resource[g], s.resource[g+1])
		}
	}
	return s
}

func (s *standing) allowed(who PrincipalType) truth {
	switch {
	case who.outside():
		return s.resource[accountGrant]
	case who == Root:
		return min(s.serviceControl, max(s.resource[accountGrant], truthOf(s.sameOwner)))
	case !s.sameOwner:
		return min(s.serviceControl, s.narrowing, s.identity, s.boundary, s.session, s.resource[accountGrant])
	}
	// Each line passes by one limit less.
	let := s.resource[roleGrant]
	let = max(s.resource[userGrant], min(max(let, s.identity), s.boundary))
	let = max(s.resource[sessionGrant], min(let, s.session))
	return min(s.serviceControl, s.narrowing, let)
}

// refusing is the first layer that does not allow.
func (s *standing) refusing(who PrincipalType) Layer {
	user := !who.outside() && who != Root
	switch {
	case !who.outside() && s.serviceControl == no:
		return ServiceControlLayer
	case user && s.narrowing == no:
		return IdentityLayer
	case user && s.identity == no:
		return s.own
	case user && s.boundary == no:
		return BoundaryLayer
	case user && s.session == no:
		return SessionLayer
	}
	return ResourceLayer
}

// openAllow collects the facts behind every layer whose Allow is open.
func (p *panel) openAllow(s *standing) (missing Facts) {
	for i := range p.verdicts {
		if p.verdicts[i].allowed == unknown {
			missing |= p.verdicts[i].missing
		}
	}
	for g := range p.granted {
		if p.granted[g].allowed == unknown && s.resource[g] == unknown {
			missing |= p.granted[g].missing
		}
	}
	return missing
}

// grant names the statement that lets an allowed request in: of the identity
// policies where they are enough, else of the bucket policy.
func (p *panel) grant(s *standing, bucket *BucketPolicy, d *Decision) {
	least := accountGrant
	switch who := p.request.Principal.Type; {
	case who == Root && s.sameOwner:
		d.Effect, d.Layer, d.Statement = Allow, RootLayer, -1
		return
	case who == Root || who.outside():
	case min(s.identity, s.boundary, s.session) == yes:
		p.verdicts[IdentityLayer].name(false, IdentityLayer, p.policies.identity, d)
		return
	case s.session != yes:
		least = sessionGrant
	case s.boundary != yes:
		least = userGrant
	default:
		least = roleGrant
	}
	for p.granted[least].allowed != yes {
		least++
	}
	p.granted[least].name(false, ResourceLayer, bucket.set, d)
}
