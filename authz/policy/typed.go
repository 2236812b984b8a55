package policy

import (
	"slices"
	"strings"
)

// EscapeTyped is [Escape] for a document as a user has typed it. It leaves a text that is not JSON unchanged. It also
// leaves the odd characters of names, such as a pasted dash in a bucket's name, so that [Parse] rejects them.
func EscapeTyped(document string) string {
	if !strings.ContainsFunc(document, needsEscape) {
		return document
	}
	root, err := scanJSON(document)
	if err != nil {
		return document
	}
	return escapeExcept(document, root.findOddInNames(false))
}

// HasOddNames reports whether a document can only be written with escapes, because [EscapeTyped] would not restore them.
func HasOddNames(document string) bool {
	root, err := scanJSON(document)
	return err == nil && slices.ContainsFunc(root.findOddInNames(false), needsEscape)
}

// findOddInNames returns the odd characters below n. Only object keys and the values of conditions are free text.
func (n *node) findOddInNames(inCondition bool) []rune {
	var found []rune
	if !inCondition || isARNValue(n.text) {
		found = findOdd(withoutObjectKey(n.text))
	}
	for i, item := range n.items {
		name := ""
		if n.kind == object {
			name = n.names[i].Value
		}
		found = append(found, findOdd(name)...)
		found = append(found, item.findOddInNames(inCondition || name == "Condition")...)
	}
	return found
}

func findOdd(name string) (found []rune) {
	for _, c := range name {
		if what, _ := describeOddCharacter(c); what != "" && !slices.Contains(found, c) {
			found = append(found, c)
		}
	}
	return found
}
