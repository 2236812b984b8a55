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
	return escapeExcept(document, root.findOddInNames(""))
}

// HasOddNames reports whether a document can only be written with escapes, because [EscapeTyped] would not restore them.
func HasOddNames(document string) bool { return hasInNames(document, needsEscape) }

// hasInNames reports whether an odd character of a document's names matches.
func hasInNames(document string, matches func(rune) bool) bool {
	root, err := scanJSON(document)
	return err == nil && slices.ContainsFunc(root.findOddInNames(""), matches)
}

// findOddInNames returns the odd characters below n, which is in an element of a statement. Only object keys and the values of
// conditions are free text.
func (n *node) findOddInNames(element string) []rune {
	var found []rune
	if element != "Condition" || isARNValue(n.text) {
		found = findOdd(withoutObjectKey(n.text), isASCIIName(element, n.text))
	}
	for i, item := range n.items {
		inner := element
		if n.kind == object {
			found = append(found, findOdd(n.names[i].Value, false)...)
			if element != "Condition" {
				inner = n.names[i].Value
			}
		}
		found = append(found, item.findOddInNames(inner)...)
	}
	return found
}

func findOdd(name string, isASCII bool) (found []rune) {
	for _, c := range name {
		if what, _ := describeOddInName(c, isASCII); what != "" && !slices.Contains(found, c) {
			found = append(found, c)
		}
	}
	return found
}
