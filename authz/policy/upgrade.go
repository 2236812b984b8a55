package policy

import (
	"slices"
	"strings"
)

// Upgrade returns a statement of a stored document in a form that means the same when it is printed in a document of [Version2012].
func Upgrade(d *Document, s Statement) Statement {
	s.Conditions = slices.Clone(s.Conditions)
	for i := range s.Conditions {
		c := &s.Conditions[i]
		if !d.HasVariables() && c.Operator.Comparison.HasVariables() {
			c.Values = escapeVariables(c.Values)
		}
		// The condition of [Until] may repeat one of the statement. JSON cannot hold both, but every request has a time.
		if slices.ContainsFunc(s.Conditions[:i], func(o Condition) bool { return o.Operator == c.Operator && strings.EqualFold(o.Key.Value, c.Key.Value) }) {
			c.Operator.IfExists = true
		}
	}
	SortConditions(s.Conditions)
	if !d.HasVariables() {
		s.Resources.List = escapeVariables(s.Resources.List)
	}
	return s
}

// SortConditions puts the conditions with the same operator next to each other, as [Print] requires.
func SortConditions(all []Condition) {
	slices.SortStableFunc(all, func(a, b Condition) int { return strings.Compare(a.Operator.String(), b.Operator.String()) })
}

func escapeVariables(list []Text) []Text {
	list = slices.Clone(list)
	for i := range list {
		list[i].Value = strings.ReplaceAll(list[i].Value, "${", "${$}{")
	}
	return list
}

// String returns the text of a pattern in a document with variables.
func (p Pattern) String() string {
	var text strings.Builder
	for _, part := range p {
		switch {
		case part.Kind == Literal:
			text.WriteString(Quote(part.Text))
		case part.Kind == Any:
			text.WriteByte('*')
		case part.Kind == One:
			text.WriteByte('?')
		case part.HasDefault:
			text.WriteString("${" + part.Text + defaultMark + part.Default + "'}")
		default:
			text.WriteString("${" + part.Text + "}")
		}
	}
	return text.String()
}
