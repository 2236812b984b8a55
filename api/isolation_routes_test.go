package api

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/bucket"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/api/minio"
	"github.com/doorward/doorward/api/provision"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/internal/tier"
)

// TestEveryRouteIsolatesTenants sends the same requests to two stores, of which only one has a second tenant. The responses must be
// equal, so that none reveals anything about that tenant, and no record outside the caller's account may change.
//
// Each route first gets a sample request for the caller's own records, which must succeed. This proves that the other requests reach
// the handler, because they differ from the sample only in the names of records.
func TestEveryRouteIsolatesTenants(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	stores := newStorePair(t)
	stores.shared.checkNodeData(t)
	routes := listTenantRoutes(t)
	for _, r := range routes {
		if err := stores.checkRoute(r); err != nil {
			t.Errorf("%s %v", r.name, err)
		}
	}
	for _, name := range slices.Concat(slices.Collect(maps.Keys(isolationSamples)), slices.Collect(maps.Keys(failingSamples)), slices.Collect(maps.Keys(knownDisclosures))) {
		if !slices.ContainsFunc(routes, func(r tenantRoute) bool { return r.name == name }) {
			t.Errorf("%s is no route: remove it from the tables of this test", name)
		}
	}
	t.Logf("%d routes, %d requests to each store", len(routes), stores.requests)
}

// checkRoute returns the first fault of a route.
func (p *storePair) checkRoute(r tenantRoute) error {
	var outcomes []string
	isReached, sweeper := false, 0
	for caller := range p.shared.callers {
		got, err := p.compare(r, caller, r.sample.withNames(p.own))
		if err != nil {
			return err
		}
		outcomes = append(outcomes, fmt.Sprintf("%d %s %s", got.status, got.code, got.message))
		if !isReached && r.isReachedBy(got) {
			isReached, sweeper = true, caller
		}
		if err := p.compareAll(r, caller, p.replaceNames(r)); err != nil {
			return err
		}
	}
	if err := p.compareAll(r, sweeper, p.replaceParameters(r)); err != nil || isReached {
		return err
	}
	return fmt.Errorf("is not tested, because its sample request fails for the caller's own records. Add a request that succeeds to isolationSamples.\nrequest: %v\nresponses: %q", r.sample, outcomes)
}

// isReachedBy reports whether the response to the sample request shows that the route is tested.
func (r *tenantRoute) isReachedBy(a answer) bool {
	if code := failingSamples[r.name]; code != "" {
		return a.code == code
	}
	if r.isOperatorOnly {
		return a.status == http.StatusForbidden && strings.Contains(a.message, "operator")
	}
	return a.status < http.StatusMultipleChoices
}

// replaceNames returns the sample request for the other tenant: with each of its names alone, with all of them, and with the header
// that enters its account.
func (p *storePair) replaceNames(r tenantRoute) (all []tenantRequest) {
	own := r.sample.withNames(p.own)
	add := func(q tenantRequest) {
		if q != own && !slices.Contains(all, q) {
			all = append(all, q)
		}
	}
	for _, placeholder := range slices.Sorted(maps.Keys(p.own)) {
		mixed := maps.Clone(p.own)
		mixed[placeholder] = p.foreign[placeholder]
		add(r.sample.withNames(mixed))
	}
	add(r.sample.withNames(p.foreign))
	entering := own
	entering.account = otherAccount
	return append(all, entering)
}

// replaceParameters returns the sample request with each identifier of the other tenant in each parameter, including optional ones,
// and with each option.
func (p *storePair) replaceParameters(r tenantRoute) (all []tenantRequest) {
	own := r.sample.withNames(p.own)
	for _, set := range r.parameters {
		for _, value := range p.identifiers {
			if q, isValid := set(own, value); isValid {
				all = append(all, q)
			}
		}
	}
	for _, option := range r.options {
		q, _ := setInQuery(option.parameter)(own, option.value)
		all = append(all, q)
	}
	return all
}

func (p *storePair) compareAll(r tenantRoute, caller int, requests []tenantRequest) error {
	for _, q := range requests {
		if _, err := p.compare(r, caller, q); err != nil {
			return err
		}
	}
	return nil
}

// compare sends a request to both stores, and resets them afterwards.
func (p *storePair) compare(r tenantRoute, caller int, q tenantRequest) (answer, error) {
	p.requests++
	defer p.shared.reset()
	defer p.alone.reset()
	got, want := p.shared.sendAs(caller, q), p.alone.sendAs(caller, q)
	if changed := p.shared.findForeignChange(); changed != "" {
		return got, fmt.Errorf("changes a record of another account.\nrequest: %v\nrecord: %s", q, changed)
	}
	if text := knownDisclosures[r.name]; text != "" && strings.Contains(q.String(), text) && !p.hasNewIdentifier(q, got) {
		return got, nil
	}
	if got.status == want.status && got.body == want.body && reflect.DeepEqual(got.header, want.header) {
		return got, nil
	}
	if beside, alone := describeResponse(got), describeResponse(want); beside != alone {
		return got, fmt.Errorf("reveals another tenant's records: its response depends on whether that tenant exists. Select only the records of the call's account.\nrequest: %v\nbeside the tenant: %.1500s\nwithout it: %.1500s", q, beside, alone)
	}
	return got, nil
}

// hasNewIdentifier reports whether a response has an identifier of the other tenant that the request did not have.
func (p *storePair) hasNewIdentifier(q tenantRequest, a answer) bool {
	return slices.ContainsFunc(p.identifiers, func(id string) bool { return strings.Contains(a.body, id) && !strings.Contains(q.String(), id) })
}

// volatileParts depend on the keys of a store or on the real clock. The ID of a change is its index in the log that all accounts share.
var volatileParts = regexp.MustCompile(`<(SessionToken|JobId)>[^<]*|"(timestamp|updatedAt)":"[^"]*"|"uptime":\d+|"recorded_as":\["\d+"\]`)

func describeResponse(a answer) string {
	return fmt.Sprintf("%d %s %s", a.status, volatileParts.ReplaceAllString(a.body, ""), fields(a))
}

// tenantRequest is a request to any of the APIs.
type tenantRequest struct {
	api                 apiKind
	method, path, query string // the path of an IAM or STS action is its name
	body                string
	account             string // to enter; empty for the caller's own
}

type apiKind uint8

const (
	queryAPI apiKind = iota
	v1API
	cephAPI
	minioAPI
	s3API
	scimAPI
)

func (q tenantRequest) String() string {
	text := strings.TrimSpace(q.method + " " + strings.TrimSuffix(q.path+"?"+q.query, "?") + " " + q.body)
	if q.account != "" {
		text += " with " + call.AccountHeader + ": " + q.account
	}
	return text
}

// withNames replaces the placeholders.
func (q tenantRequest) withNames(names recordNames) tenantRequest {
	pairs := []string{`"targetUser"`, `"targetUser"`} // a field of MinIO's API
	for _, placeholder := range slices.Sorted(maps.Keys(names)) {
		pairs = append(pairs, placeholder, names[placeholder])
	}
	replace := strings.NewReplacer(pairs...).Replace
	q.path, q.query, q.body = replace(q.path), replace(q.query), replace(q.body)
	return q
}

// tenantRoute is a route of any of the APIs.
type tenantRoute struct {
	name           string
	sample         tenantRequest // with the placeholders of [recordNames]
	parameters     []parameterSetter
	options        []queryOption
	isOperatorOnly bool
}

// queryOption is one value of a boolean or an enumeration, which can select another branch of the handler.
type queryOption struct {
	parameter form.Param
	value     string
}

func (r *tenantRoute) addQueryParameters(all []form.Param) {
	for _, p := range all {
		r.parameters = append(r.parameters, setInQuery(p))
		values := p.Enum
		if p.Kind == form.Boolean {
			values = []string{"true", "false"}
		}
		for _, value := range values {
			r.options = append(r.options, queryOption{p, value})
		}
	}
}

// parameterSetter sets one parameter of a request. It returns false if validation rejects the value before the handler runs.
type parameterSetter func(q tenantRequest, value string) (tenantRequest, bool)

func setInQuery(p form.Param) parameterSetter {
	return func(q tenantRequest, value string) (tenantRequest, bool) {
		values, _ := url.ParseQuery(q.query) // samples are valid
		values.Set(p.Name, value)
		q.query = values.Encode()
		return q, form.Validate(form.Values{p.Name: value}, []form.Param{p}) == nil
	}
}

func setInPath(segment int) parameterSetter {
	return func(q tenantRequest, value string) (tenantRequest, bool) {
		segments := strings.Split(q.path, "/")
		segments[segment] = url.PathEscape(value)
		q.path = strings.Join(segments, "/")
		return q, true
	}
}

func setInBody(field string, isList bool) parameterSetter {
	return func(q tenantRequest, value string) (tenantRequest, bool) {
		body := map[string]any{}
		_ = json.Unmarshal([]byte(q.body), &body) // an empty body has no fields
		body[field] = value
		if isList {
			body[field] = []string{value}
		}
		text, _ := json.Marshal(body)
		q.body = string(text)
		return q, true
	}
}

// listTenantRoutes returns the routes of all route tables.
func listTenantRoutes(t *testing.T) (all []tenantRoute) {
	for _, name := range slices.Sorted(maps.Keys(actions)) {
		all = append(all, describeAction(actions[name]))
	}
	for i := range v1Routes {
		all = append(all, describeRoute(v1API, &v1Routes[i]))
	}
	all = append(all, describeRoute(cephAPI, &cephRoute))
	for _, c := range minio.Calls {
		all = append(all, describeMinIOCall(c.Name))
	}
	for _, name := range slices.Sorted(maps.Keys(bucket.Operations)) {
		row := bucketMatrix[name]
		all = append(all, newTenantRoute("S3 "+name, s3API, row.Method, row.Path, row.Body))
	}
	for _, pattern := range readSCIMPatterns(t) {
		all = append(all, describeSCIMRoute(pattern))
	}
	return all
}

// newTenantRoute returns a route with the given sample request, unless isolationSamples has one.
func newTenantRoute(name string, api apiKind, method, target, body string) tenantRoute {
	if sample, ok := isolationSamples[name]; ok {
		path, _, _ := strings.Cut(target, "?")
		target, body = cmp.Or(sample.target, target), sample.body
		if strings.HasPrefix(target, "?") {
			target = path + target
		}
	}
	path, query, _ := strings.Cut(target, "?")
	return tenantRoute{name: name, sample: tenantRequest{api: api, method: method, path: path, query: query, body: body}}
}

func describeAction(a *action) tenantRoute {
	values := url.Values{}
	for pair := range slices.Chunk(matrix[a.name].pairs, 2) {
		values.Set(pair[0], pair[1])
	}
	r := newTenantRoute(a.name, queryAPI, "", a.name+"?"+values.Encode(), "")
	r.addQueryParameters(a.params)
	return r
}

var pathWildcard = regexp.MustCompile(`\{\w+\}`)

func describeRoute(api apiKind, of *route) tenantRoute {
	method, pattern, _ := strings.Cut(of.Pattern, " ")
	row, isInMatrix := v1Matrix[of.Pattern]
	if !isInMatrix {
		row.path = pathWildcard.ReplaceAllString(pattern, "target")
	}
	if row.body == "" && of.in != nil && of.in != reflect.TypeFor[v1.None]() {
		row.body = "{}"
	}
	r := newTenantRoute(of.Pattern, api, method, row.path, row.body)
	r.isOperatorOnly = policy.ScopeOf(of.Permission) == policy.OperatorScope
	r.parameters = slices.Concat(listPathSetters(pattern), listBodySetters(of.in))
	r.addQueryParameters(of.params)
	return r
}

func listPathSetters(pattern string) (all []parameterSetter) {
	for i, segment := range strings.Split(pattern, "/") {
		if pathWildcard.MatchString(segment) {
			all = append(all, setInPath(i))
		}
	}
	return all
}

// listBodySetters covers the top-level fields that are texts or lists of texts.
func listBodySetters(body reflect.Type) (all []parameterSetter) {
	if body == nil || body.Kind() != reflect.Struct {
		return nil
	}
	for _, f := range reflect.VisibleFields(body) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		item := f.Type
		if item.Kind() == reflect.Pointer || item.Kind() == reflect.Slice {
			item = item.Elem()
		}
		if name != "" && name != "-" && item.Kind() == reflect.String {
			all = append(all, setInBody(name, f.Type.Kind() == reflect.Slice))
		}
	}
	return all
}

// minioPlaceholders translates the names in minioMatrix.
var minioPlaceholders = strings.NewReplacer("alice", "target", "devs", "target", "logs", "target", "KEY", "SERVICEACCOUNT")

func describeMinIOCall(name string) tenantRoute {
	row := minioRow{call: name}
	if i := slices.IndexFunc(minioMatrix, func(r minioRow) bool { return strings.HasPrefix(r.call+"?", name+"?") }); i >= 0 {
		row = minioMatrix[i]
	}
	body, isText := row.body.(string)
	if !isText && row.body != nil {
		text, _ := json.Marshal(row.body)
		body = string(text)
	}
	method, target, _ := strings.Cut(minioPlaceholders.Replace(row.call), " ")
	r := newTenantRoute("MinIO "+name, minioAPI, method, target, minioPlaceholders.Replace(body))
	r.parameters = listSampleSetters(r.sample)
	return r
}

// listSampleSetters covers the parameters that a sample request has, for the APIs whose routes declare none.
func listSampleSetters(sample tenantRequest) (all []parameterSetter) {
	query, _ := url.ParseQuery(sample.query) // samples are valid
	for _, name := range slices.Sorted(maps.Keys(query)) {
		all = append(all, setInQuery(form.Param{Name: name}))
	}
	var body map[string]any
	_ = json.Unmarshal([]byte(sample.body), &body) // an empty body has no fields
	for _, name := range slices.Sorted(maps.Keys(body)) {
		_, isList := body[name].([]any)
		all = append(all, setInBody(name, isList))
	}
	return all
}

func describeSCIMRoute(pattern string) tenantRoute {
	method, path, _ := strings.Cut(pattern, " ")
	target := strings.NewReplacer("Users/{id}", "Users/SCIMUSER", "Groups/{id}", "Groups/SCIMGROUP").Replace(path)
	r := newTenantRoute("SCIM "+pattern, scimAPI, method, target, "")
	r.parameters = slices.Concat(listPathSetters(path), listSampleSetters(r.sample))
	return r
}

// readSCIMPatterns reads the route table from the source, because package provision exports only the routes that change something.
func readSCIMPatterns(t *testing.T) (all []string) {
	paths, _ := filepath.Glob("provision/*.go")
	for _, path := range paths {
		source, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		_, table, _ := bytes.Cut(source, []byte("\nvar routes = "))
		table, _, _ = bytes.Cut(table, []byte("\n}"))
		for _, match := range regexp.MustCompile(`"([A-Z]+ /[^"]*)"`).FindAllSubmatch(table, -1) {
			all = append(all, string(match[1]))
		}
	}
	for _, pattern := range provision.ChangingRoutes() {
		if !slices.Contains(all, pattern) {
			t.Fatalf("the SCIM route %s was not found in the source of package provision", pattern)
		}
	}
	return all
}
