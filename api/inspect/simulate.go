package inspect

import (
	"slices"
	"strconv"
	"strings"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

var (
	SourceARN     = form.Param{Name: "PolicySourceArn", Presence: form.NotNull, Min: 20, Max: 2048}
	CallerARN     = form.Param{Name: "CallerArn", Min: 1, Max: 2048}
	PolicyInput   = form.Param{Name: "PolicyInputList", Kind: form.List}
	actionNames   = form.Param{Name: "ActionNames", Kind: form.List, Presence: form.NotNull, Max: 1000}
	resourceARNs  = form.Param{Name: "ResourceArns", Kind: form.List, Max: 1000}
	boundaryInput = form.Param{Name: "PermissionsBoundaryPolicyInputList", Kind: form.List, Max: 1}
	contextInput  = form.Param{Name: "ContextEntries", Kind: form.Structs, Fields: []string{"ContextKeyName", "ContextKeyType", "ContextKeyValues.member"}}
	resourceInput = form.Param{Name: "ResourcePolicy", Min: 1, Max: form.MaxDocument}
	resourceOwner = form.Param{Name: "ResourceOwner", Min: 1, Max: 2048}
	handling      = form.Param{Name: "ResourceHandlingOption", Min: 1, Max: 64}
)

// Simulation is the parameters that both simulators take.
var Simulation = []form.Param{
	PolicyInput, actionNames, resourceARNs, boundaryInput, contextInput, resourceInput, resourceOwner, handling, form.Marker, form.MaxItems,
}

// maxSimulated bounds the questions of one call, actions times resources.
const maxSimulated = 10_000

// Simulated is the user, group or role whose policies are asked about.
func Simulated(c *call.Call) []call.Target {
	e, err := source(c)
	if err != nil {
		return call.On(call.Target{ARN: iam.ARN(c.Form["PolicySourceArn"])})
	}
	return call.On(entity.TargetOf(e))
}

// source finds the entity of the PolicySourceArn parameter.
func source(c *call.Call) (entity.Holder, error) {
	return entityAt(c, iam.ARN(c.Form["PolicySourceArn"]))
}

// entityAt finds the user, group or role of the caller's account that has an ARN.
func entityAt(c *call.Call, arn iam.ARN) (entity.Holder, error) {
	kindName, _, _ := strings.Cut(arn.Resource(), "/")
	kinds := map[string]iam.Kind{"user": iam.KindUser, "group": iam.KindGroup, "role": iam.KindRole}
	if kind, ok := kinds[kindName]; ok && arn.Account() == c.Caller.Account {
		if e, err := entity.Lookup(c, kind, entity.LastSegment(arn)); err == nil && e.ARN == arn {
			return e, nil
		}
	}
	return entity.Holder{}, iam.Errorf(iam.NoSuchEntity, "The entity %s cannot be found.", arn)
}

type statementXML struct {
	SourcePolicyID   string `xml:"SourcePolicyId"`
	SourcePolicyType string
	StartPosition    positionXML
	EndPosition      positionXML
}

type positionXML struct{ Line, Column int }

type boundaryDetailXML struct{ AllowedByPermissionsBoundary bool }

// evaluationXML is the answer to one question. AWS repeats it as the only one of the
// results by resource.
type evaluationXML struct {
	EvalActionName   string
	EvalResourceName string
	EvalDecision     string
	evidenceXML
	OrganizationsDecisionDetail *organizationsDetailXML
	ResourceSpecificResults     form.ListOf[resourceResultXML]
}

type resourceResultXML struct {
	EvalResourceName     string
	EvalResourceDecision string
	evidenceXML
}

// evidenceXML is what a decision rests on.
type evidenceXML struct {
	MatchedStatements                 form.ListOf[statementXML]
	MissingContextValues              form.ListOf[string]
	PermissionsBoundaryDecisionDetail *boundaryDetailXML
	// EvalDecisionDetails is nil for the resource *, and empty within one account (IAM API reference, EvaluationResult).
	EvalDecisionDetails *decisionDetailsXML
}

type organizationsDetailXML struct{ AllowedByOrganizations bool }

// decisionDetailsXML is a map as the Query services write it.
type decisionDetailsXML struct {
	Entries []decisionDetailXML `xml:"entry"`
}

type decisionDetailXML struct {
	PolicyType string `xml:"key"`
	Decision   string `xml:"value"`
}

// question is one simulated request. Its number orders the pages, as text.
type question struct{ action, resource, number string }

func SimulatePrincipalPolicy(c *call.Call) (any, error) {
	e, err := source(c)
	if err != nil {
		return nil, err
	}
	policies, principal := entity.PoliciesOf(c, e)
	return simulate(c, policies, principal)
}

func SimulateCustomPolicy(c *call.Call) (any, error) {
	return simulate(c, authz.Policies{}, authz.Principal{
		Type: authz.User, Account: c.Caller.Account, ARN: c.Caller.Account.Root(),
	})
}

// simulate asks the reference evaluator each question of the call.
func simulate(c *call.Call, policies authz.Policies, principal authz.Principal) (any, error) {
	if err := simulatedPolicies(c, &policies); err != nil {
		return nil, err
	}
	if arn := iam.ARN(c.Form["CallerArn"]); arn != "" {
		principal.Type, principal.ARN, principal.Account = authz.User, arn, arn.Account()
	}
	resources, err := simulatedResources(c)
	if err != nil {
		return nil, err
	}
	actions := c.Form.List("ActionNames")
	if len(actions)*len(resources) > maxSimulated {
		return nil, iam.Errorf(iam.InvalidInput, "%d actions on %d resources exceed the limit of %d simulated requests.", len(actions), len(resources), maxSimulated)
	}
	var questions []question
	for _, a := range actions {
		switch {
		case !strings.Contains(a, ":"):
			return nil, iam.Errorf(iam.InvalidInput, "The action %q has no service prefix, e.g. s3:GetObject.", a)
		case strings.ContainsAny(a, "*?"):
			return nil, iam.Errorf(iam.InvalidInput, "The action %q has a wildcard; name one action, e.g. s3:GetObject.", a)
		}
		warnAction(c, a)
		for _, r := range resources {
			questions = append(questions, question{a, r, strconv.Itoa(1_000_000 + len(questions))})
		}
	}
	numbered := func(q question) string { return q.number }
	shown, end, err := call.PagedSlice(c, questions, numbered, call.Every)
	return struct {
		EvaluationResults form.ListOf[evaluationXML]
		form.Page
	}{form.Listing(shown, func(q question) evaluationXML { return evaluate(c, policies, principal, q) }), end}, err
}

// simulatedResources are the resources that the call asks about.
func simulatedResources(c *call.Call) ([]string, error) {
	var resources []string
	for _, text := range c.Form.List("ResourceArns") {
		resource, err := policy.ResourceNamed(text)
		if err != nil {
			return nil, iam.Errorf(iam.InvalidInput, "The resource %w.", err)
		}
		resources = append(resources, resource)
	}
	if len(resources) == 0 {
		resources = []string{"*"}
	}
	return resources, nil
}

// simulatedPolicies adds the policies that the call brings along.
func simulatedPolicies(c *call.Call, policies *authz.Policies) error {
	for i, text := range c.Form.List("PermissionsBoundaryPolicyInputList") {
		if err := entity.CheckSyntax(policy.Boundary, text); err != nil {
			return err
		}
		policies.Boundary = &authz.Policy{Name: "PermissionsBoundaryPolicyInputList." + strconv.Itoa(i+1), Document: text}
	}
	return addSupplied(policies, c.Form.List("PolicyInputList"), c.Form["ResourcePolicy"])
}

// addSupplied adds identity policies, and a resource policy unless it is empty.
func addSupplied(policies *authz.Policies, identity []string, resource string) error {
	for i, text := range identity {
		if err := entity.CheckSyntax(policy.Identity, text); err != nil {
			return err
		}
		policies.Identity = append(slices.Clip(policies.Identity), authz.Policy{Name: "PolicyInputList." + strconv.Itoa(i+1), Document: text})
	}
	if resource == "" {
		return nil
	}
	policies.Resource = &authz.Policy{Name: "ResourcePolicy", Document: resource}
	return entity.CheckSyntax(policy.Resource, resource)
}

func evaluate(c *call.Call, policies authz.Policies, principal authz.Principal, q question) evaluationXML {
	request := &authz.Request{
		Principal: principal, Action: q.action, Resource: q.resource, ResourceAccount: simulatedOwner(c, q.resource, principal), Context: &authz.Context{},
	}
	supposed(c, request)
	stated(c, request.Context)
	d := authz.Reference(policies, request)
	x := evaluationXML{EvalActionName: q.action, EvalResourceName: q.resource, EvalDecision: decisionType(d)}
	if d.Statement >= 0 {
		x.MatchedStatements.Member = []statementXML{matchedStatement(policies, d)}
	}
	if policies.Boundary != nil {
		x.PermissionsBoundaryDecisionDetail = &boundaryDetailXML{allowedByBoundary(policies, *request)}
	}
	if len(policies.ServiceControl) > 0 {
		x.OrganizationsDecisionDetail = &organizationsDetailXML{allowedByOrganizations(policies, *request)}
	}
	if q.resource != "*" && (x.OrganizationsDecisionDetail == nil || x.OrganizationsDecisionDetail.AllowedByOrganizations) {
		x.EvalDecisionDetails = decisionDetails(policies, *request)
	}
	x.MissingContextValues.Member = missingKeys(policies, request)
	x.ResourceSpecificResults.Member = []resourceResultXML{{q.resource, x.EvalDecision, x.evidenceXML}}
	return x
}

// decisionType is a decision in the words of the IAM API.
func decisionType(d authz.Decision) string {
	switch {
	case d.Allowed():
		return "allowed"
	case d.Explicit:
		return "explicitDeny"
	}
	return "implicitDeny"
}

// decisionDetails says what each of the two accounts decides about a request from one to the other.
func decisionDetails(policies authz.Policies, request authz.Request) *decisionDetailsXML {
	if request.ResourceAccount == request.Principal.Account {
		return &decisionDetailsXML{}
	}
	request.ResourceAccount = request.Principal.Account
	resource := authz.Policies{Resource: policies.Resource}
	policies.Resource, policies.ServiceControl = nil, nil
	return &decisionDetailsXML{[]decisionDetailXML{
		{"IAM Policy", decisionType(authz.Reference(policies, &request))},
		{"Resource Policy", decisionType(authz.Reference(resource, &request))},
	}}
}

// allowedByOrganizations reports whether the service control policies would allow a request.
func allowedByOrganizations(policies authz.Policies, request authz.Request) bool {
	request.ResourceAccount = request.Principal.Account
	everything := authz.PolicySet{{Document: `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"*","Resource":"*"}]}`}}
	return authz.Reference(authz.Policies{Identity: everything, ServiceControl: policies.ServiceControl}, &request).Allowed()
}

// simulatedOwner is the account that a resource belongs to: that of its ARN, or else that
// of ResourceOwner, or else the caller's.
func simulatedOwner(c *call.Call, resource string, principal authz.Principal) iam.AccountID {
	owner := c.Form["ResourceOwner"]
	for _, account := range []iam.AccountID{iam.ARN(resource).Account(), iam.ARN(owner).Account(), iam.AccountID(owner)} {
		if account.Valid() {
			return account
		}
	}
	return principal.Account
}

// allowedByBoundary reports whether the permissions boundary alone would allow a request.
func allowedByBoundary(policies authz.Policies, request authz.Request) bool {
	request.ResourceAccount = request.Principal.Account
	return authz.Reference(authz.Policies{Identity: authz.PolicySet{*policies.Boundary}}, &request).Allowed()
}

// matchedStatement says which statement decided, and where in its policy it stands.
func matchedStatement(policies authz.Policies, d authz.Decision) statementXML {
	x := statementXML{SourcePolicyID: d.Policy, SourcePolicyType: policyTypes[d.Layer]}
	document, found := simulatedDocument(policies, d)
	if !found {
		return x
	}
	statements := policy.ParseStored([]byte(document), policy.Identity).Statements
	if d.Statement < len(statements) {
		from, to := policy.Extent(document, statements[d.Statement].Pos)
		x.StartPosition, x.EndPosition = positionXML(from), positionXML(to)
	}
	return x
}

// simulatedDocument finds the policy that a decision names.
func simulatedDocument(policies authz.Policies, d authz.Decision) (string, bool) {
	all := slices.Clone(policies.Identity)
	for _, p := range []*authz.Policy{policies.Boundary, policies.Resource} {
		if p != nil {
			all = append(all, *p)
		}
	}
	for _, p := range all {
		if p.Name == d.Policy {
			_, document := policy.CutUntil(p.Document)
			return document, true
		}
	}
	return "", false
}

// policyTypes are the names of the IAM API for where a statement stands.
var policyTypes = map[authz.Layer]string{
	authz.IdentityLayer: "IAM Policy", authz.ParentLayer: "IAM Policy", authz.BoundaryLayer: "IAM Permissions Boundary Policy",
	authz.ResourceLayer: "Resource Policy", authz.ServiceControlLayer: "Service Control Policy", authz.SessionLayer: "IAM Policy",
}

// stated adds the condition keys that the call brings along.
func stated(c *call.Call, ctx *authz.Context) {
	for _, m := range c.Form.Members("ContextEntries") {
		name, values := m.Fields["ContextKeyName"], m.Fields.List("ContextKeyValues")
		if strings.HasSuffix(m.Fields["ContextKeyType"], "List") || len(values) != 1 {
			ctx.SetNamedList(name, values)
			continue
		}
		ctx.SetStated(name, values[0])
	}
}

// missingKeys are the condition keys that the policies speak of and the request does
// not have.
func missingKeys(policies authz.Policies, request *authz.Request) []string {
	return slices.DeleteFunc(conditionKeys(policies), func(key string) bool {
		value, _ := request.Context.Lookup(key)
		return value.Present
	})
}

// conditionKeys are the condition keys in the conditions and variables of
// policies, sorted.
func conditionKeys(policies authz.Policies) []string {
	sets := []authz.PolicySet{policies.Identity}
	for _, p := range []*authz.Policy{policies.Boundary, policies.Resource} {
		if p != nil {
			sets = append(sets, authz.PolicySet{*p})
		}
	}
	keys := map[string]string{}
	for _, set := range sets {
		for _, p := range set {
			addConditionKeys(keys, policy.ParseStored([]byte(p.Document), policy.Identity))
		}
	}
	sorted := make([]string, 0, len(keys))
	for _, spelling := range keys {
		sorted = append(sorted, spelling)
	}
	slices.Sort(sorted)
	return sorted
}

func addConditionKeys(keys map[string]string, doc *policy.Document) {
	add := func(key string) {
		if _, ok := keys[strings.ToLower(key)]; !ok && key != "" {
			keys[strings.ToLower(key)] = key
		}
	}
	variables := func(texts []policy.Text) {
		for _, t := range texts {
			for _, name := range variablesIn(t.Value) {
				add(name)
			}
		}
	}
	for _, st := range doc.Statements {
		if doc.HasVariables() {
			variables(st.Resources.List)
		}
		for _, condition := range st.Conditions {
			add(condition.Key.Value)
			if doc.HasVariables() && condition.Operator.Comparison.HasVariables() {
				variables(condition.Values)
			}
		}
	}
}

// variablesIn are the names of the policy variables ${name} and ${name, 'default'}
// in a text; the escapes ${*}, ${?} and ${$} are none.
func variablesIn(text string) (names []string) {
	for {
		_, rest, found := strings.Cut(text, "${")
		if !found {
			return names
		}
		inside, after, closed := strings.Cut(rest, "}")
		if !closed {
			return names
		}
		name, _, _ := strings.Cut(inside, ",")
		if name = strings.TrimSpace(name); name != "*" && name != "?" && name != "$" {
			names = append(names, name)
		}
		text = after
	}
}

type contextKeysResult struct{ ContextKeyNames form.ListOf[string] }

func GetContextKeysForCustomPolicy(c *call.Call) (any, error) {
	var policies authz.Policies
	if err := simulatedPolicies(c, &policies); err != nil {
		return nil, err
	}
	return contextKeysResult{form.ListOf[string]{Member: conditionKeys(policies)}}, nil
}

func GetContextKeysForPrincipalPolicy(c *call.Call) (any, error) {
	e, err := source(c)
	if err != nil {
		return nil, err
	}
	policies, _ := entity.PoliciesOf(c, e)
	if err := simulatedPolicies(c, &policies); err != nil {
		return nil, err
	}
	return contextKeysResult{form.ListOf[string]{Member: conditionKeys(policies)}}, nil
}
