package cli

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/doorward/doorward/internal/textfile"
)

// size is a flag that holds a number of bytes: 1500, 20MB, 1.5GiB or 5TB.
type size uint64

var units = []struct {
	name  string
	bytes float64
}{
	{"PiB", 1 << 50}, {"TiB", 1 << 40}, {"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10},
	{"PB", 1e15}, {"TB", 1e12}, {"GB", 1e9}, {"MB", 1e6}, {"kB", 1e3}, {"B", 1},
}

// Set implements [pflag.Value].
func (s *size) Set(text string) error {
	number, factor := strings.TrimSpace(text), 1.0
	for _, u := range units {
		if n := len(number) - len(u.name); n > 0 && strings.EqualFold(number[n:], u.name) {
			number, factor = strings.TrimSpace(number[:n]), u.bytes
			break
		}
	}
	if factor == 1 { // bytes are whole numbers, and 10.000 means ten thousand in some locales
		whole, err := textfile.Decimal(number)
		if n, outside := strconv.ParseUint(whole, 10, 64); err == nil && outside == nil {
			*s = size(n)
			return nil
		}
		if err != nil && strings.Contains(number, ".") {
			return err
		}
	}
	n, err := strconv.ParseFloat(number, 64)
	if err != nil || !(n >= 0 && n*factor < math.MaxInt64) {
		return fmt.Errorf("%q is not a size: use a value such as 500MB, 20GiB or 5TB", text)
	}
	*s = size(math.Round(n * factor))
	return nil
}

// String formats the size in the unit that gives the smallest whole number.
func (s *size) String() string {
	least, unit := uint64(*s), "B"
	for _, u := range units {
		if n := uint64(u.bytes); uint64(*s)%n == 0 && uint64(*s)/n < least {
			least, unit = uint64(*s)/n, u.name
		}
	}
	return strconv.FormatUint(least, 10) + unit
}

// Type implements [pflag.Value].
func (s *size) Type() string { return "size" }
