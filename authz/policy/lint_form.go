package policy

import (
	"slices"
	"strings"
)

// valueForm describes the values of a condition key. "#" stands for a digit, "%" for a name, which has no colon or slash, and "*" for
// any text that is not empty.
type valueForm string

const accountForm = "############"

// principalForms has the forms of the keys that identify the caller. aws:PrincipalAccount has none, because published policies have
// the names of services there.
var principalForms = map[Key][]valueForm{
	PrincipalARN: {
		"arn:aws:iam::" + accountForm + ":root",
		"arn:aws:iam::" + accountForm + ":user/*",
		"arn:aws:iam::" + accountForm + ":role/*",
		"arn:aws:sts::" + accountForm + ":federated-user/%",
	},
	Username: {"%"},
	UserID:   {"AIDA%", "AROA%:*", accountForm, accountForm + ":%", "anonymous"},
}

// correctPrincipal is [Condition.correctValue] for a value that has none of the forms of its key.
func correctPrincipal(key Key, value string) (correction, right string) {
	name := value[strings.LastIndexByte(value, '/')+1:]
	_, session, isSession := strings.Cut(value, ":assumed-role/")
	switch {
	case key == Username:
		return name, "use only the name of the user, or the key aws:PrincipalArn"
	case key == UserID:
		return value + ":*", "use the unique ID of a user, ROLE-ID:* for the sessions of a role, or the key aws:PrincipalArn"
	case isSession:
		role, _, _ := strings.Cut(session, "/")
		return role, "a session has the ARN of its role, arn:aws:iam::ACCOUNT:role/NAME"
	case strings.Contains(value, ":group/"):
		return value, "a group makes no requests: attach the policy to the group, or list its users"
	}
	return name, "use an ARN with the number of the account and no region, such as arn:aws:iam::ACCOUNT:user/NAME"
}

// mayMatchForm reports whether a value of the condition can match a text of one of the forms. Other checks find wildcards and variables
// that are read literally.
func (c *Condition) mayMatchForm(value string, forms []valueForm) bool {
	comparison := c.Operator.Comparison
	if comparison.Family() == ARNFamily && strings.Count(value, ":") < 5 && !strings.Contains(value, "${") { // no wildcard spans those colons
		return false
	}
	parts := characters(ParsePattern(value, true, true))
	return slices.ContainsFunc(forms, func(f valueForm) bool { return f.overlaps(parts, comparison == StringEqualsIgnoreCase) })
}

// overlaps reports whether a text has the form and matches a pattern whose literals are single characters.
func (f valueForm) overlaps(pattern Pattern, ignoresCase bool) bool {
	reached := make([]bool, len(f)+1) // by how much of the form the pattern can have matched so far
	reached[0] = true
	for _, part := range pattern {
		if part.Kind == Any || part.Kind == Variable {
			for i := range len(f) {
				reached[i+1] = reached[i+1] || reached[i]
			}
			continue
		}
		for i := len(f) - 1; i >= 0; i-- {
			continuesRun := reached[i+1] && (f[i] == '%' || f[i] == '*')
			reached[i+1] = (reached[i] || continuesRun) && (part.Kind == One || fitsSymbol(f[i], part.Text, ignoresCase))
		}
		reached[0] = false
	}
	return reached[len(f)]
}

func fitsSymbol(symbol byte, character string, ignoresCase bool) bool {
	switch symbol {
	case '*':
		return true
	case '%':
		return character != ":" && character != "/"
	case '#':
		return "0" <= character && character <= "9"
	}
	return character == string(symbol) || ignoresCase && strings.EqualFold(character, string(symbol))
}
