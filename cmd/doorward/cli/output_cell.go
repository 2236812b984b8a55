package cli

import (
	"cmp"
	"strings"
)

// Formatting of values in tables and records.

func orDash(text string) string { return cmp.Or(text, "-") }

func orNever(at string) string { return cmp.Or(at, "never") }

// formatKeyExpiry returns when an access key or link stops working, or "" if it has no expiration.
func (a *app) formatKeyExpiry(expires, signInExpires string) string {
	switch {
	case signInExpires == "":
		return expires
	case a.output == outputCSV: // scripts parse the date
		return signInExpires
	case expires == "":
		return signInExpires + " (a sign-in extends it)"
	}
	return signInExpires + " (a sign-in extends it, up to " + expires + ")"
}

func orNone(items []string) string {
	if len(items) == 0 {
		return "none"
	}
	return strings.Join(items, ", ")
}

func yesNo(is bool) string {
	if is {
		return "yes"
	}
	return "no"
}

// names maps each item of a list to a string.
func names[T any](list []T, name func(T) string) []string {
	out := make([]string, len(list))
	for i, item := range list {
		out[i] = name(item)
	}
	return out
}
