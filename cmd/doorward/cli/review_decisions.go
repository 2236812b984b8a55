package cli

import (
	"fmt"
	"slices"
	"strings"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/textfile/sheet"
)

// requiredColumns are the [reviewColumns] that a decision needs. The reviewer may have moved or removed the
// other columns, or added new ones.
var requiredColumns = reviewColumns[:5]

// decision is a row of a reviewed list that is marked "revoke", or "end" as in earlier releases.
type decision struct {
	v1.Held
	line int
}

// readDecisions returns the rows to revoke and the number of rows to keep. It rejects duplicate rows: a
// spreadsheet turns 007 into 7, so the wrong principal could lose access.
func readDecisions(text []byte) (ends []decision, kept int, err error) {
	header, rows, err := sheet.Read(text, countReviewColumns)
	if err != nil {
		return nil, 0, err
	}
	at := make([]int, len(requiredColumns))
	for i, column := range requiredColumns {
		if at[i] = slices.IndexFunc(header.Cells, func(cell string) bool { return sheet.Name(cell) == sheet.Name(column) }); at[i] < 0 {
			return nil, 0, fmt.Errorf("the header has no column %s: the list must start with the header line that `doorward review --output csv` writes", column)
		}
		if slices.ContainsFunc(header.Cells[at[i]+1:], func(cell string) bool { return sheet.Name(cell) == sheet.Name(column) }) {
			return nil, 0, fmt.Errorf("line %d: there are two columns %s: remove or rename one", header.Line, column)
		}
	}
	for _, row := range header.Above {
		if slices.ContainsFunc(row.Cells, isDecision) {
			return nil, 0, fmt.Errorf("line %d has a decision, but the header is below it, on line %d: move the header to the top", row.Line, header.Line)
		}
	}
	lines := map[string]int{}
	for _, row := range rows {
		var cells [5]string
		for i := range cells {
			if cells[i], err = sheet.Plain(row.Cell(at[i])); err != nil {
				return nil, 0, fmt.Errorf("line %d: %w", row.Line, err)
			}
		}
		if empty := slices.Index(cells[1:], ""); empty >= 0 {
			return nil, 0, fmt.Errorf("line %d: the column %s is empty: copy the row from the output of `doorward review`", row.Line, requiredColumns[empty+1])
		}
		h := v1.Held{Kind: cells[1], Name: cells[2], Has: cells[3], What: cells[4]}
		what := iam.Fold(strings.Join(cells[1:4], "\n")) + "\n" + h.What // names of inline policies may differ only in case
		if first, again := lines[what]; again {
			return nil, 0, fmt.Errorf("lines %d and %d are duplicates: remove one, or enter the full name if the spreadsheet shortened a name, such as 007 to 7", first, row.Line)
		}
		lines[what] = row.Line
		switch strings.ToLower(cells[0]) {
		case "keep":
			kept++
		case "revoke", "end":
			ends = append(ends, decision{h, row.Line})
		default:
			return nil, 0, fmt.Errorf("line %d: the decision is %q; it must be keep or revoke", row.Line, cells[0])
		}
	}
	return ends, kept, nil
}

func isDecision(cell string) bool {
	return slices.Contains([]string{"keep", "revoke", "end"}, sheet.Name(cell))
}

// countReviewColumns counts the review column names in a row. It returns 0 for a row with only one, which is
// a title or data.
func countReviewColumns(row sheet.Row) (n int) {
	for _, cell := range row.Cells {
		if slices.ContainsFunc(reviewColumns, func(column string) bool { return sheet.Name(column) == sheet.Name(cell) }) {
			n++
		}
	}
	if n < 2 {
		return 0
	}
	return n
}

// checkAmbiguousNames returns an error if a name in the list could be another name whose leading zeros a
// spreadsheet removed. all is the current access review.
func checkAmbiguousNames(ends []decision, all []v1.Held) error {
	for _, e := range ends {
		for _, h := range all {
			if h.Kind == e.Kind && (isTrimmedNumber(h.Name, e.Name) || h.Name == e.Name && h.Has == e.Has && isTrimmedNumber(h.What, e.What)) {
				return fmt.Errorf("line %d: %s %s is ambiguous, because a name with leading zeros also exists and the spreadsheet may have removed the zeros: format the column as text, or revoke the access manually, such as with `doorward user detach`", e.line, e.Kind, e.Name)
			}
		}
	}
	return nil
}

// isTrimmedNumber reports whether a spreadsheet would turn name into as by removing leading zeros.
func isTrimmedNumber(name, as string) bool {
	return name != as && isNumeral(as) && isNumeral(name) && strings.TrimLeft(name, "0") == as
}

func isNumeral(name string) bool { return name != "" && strings.Trim(name, "0123456789") == "" }
