package cli

import (
	"slices"
	"unicode/utf8"

	"github.com/doorward/doorward/internal/printable"
)

// minCutWidth is the width below which no column is cut, so that IDs stay usable.
const minCutWidth = 16

// fit narrows a table to a width, and reports whether the table was too wide. It removes the optional columns in their order,
// and then cuts the widest columns. It never cuts the last column, which the terminal wraps. Each character counts as one column.
func (t *table) fit(width int, optional ...string) bool {
	widths := make([]int, len(t.header))
	for _, row := range append([][]string{t.header}, t.rows...) {
		for i, cell := range row {
			widths[i] = max(widths[i], utf8.RuneCountInString(printable.Line(cell)))
		}
	}
	isTooWide := func() bool {
		total := columnGap * (len(widths) - 1)
		for _, w := range widths {
			total += w
		}
		return total > width
	}
	if !isTooWide() {
		return false
	}
	for ; len(optional) > 0 && isTooWide(); optional = optional[1:] {
		column := slices.Index(t.header, optional[0])
		widths = slices.Delete(widths, column, column+1)
		t.header = slices.Delete(t.header, column, column+1)
		for i, row := range t.rows {
			t.rows[i] = slices.Delete(row, column, column+1)
		}
	}
	for isTooWide() && slices.Max(widths) > minCutWidth {
		widths[slices.Index(widths, slices.Max(widths))]--
	}
	for _, row := range t.rows {
		for i, cell := range row[:len(row)-1] {
			if shown := []rune(printable.Line(cell)); len(shown) > widths[i] {
				row[i] = string(shown[:widths[i]-1]) + "…"
			}
		}
	}
	return true
}
