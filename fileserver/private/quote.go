package private

import (
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"
)

// quotePath returns a path as one printable word for Bash. Uploaders choose the names of files, and operators paste them into commands.
func quotePath(path string) string { return quoteEscaping(path, "") }

// quoteForLog also escapes the characters for which slog would add double quotes, in which a shell expands a name.
func quoteForLog(path string) string { return quoteEscaping(path, ` ="`) }

func quoteEscaping(path, special string) string {
	var escaped strings.Builder
	for rest := path; rest != ""; {
		r, size := utf8.DecodeRuneInString(rest)
		if strconv.IsPrint(r) && r != utf8.RuneError && r != '\'' && r != '\\' && !strings.ContainsRune(special, r) {
			escaped.WriteRune(r)
			rest = rest[size:]
		} else {
			fmt.Fprintf(&escaped, `\x%02x`, rest[0])
			rest = rest[1:]
		}
	}
	if escaped.Len() == len(path) {
		return "'" + path + "'"
	}
	return "$'" + escaped.String() + "'"
}
