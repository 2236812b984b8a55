// Package sheet reads tables with named columns as spreadsheets, databases and scripts save them: with any common separator,
// in any column order, and with titles and empty rows. A cell has the value that its author sees. Values that a spreadsheet
// has altered are rejected.
package sheet

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// maxHeaderRow is the number of rows that are searched for the header. A title can precede the header.
const maxHeaderRow = 30

// Row is a non-empty line of a table.
type Row struct {
	Line  int
	Cells []string
}

// Cell returns the value in a column, or "" if the row is shorter.
func (r Row) Cell(column int) string {
	if column < 0 || column >= len(r.Cells) {
		return ""
	}
	return r.Cells[column]
}

// Header is the row that names the columns.
type Header struct {
	Row
	Above []Row // rows before it, such as a title; the caller must not drop data silently
}

// Read splits a text into a header and the rows below it. The function names returns the number of columns that a row names,
// or 0 if the row is not a header. Read selects the separator and line with the highest number. If there is no header, the
// returned header has no cells.
//
// Files that were joined are one table if their headers are equal, and are rejected otherwise. Repeated headers, and the
// rules and row counts that database clients and Markdown add, are omitted.
func Read(text []byte, names func(Row) int) (header Header, rows []Row, err error) {
	separators := ",;\t|"
	if first, rest, _ := bytes.Cut(text, []byte("\n")); len(first) == 5 && bytes.EqualFold(first[:4], []byte("sep=")) {
		separators, text = string(first[4:]), append([]byte("\n"), rest...) // Excel's separator declaration
	}
	most := 0
	var first [2]Row // the topmost possible header, and the row below it
	for _, separator := range separators {
		all, wrong := split(text, separator, false)
		for i, r := range all[:min(len(all), maxHeaderRow)] {
			n := names(r)
			if n > 0 && i+1 < len(all) && (first[0].Line == 0 || r.Line < first[0].Line) {
				first = [2]Row(all[i:])
			}
			if n > most {
				if hasSpaceAfterSeparators(r) {
					all, wrong = split(text, separator, true)
				}
				if at := slices.IndexFunc(all, func(x Row) bool { return x.Line == r.Line }); at >= 0 {
					most, rows, header, err = n, all[at+1:], Header{all[at], all[:at]}, wrong
				}
			}
		}
	}
	if first[1].Line != 0 && first[1].Line < header.Line {
		return header, nil, SecondHeaderError(first[0], header.Row)
	}
	if err == nil {
		rows, err = withoutHeaders(header, rows, names)
	}
	return header, rows, err
}

// SecondHeaderError reports that a file has two different headers.
func SecondHeaderError(first, second Row) error {
	return fmt.Errorf("line %d looks like a header, and so does line %d, with other columns: save each list as a separate file, or give both the same header", second.Line, first.Line)
}

// withoutHeaders removes repetitions of the header from rows, and rejects a row that has some of its titles.
func withoutHeaders(header Header, rows []Row, names func(Row) int) ([]Row, error) {
	titles, known := titlesOf(header.Row), map[string]bool{}
	for _, title := range titles {
		known[title] = title != ""
	}
	var data []Row
	for i, r := range rows {
		cells, shared := titlesOf(r), 0
		for _, cell := range cells {
			if known[cell] {
				shared++
			}
		}
		switch {
		case slices.Equal(cells, titles):
			if endsWithTitle(header, rows[:i]) {
				return nil, fmt.Errorf("line %d may be the title of the list below it: remove the line, or the repeated header on line %d", rows[i-1].Line, r.Line)
			}
		case shared >= 2 && names(r) > 0:
			return nil, SecondHeaderError(header.Row, r)
		default:
			data = append(data, r)
		}
	}
	return data, nil
}

// endsWithTitle reports whether the last of the rows before a repeated header may be a title. Such a
// row has one cell, and either follows an empty line or is in a file whose first list has a title too.
func endsWithTitle(header Header, rows []Row) bool {
	if len(rows) == 0 {
		return false
	}
	last, previous := rows[len(rows)-1], header.Row
	if len(rows) > 1 {
		previous = rows[len(rows)-2]
	}
	return len(titlesOf(last)) == 1 && (last.Line > previous.Line+1 || len(header.Above) > 0)
}

// titlesOf returns the cells of a row in lower case, without surrounding spaces and without empty cells at the end.
func titlesOf(r Row) (titles []string) {
	for _, cell := range r.Cells {
		titles = append(titles, strings.ToLower(strings.TrimSpace(cell)))
	}
	for len(titles) > 0 && titles[len(titles)-1] == "" {
		titles = titles[:len(titles)-1]
	}
	return titles
}

// Name normalizes a column name to lowercase letters and digits.
func Name(cell string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, cell)
}

// hasSpaceAfterSeparators reports whether a header is written as "name, groups". Then the spaces are not part of the cells.
func hasSpaceAfterSeparators(header Row) bool {
	return len(header.Cells) > 1 && !slices.ContainsFunc(header.Cells[1:], func(cell string) bool { return !strings.HasPrefix(cell, " ") })
}

func split(text []byte, separator rune, trim bool) (rows []Row, err error) {
	r := csv.NewReader(bytes.NewReader(text))
	r.Comma, r.FieldsPerRecord, r.TrimLeadingSpace = separator, -1, trim
	for {
		cells, err := r.Read()
		if errors.Is(err, io.EOF) {
			return rows, nil
		}
		if wrong, ok := errors.AsType[*csv.ParseError](err); ok {
			return rows, fmt.Errorf("line %d: a quotation mark is misplaced: write a cell that contains one \"like \"\"this\"\"\"", wrong.Line)
		}
		if err != nil {
			return rows, err
		}
		line, _ := r.FieldPos(0)
		if !isDecoration.MatchString(strings.TrimSpace(strings.Join(cells, ""))) {
			rows = append(rows, Row{line, cells})
		}
	}
}

// isDecoration matches a row without data: an empty one, a rule of sqlcmd, psql, mysql or Markdown, a row count, or the
// separator line of a second Excel file.
var isDecoration = regexp.MustCompile(`^([-+=:|,;\s]*|\([0-9]+ rows?( affected)?\)|\x{feff}?(?i:sep)=.?)$`)

// isRounded matches a number in scientific notation, such as 1.23E+15 or 1e+05. Spreadsheets write long numbers that way,
// and also names such as 12e14.
var isRounded = regexp.MustCompile(`^[0-9][.,0-9]*[Ee]\+[0-9]+$`)

// isType matches the type names that PowerShell writes for values that are not strings.
var isType = regexp.MustCompile(`^(System|Microsoft)\.[A-Za-z0-9_.+]+(\[\]|Collection|Dictionary|List|Entry|` + "`" + `[0-9].*)$`)

// Rounded reports whether a program has converted a cell to scientific notation.
func Rounded(cell string) bool { return isRounded.MatchString(strings.TrimSpace(cell)) }

// Plain returns a cell as a spreadsheet shows it. It removes the escapes ="007" and '007, which keep text from becoming a
// number or formula. Rounded numbers and formulas are rejected.
func Plain(cell string) (string, error) {
	text := strings.TrimSpace(cell)
	if inner, ok := strings.CutPrefix(text, `="`); ok && strings.HasSuffix(inner, `"`) && strings.Count(inner, `"`) == 1 {
		return inner[:len(inner)-1], nil
	}
	switch {
	case isType.MatchString(text):
		return "", fmt.Errorf("%q is the name of a type, which PowerShell's Export-Csv writes instead of a list: select only the names, joined by -join ';'", text)
	case Rounded(text):
		return "", fmt.Errorf("the spreadsheet has rounded a number to %q: format the column as text or as a number without decimals, and check the value", text)
	case strings.HasPrefix(text, "="), strings.HasPrefix(text, "#") && strings.ToUpper(text) == text && strings.ContainsAny(text, "!?/"):
		return "", fmt.Errorf("%q is a formula or a formula error: copy the column and paste it as values", text)
	}
	return strings.TrimPrefix(text, "'"), nil
}
