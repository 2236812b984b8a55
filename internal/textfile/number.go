package textfile

import (
	"fmt"
	"regexp"
	"strings"
)

var (
	digits = regexp.MustCompile(`^[+-]?[0-9]+$`)
	// zeros matches a whole number with a zero fraction, such as 1001.0.
	zeros = regexp.MustCompile(`^[+-]?[0-9]+[.,]0{1,2}$`)
	// thousands matches a number whose separator marks thousands in some locales and decimals in others.
	thousands = regexp.MustCompile(`^[+-]?[0-9]{1,3}([., '’\x{a0}\x{202f}][0-9]{3})+$`)
	// goLiteral matches Go's other integer literals, such as 0x1F and 1_000.
	goLiteral = regexp.MustCompile(`^[+-]?(0[xX][0-9a-fA-F_]+|0[oO][0-7_]+|0[bB][01_]+|[1-9][0-9_]*)$`)
)

// Decimal normalizes a typed whole number, so that package strconv parses it the same way in base 0 and base 10: 01001 and
// 1001.0 become 1001. Numbers with the prefix of another base are unchanged. An ambiguous number, such as 1.000, is
// rejected.
func Decimal(text string) (string, error) {
	sign, number := "", text
	if number != "" && strings.ContainsRune("+-", rune(number[0])) {
		sign, number = strings.TrimPrefix(number[:1], "+"), number[1:]
	}
	switch {
	case zeros.MatchString(text):
		number = number[:strings.IndexAny(number, ".,")]
	case thousands.MatchString(text):
		return "", fmt.Errorf("%q may be a fraction or have a thousands separator: write a whole number in digits only, without points, commas or spaces", text)
	case goLiteral.MatchString(text):
		return text, nil
	case !digits.MatchString(text):
		return "", fmt.Errorf("%q is not a whole number: write it in digits only", text)
	}
	if number = strings.TrimLeft(number, "0"); number == "" {
		return "0", nil
	}
	return sign + number, nil
}
