package scim

import "strings"

// Members applies an operation to a group's set of member IDs, and reports whether the operation affects only members.
// An operation without a path can also affect other attributes; [Resource.Apply] handles that remainder.
func (op *Operation) Members(has map[string]bool) (only bool, err error) {
	value, filter := op.Value, Filter(nil)
	switch {
	case op.Path == "":
		values, _ := op.Value.(map[string]any)
		name := findKey(values, "members")
		if _, about := values[name]; !about {
			return false, nil
		}
		value = values[name]
		delete(values, name)
	default:
		path, err := ParsePath(op.Path)
		if err != nil || !strings.EqualFold(path.Name, "members") {
			return false, err
		}
		if path.Sub != "" && !strings.EqualFold(path.Sub, "value") {
			return true, nil // such as display, which is not stored
		}
		filter = path.Filter
	}
	ids, err := MemberIDs(value)
	if err != nil {
		return true, err
	}
	if op.Op == "replace" && filter == nil || op.Op == "remove" && filter == nil && value == nil {
		clear(has)
	}
	for id := range has {
		if op.Op == "remove" && filter != nil && filter.matchesObject(map[string]any{"value": id}) {
			delete(has, id)
		}
	}
	for _, id := range ids {
		if op.Op == "remove" {
			delete(has, id)
		} else {
			has[id] = true
		}
	}
	rest, _ := op.Value.(map[string]any)
	return op.Path != "" || len(rest) == 0, nil
}

// MemberIDs parses a list of members, which are IDs or objects with the attribute value.
func MemberIDs(value any) (ids []string, err error) {
	for _, item := range asList(value) {
		id, ok := item.(string)
		if o := asObject(item); o != nil {
			id, ok = o[findKey(o, "value")].(string)
		}
		if !ok || id == "" {
			return nil, &Error{400, "invalidValue", "Each member must have the attribute value, which is the ID of a user."}
		}
		ids = append(ids, id)
	}
	return ids, nil
}
