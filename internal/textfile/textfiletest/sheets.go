package textfiletest

import (
	"encoding/csv"
	"slices"
	"strings"
)

// Sheets returns a table in the formats of spreadsheets, databases and scripts, indexed by a description of the format. The
// first row has the column names, and all rows have the same length.
func Sheets(table [][]string) map[string]string {
	width := len(table[0])
	empty := make([]string, width)
	edited := func(edit func(row []string) []string) (rows [][]string) {
		for _, row := range table {
			rows = append(rows, edit(slices.Clone(row)))
		}
		return rows
	}
	spaced := [][]string{append([]string{"Our list"}, empty[1:]...), empty}
	for _, row := range table {
		spaced = append(spaced, row, empty)
	}
	return map[string]string{
		"with commas":                          writeCSV(table, ','),
		"with semicolons":                      writeCSV(table, ';'),
		"with tabs":                            writeCSV(table, '\t'),
		"with Excel's first line":              "sep=;\n" + writeCSV(table, ';'),
		"with a title, and empty rows between": writeCSV(spaced, ','),
		"with the columns in another order":    writeCSV(edited(func(row []string) []string { slices.Reverse(row); return row }), ','),
		"with an empty column":                 writeCSV(edited(func(row []string) []string { return append(row, "") }), ';'),
		"with every cell in quotation marks":   writeQuotedCSV(table),
	}
}

func writeCSV(table [][]string, separator rune) string {
	var out strings.Builder
	w := csv.NewWriter(&out)
	w.Comma = separator
	if err := w.WriteAll(table); err != nil {
		panic(err) // invalid separator
	}
	return out.String()
}

func writeQuotedCSV(table [][]string) string {
	var out strings.Builder
	for _, row := range table {
		for i, cell := range row {
			if i > 0 {
				out.WriteString(",")
			}
			out.WriteString(`"` + strings.ReplaceAll(cell, `"`, `""`) + `"`)
		}
		out.WriteString("\n")
	}
	return out.String()
}
