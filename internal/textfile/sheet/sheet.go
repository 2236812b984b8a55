// Package sheet reads tables with named columns as spreadsheets, databases and scripts save them:
// with any separator, in any order of columns, with titles and empty rows between. A cell has what its
// author sees, and what a spreadsheet has changed is refused.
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

// highestHeader bounds how many lines may stand above the header, such as a title.
const highestHeader = 30

// Row is a line of a table that has something in it.
type Row struct {
	Line  int
	Cells []string
}

// Cell returns what stands in a column, nothing if the row is shorter.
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

// Read splits a text into a header and the rows below it. Names returns how many columns a row
// names, 0 if it is no header; the separator and the line of which it finds most are taken. Without a
// header, that of the result has no cells.
//
// Files that were joined are one table if their headers are equal, and are rejected otherwise. Repeated headers, and the
// rules and row counts that database clients and Markdown add, are omitted.
func Read(text []byte, names func(Row) int) (header Header, rows []Row, err error) {
	separators := ",;\t|"
	if first, rest, _ := bytes.Cut(text, []byte("\n")); len(first) == 5 && bytes.EqualFold(first[:4], []byte("sep=")) {
		separators, text = string(first[4:]), append([]byte("\n"), rest...) // Excel's own way to say it
	}
	most := 0
	var first [2]Row // the topmost possible header, and the row below it
	for _, separator := range separators {
		all, wrong := split(text, separator, false)
		for i, r := range all[:min(len(all), highestHeader)] {
			n := names(r)
			if n > 0 && i+1 < len(all) && (first[0].Line == 0 || r.Line < first[0].Line) {
				first = [2]Row(all[i:])
			}
			if n > most {
				if blankAfterSeparators(r) {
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

// Name returns the name of a column without case, spaces and signs: people write them as they like.
func Name(cell string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, cell)
}

// blankAfterSeparators says whether a header is written as "name, groups": then the blanks are no part of the cells.
func blankAfterSeparators(header Row) bool {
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

// isRounded holds for a long number as a program shortens it, 1.23E+15 or 1e+05, also if it was a
// name such as 12e14.
var isRounded = regexp.MustCompile(`^[0-9][.,0-9]*[Ee]\+[0-9]+$`)

// isType holds for what PowerShell writes for a value that is no text.
var isType = regexp.MustCompile(`^(System|Microsoft)\.[A-Za-z0-9_.+]+(\[\]|Collection|Dictionary|List|Entry|` + "`" + `[0-9].*)$`)

// Rounded reports whether a program has made another text of a number.
func Rounded(cell string) bool { return isRounded.MatchString(strings.TrimSpace(cell)) }

// Plain returns a cell as a spreadsheet shows it. Text that was kept from becoming a number or a
// formula is written ="007" or '007 there. Numbers that were rounded and formulas are refused.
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
