package policy

import (
	"slices"
	"strings"
)

// possibleValues has all values of the keys that have only a few.
var possibleValues = map[Key][]string{
	PrincipalTypeKey: {"User", "AssumedRole", "FederatedUser", "Account", "Anonymous"},
	S3AuthType:       {"REST-HEADER", "REST-QUERY-STRING", "POST", "Anonymous", "JWT"}, // only MinIO reports the last two
}

// findImpossibleValues finds values that a condition needs, and that its key never has.
func (l *linter) findImpossibleValues(c *Condition, path string) {
	if !c.Operator.Comparison.HasVariables() || c.Operator.Comparison.Negated() {
		return
	}
	var possible []string
	var impossible []Text
	for _, t := range c.Values {
		if _, right := c.correctValue(t.Value); right != "" {
			impossible = append(impossible, t)
		} else if key, _ := KeyOf(c.Key.Value); key == PrincipalARN { // a role's path is not in the ARN of its session
			possible = append(possible, t.Value[strings.LastIndexByte(t.Value, '/')+1:])
		} else {
			possible = append(possible, t.Value)
		}
	}
	slices.Sort(possible)
	for _, t := range impossible {
		correction, right := c.correctValue(t.Value)
		wrong := "%.200s never has the value %q"
		if c.isOnTag() {
			wrong = "%.200s is compared with %q, which matches only a tag with the same spaces around its value"
		}
		l.warn("value", path, t.Pos, right, wrong, c.Key.Value, t.Value)
		l.markDead(!l.hasCorrection(possible, "", correction, Covers))
	}
}

// correctValue returns a remedy if the condition's key never has a value, and the value that was probably meant. For
// aws:PrincipalArn, that is only the name of the user or role.
func (c *Condition) correctValue(value string) (correction, right string) {
	key, _ := KeyOf(c.Key.Value)
	switch trimmed := strings.Trim(value, " "); {
	case trimmed != value && trimmed != "*" && c.isOnTag(): // "* " finds the tags that have such a space
		return trimmed, "remove the spaces, or if tags have them, list the value both with and without them"
	case principalForms[key] != nil && !c.mayMatchForm(value, principalForms[key]):
		return correctPrincipal(key, value)
	case possibleValues[key] == nil, strings.Contains(value, "${"):
		return "", ""
	case slices.ContainsFunc(possibleValues[key], func(possible string) bool { return c.matchesText(value, possible) }):
		return "", ""
	}
	return findSimilar(possibleValues[key], value), "use one of " + strings.Join(possibleValues[key], ", ")
}

func (c *Condition) isOnTag() bool {
	_, _, isTag := TagOf(c.Key.Value)
	return isTag || strings.HasPrefix(strings.ToLower(c.Key.Value), "iam:resourcetag/")
}

// matchesText reports whether a value of a string condition matches a request's value.
func (c *Condition) matchesText(value, text string) bool {
	switch c.Operator.Comparison {
	case StringLike:
		return Covers(value, text)
	case StringEqualsIgnoreCase:
		return strings.EqualFold(value, text)
	}
	return value == text
}

// findSimilar returns the candidate of the nearest length that contains a value or is a part of it, in any case. If there is none, it
// returns the value.
func findSimilar(candidates []string, value string) string {
	similar, least := value, -1
	for _, candidate := range candidates {
		a, b := strings.ToLower(candidate), strings.ToLower(value)
		difference := max(len(a)-len(b), len(b)-len(a))
		if (strings.Contains(a, b) || strings.Contains(b, a)) && (least < 0 || difference < least) {
			similar, least = candidate, difference
		}
	}
	return similar
}
