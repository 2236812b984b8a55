package api

import (
	"encoding/json"
	"maps"
	"net/http"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// TestNoCallWritesToAStoredRecord sets each parameter of each route several times in a row, so that a call meets the value that the
// call before it has stored. Many of the calls are rejected, which must not change a record either.
func TestNoCallWritesToAStoredRecord(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	s := newTenantStore(t, newIdentityProvider(t), false)
	s.callers = append(s.callers, s.root)
	s.own["/backends/ceph"] = "/backends/second"
	edits, rejections := 0, 0
	for _, r := range listTenantRoutes(t) {
		caller, isAccepted := s.findCaller(r)
		if !isAccepted { // the operator manages some records of a tenant
			r.sample.account = ownAccount
			caller, isAccepted = s.findCaller(r)
		}
		if !isAccepted {
			r.sample.account = ""
		}
		if !isAccepted && failingSamples[r.name] == "" && !alwaysRejected.MatchString(r.name) {
			t.Errorf("%s is not tested, because its sample request fails for every caller", r.name)
		}
		for _, set := range slices.Concat(r.parameters, listFieldSetters(r.name), []parameterSetter{keepSample}) {
			changed, rejected := s.repeatCall(t, r, set, caller)
			edits += max(changed-1, 0)
			rejections += rejected
			s.reset()
		}
	}
	t.Logf("%d calls have edited the result of another, and %d were rejected", edits, rejections)
	if edits < 100 || rejections < 100 {
		t.Error("that is too few to prove anything")
	}
}

// alwaysRejected matches the routes that need a real node, a gateway or an empty account. Their other tests use stores that are
// verified when they close.
var alwaysRejected = regexp.MustCompile(` /v1/(cluster|health$|audit$|buckets/\{name\}/(comparison|preparation)$)|^DELETE /v1/accounts/\{account\}$`)

// findCaller returns the first caller whose sample request succeeds, or else the last: the operator.
func (s *tenantStore) findCaller(r tenantRoute) (caller int, isAccepted bool) {
	for caller = range s.callers {
		isAccepted = s.sendNext(caller, r.sample.withNames(s.own)).status < http.StatusBadRequest
		s.reset()
		if isAccepted {
			break
		}
	}
	return caller, isAccepted
}

// repeatedValues has at least two valid values for a document, a name, a number and a boolean. See [fillType].
var repeatedValues = []string{allow("*", "*"), allow("s3:*", "*"), "target", "admin", "?", "true", "readonly", allow("*", "*")}

// repeatCall sends a route's sample with each value in one parameter. It counts the calls that change the state, and the rejected ones.
func (s *tenantStore) repeatCall(t *testing.T, r tenantRoute, set parameterSetter, caller int) (changed, rejected int) {
	for _, value := range repeatedValues {
		q, _ := set(r.sample.withNames(s.own), value)
		before := s.store.View()
		if s.sendNext(caller, q).status >= http.StatusBadRequest {
			rejected++
		}
		after := s.store.View()
		if !after.IsIntact() {
			t.Fatalf("%s writes to a stored record. Copy the record and its lists first.\nrequest: %v", r.name, q)
		}
		if after.Sum() == before.Sum() && after.SecretSum() == before.SecretSum() {
			continue
		}
		changed++
		if !before.IsIntact() { // readers may still use the replaced records
			t.Fatalf("%s writes to a record that it has replaced.\nrequest: %v", r.name, q)
		}
	}
	return changed, rejected
}

func keepSample(q tenantRequest, _ string) (tenantRequest, bool) { return q, true }

// listFieldSetters covers all fields in the body of a route under /v1, whatever their types.
func listFieldSetters(pattern string) (all []parameterSetter) {
	at := slices.IndexFunc(v1Routes, func(r route) bool { return r.Pattern == pattern })
	if at < 0 || v1Routes[at].in == nil {
		return nil
	}
	in := v1Routes[at].in
	fields, _ := fillType(in, "").(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		all = append(all, func(q tenantRequest, text string) (tenantRequest, bool) {
			body := map[string]any{}
			_ = json.Unmarshal([]byte(q.body), &body) // an empty body has no fields
			body[name] = fillType(in, text).(map[string]any)[name]
			encoded, _ := json.Marshal(body)
			q.body = string(encoded)
			return q, true
		})
	}
	return all
}

// fillType returns a JSON value of a type. All its strings are text, its numbers and booleans depend on text, and its lists have one item.
func fillType(t reflect.Type, text string) any {
	switch t.Kind() {
	case reflect.Pointer:
		return fillType(t.Elem(), text)
	case reflect.Slice:
		return []any{fillType(t.Elem(), text)}
	case reflect.Map:
		return map[string]any{"key": fillType(t.Elem(), text)}
	case reflect.Struct:
		fields := map[string]any{}
		for _, f := range reflect.VisibleFields(t) {
			name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
			if name != "" && name != "-" {
				fields[name] = fillType(f.Type, text)
			}
		}
		return fields
	case reflect.String, reflect.Interface:
		return text
	case reflect.Bool:
		return len(text)%2 == 0
	}
	return len(text)
}
