package scim

import (
	"encoding/json/jsontext"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/doorward/doorward/internal/textfile"
)

// Operation is one change of a PATCH.
type Operation struct {
	Op    string `json:"op"` // add, replace or remove, in any case
	Path  string `json:"path"`
	Value any    `json:"value"`
}

// maxOperations is the maximum number of operations in one PATCH.
const maxOperations = 10_000

// ParsePatch reads the body of a PATCH.
func ParsePatch(body []byte) ([]Operation, error) {
	var message struct {
		Operations []Operation `json:"Operations"` // in any letter case
	}
	if err := textfile.Unmarshal(body, &message, jsontext.AllowDuplicateNames(true)); err != nil {
		return nil, &Error{400, "invalidSyntax", "The body is not a valid PATCH request: " + err.Error() + "."}
	}
	if n := len(message.Operations); n == 0 || n > maxOperations {
		return nil, &Error{400, "invalidValue", "A PATCH must have 1 to 10,000 Operations."}
	}
	for i := range message.Operations {
		op := &message.Operations[i]
		if op.Op = strings.ToLower(op.Op); op.Op != "add" && op.Op != "replace" && op.Op != "remove" {
			return nil, &Error{400, "invalidSyntax", "An operation must be add, replace or remove."}
		}
		if isCore(op.Path) && isSchema(op.Path) {
			op.Path = "" // all attributes of the resource itself
		}
		flattenCore(asObject(op.Value))
	}
	return message.Operations, nil
}

// maxValues is the maximum number of JSON values in the operations on attributes. The stored attributes have room for fewer, and the
// time of an operation grows with the square of its values.
const maxValues = 4000

// ApplyAll applies operations in order.
func (r Resource) ApplyAll(operations []Operation) error {
	values := 0
	for _, op := range operations {
		values += countValues(op.Value)
	}
	if values > maxValues {
		return &Error{400, "invalidValue", "A PATCH can have at most 4,000 values besides members."}
	}
	for _, op := range operations {
		if err := r.Apply(op); err != nil {
			return err
		}
	}
	return nil
}

func countValues(v any) int {
	n := 1
	for _, member := range asObject(v) {
		n += countValues(member)
	}
	list, _ := v.([]any)
	for _, item := range list {
		n += countValues(item)
	}
	return n
}

// Apply applies an operation to a resource. The resource may then share values with the operation.
func (r Resource) Apply(op Operation) error {
	if op.Path == "" {
		return r.merge(op)
	}
	path, err := ParsePath(op.Path)
	if err != nil {
		return err
	}
	if path.Name == "" || asObject(r[findKey(r, op.Path)]) != nil && isURN(op.Path) {
		return r.applyToExtension(op.Path, op)
	}
	return r.change(path, op)
}

// applyToExtension applies an operation to a whole schema extension.
func (r Resource) applyToExtension(schema string, op Operation) error {
	schema = findKey(r, schema)
	more := asObject(op.Value)
	switch {
	case op.Op == "remove":
		delete(r, schema)
	case more == nil:
		return &Error{400, "invalidValue", "The path " + schema + " is a schema. Its value must be an object of attributes."}
	default:
		r[schema] = mergeObjects(asObject(r[schema]), more)
	}
	return nil
}

// merge applies an operation without a path. Its value is an object whose keys can be paths.
func (r Resource) merge(op Operation) error {
	values, ok := op.Value.(map[string]any)
	if !ok || op.Op == "remove" {
		return &Error{400, "noTarget", "An operation without a path must add or replace an object of attributes."}
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if asObject(values[name]) != nil && isURN(name) && !isSchema(name[:strings.LastIndexByte(name, ':')]) {
			if err := r.applyToExtension(name, Operation{op.Op, name, values[name]}); err != nil {
				return err
			}
			continue
		}
		path, err := ParsePath(name)
		if err != nil {
			return err
		}
		if err := r.change(path, Operation{op.Op, name, values[name]}); err != nil {
			return err
		}
	}
	return nil
}

func mergeObjects(old, more map[string]any) map[string]any {
	all := maps.Clone(old)
	if all == nil {
		all = map[string]any{}
	}
	for name, value := range more {
		all[findKey(all, name)] = value
	}
	return all
}

func (r Resource) change(path Path, op Operation) error {
	o := map[string]any(r)
	if path.Schema != "" && !isCore(path.Schema) {
		name := findKey(o, path.Schema)
		o = mergeObjects(asObject(o[name]), nil)
		r[name] = o
	}
	name := findKey(o, path.Name)
	switch old := o[name]; {
	case path.Filter != nil:
		return changeMatching(o, name, path, op)
	case path.Sub != "":
		inner := mergeObjects(asObject(old), nil)
		set(inner, findKey(inner, path.Sub), op)
		if len(inner) == 0 {
			delete(o, name)
			return nil
		}
		o[name] = inner
	case op.Op == "remove" && op.Value != nil: // remove only the listed values
		o[name] = without(asList(old), asList(op.Value))
	case op.Op == "add" && isList(old):
		o[name] = with(asList(old), asList(op.Value))
	default:
		set(o, name, op)
	}
	return nil
}

func set(o map[string]any, name string, op Operation) {
	if op.Op == "remove" || op.Value == nil {
		delete(o, name)
		return
	}
	o[name] = op.Value
}

// changeMatching changes the list values that match a path's filter. If none matches an add or replace, it appends a
// value with the attributes from the filter.
func changeMatching(o map[string]any, name string, path Path, op Operation) error {
	var all []any
	found := false
	for _, item := range asList(o[name]) {
		value, ok := item.(map[string]any)
		if !ok || !path.Filter.matchesObject(value) {
			all = append(all, item)
			continue
		}
		found = true
		if path.Sub == "" && op.Op == "remove" {
			continue
		}
		all = append(all, changeValue(value, path, op))
	}
	if !found && op.Op != "remove" {
		value := map[string]any{}
		for _, c := range path.Filter {
			if c.Path.Sub == "" && c.Path.Schema == "" {
				value[c.Path.Name] = c.Value
			}
			if yes, ok := Bool(c.Value); ok && strings.EqualFold(c.Path.Name, "primary") {
				value[c.Path.Name] = yes // Entra ID writes "True"
			}
		}
		all = append(all, changeValue(value, path, op))
	}
	if len(all) == 0 {
		delete(o, name)
		return nil
	}
	o[name] = all
	return nil
}

func changeValue(value map[string]any, path Path, op Operation) map[string]any {
	if path.Sub == "" {
		return mergeObjects(value, asObject(op.Value))
	}
	value = mergeObjects(value, nil)
	set(value, findKey(value, path.Sub), op)
	return value
}

func isList(v any) bool { _, ok := v.([]any); return ok }

func asObject(v any) map[string]any { o, _ := v.(map[string]any); return o }

// asList wraps a single value in a list.
func asList(v any) []any {
	switch v := v.(type) {
	case nil:
		return nil
	case []any:
		return v
	}
	return []any{v}
}

// isSameValue compares two list values, by the attribute value if they have it.
func isSameValue(a, b any) bool {
	x, y := asObject(a), asObject(b)
	if x != nil && y != nil && x[findKey(x, "value")] != nil {
		return equal(x[findKey(x, "value")], y[findKey(y, "value")])
	}
	return reflect.DeepEqual(a, b)
}

func without(list, gone []any) []any {
	return slices.DeleteFunc(slices.Clone(list), func(v any) bool {
		return slices.ContainsFunc(gone, func(g any) bool { return isSameValue(v, g) })
	})
}

func with(list, more []any) []any { return append(without(list, more), more...) }
