package scim

import (
	"maps"
	"slices"
	"strings"
)

// Selection is the set of attributes that a client requests (RFC 7644, section 3.9). It affects the attributes in a
// response, not which resources match.
type Selection struct{ only, excluded []string }

// ParseSelection reads the parameters attributes and excludedAttributes.
func ParseSelection(attributes, excluded string) Selection {
	var s Selection
	for _, path := range parsePaths(attributes) {
		if path.Schema != "" && !isCore(path.Schema) {
			path.Name = path.Schema
		}
		if path.Name != "" {
			s.only = append(s.only, path.Name)
		}
	}
	for _, path := range parsePaths(excluded) {
		switch {
		case path.Sub != "" || path.Filter != nil: // excluding part of an attribute is ignored
		case path.Name == "":
			s.excluded = append(s.excluded, path.Schema)
		case path.Schema == "", isCore(path.Schema):
			s.excluded = append(s.excluded, path.Name)
		}
	}
	return s
}

// parsePaths parses a list of attributes, and skips invalid entries.
func parsePaths(list string) (all []Path) {
	for name := range strings.SplitSeq(list, ",") {
		if path, err := ParsePath(strings.TrimSpace(name)); err == nil {
			all = append(all, path)
		}
	}
	return all
}

// Includes reports whether the response includes an attribute.
func (s Selection) Includes(name string) bool {
	among := func(list []string) bool {
		return slices.ContainsFunc(list, func(other string) bool { return strings.EqualFold(name, other) })
	}
	return name == "id" || name == "schemas" || (len(s.only) == 0 || among(s.only)) && !among(s.excluded)
}

// Apply returns a resource with only the selected attributes.
func (s Selection) Apply(r Resource) Resource {
	if len(s.only)+len(s.excluded) == 0 {
		return r
	}
	r = maps.Clone(r)
	maps.DeleteFunc(r, func(name string, _ any) bool { return !s.Includes(name) })
	return r
}

// HasAttribute reports whether a filter compares an attribute.
func (f Filter) HasAttribute(name string) bool {
	return slices.ContainsFunc(f, func(c Comparison) bool { return strings.EqualFold(c.Path.Name, name) })
}
