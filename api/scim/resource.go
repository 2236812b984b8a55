package scim

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// Resource is the JSON object of a user or group. Attribute names are case-insensitive.
type Resource map[string]any

// findKey returns the key of an attribute in o, ignoring case, or name itself if o has no such attribute.
func findKey(o map[string]any, name string) string {
	if _, ok := o[name]; ok {
		return name
	}
	for k := range o {
		if strings.EqualFold(k, name) {
			return k
		}
	}
	return name
}

// Get returns an attribute, nil if there is none.
func (r Resource) Get(name string) any { return r[findKey(r, name)] }

// Text returns a string attribute.
func (r Resource) Text(name string) string {
	text, _ := r.Get(name).(string)
	return text
}

// Take returns an attribute and removes it.
func (r Resource) Take(name string) any {
	name = findKey(r, name)
	value := r[name]
	delete(r, name)
	return value
}

// Parse reads the JSON of a resource.
func Parse(body []byte) (Resource, error) {
	var r Resource
	if err := json.Unmarshal(body, &r); err != nil || r == nil {
		return nil, &Error{400, "invalidSyntax", "The body is not a JSON object."}
	}
	flattenCore(r)
	return r, nil
}

// flattenCore moves attributes to the top level if a client nested them under the URN of the core schema.
func flattenCore(o map[string]any) {
	for _, name := range slices.Sorted(maps.Keys(o)) {
		if inner := asObject(o[name]); inner != nil && isCore(name) && isSchema(name) {
			delete(o, name)
			for _, attribute := range slices.Sorted(maps.Keys(inner)) {
				o[findKey(o, attribute)] = inner[attribute]
			}
		}
	}
}

// Bool parses a bool, which some clients send as a string.
func Bool(value any) (b, ok bool) {
	switch v := value.(type) {
	case bool:
		return v, true
	case string:
		b, err := strconv.ParseBool(strings.ToLower(v))
		return b, err == nil
	}
	return false, false
}

// matchesObject reports whether a resource or a list value matches the filter.
func (f Filter) matchesObject(o map[string]any) bool {
	return !slices.ContainsFunc(f, func(c Comparison) bool { return !c.matchesObject(o) })
}

// Matches reports whether a resource matches the filter. Strings are compared ignoring case, except IDs.
func (f Filter) Matches(r Resource) bool { return f.matchesObject(r) }

func (c Comparison) matchesObject(o map[string]any) bool {
	if c.Path.Schema != "" {
		if inner := asObject(o[findKey(o, c.Path.Schema)]); inner != nil || !isCore(c.Path.Schema) {
			o = inner
		}
	}
	exact := strings.EqualFold(c.Path.Name, "id") || strings.EqualFold(c.Path.Name, "externalId") // RFC 7643, section 3.1
	values, isList := o[findKey(o, c.Path.Name)].([]any)
	if !isList {
		values = []any{o[findKey(o, c.Path.Name)]}
	}
	return slices.ContainsFunc(values, func(v any) bool {
		object, isObject := v.(map[string]any)
		switch {
		case isObject && !c.Path.Filter.matchesObject(object):
			return false
		case isObject && c.Path.Sub != "":
			v = object[findKey(object, c.Path.Sub)]
		case isObject:
			v = object[findKey(object, "value")]
		}
		if exact {
			return v == c.Value
		}
		return equal(v, c.Value)
	})
}

func equal(a, b any) bool {
	x, isText := a.(string)
	y, alike := b.(string)
	if isText && alike {
		return strings.EqualFold(x, y)
	}
	yes, isBool := Bool(a)
	if want, ok := Bool(b); isBool && ok {
		return yes == want
	}
	return a != nil && reflect.DeepEqual(a, b)
}
