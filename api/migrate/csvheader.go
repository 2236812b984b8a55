package migrate

import (
	"fmt"
	"slices"
	"strings"

	"github.com/doorward/doorward/internal/textfile/sheet"
)

// This file distinguishes the header of a user list from its data, so that no user is dropped and no header becomes a user.

// commonWords are titles of the name column that are also plausible values, such as a user's name or role.
var commonWords = []string{"user", "account", "login"}

// isNameTitle reports whether a cell can only be the title of the name column.
func isNameTitle(cell string) bool {
	name := sheet.Name(cell)
	return (columnNames[name] == columnName || columnNames[name] == columnLogin) && !slices.Contains(commonWords, name)
}

// isHeader reports whether a row below the header is the header of another list.
func (l *list) isHeader(r sheet.Row) bool {
	at := l.columns[columnName]
	if name := sheet.Name(r.Cell(at)); columnNames[name] == columnName {
		allTitles := !slices.ContainsFunc(r.Cells, func(cell string) bool { return columnNames[sheet.Name(cell)] == "" })
		return isNameTitle(name) || name == sheet.Name(l.titles[at]) || allTitles && len(r.Cells) > 1
	}
	return slices.ContainsFunc(r.Cells, isNameTitle)
}

// checkAbove rejects a list that has users above its header, and reports other lines there, such as a title.
func (l *list) checkAbove(header sheet.Header) error {
	if len(header.Above) == 0 {
		return nil
	}
	candidates := 0
	for _, r := range header.Above {
		cells := strings.FieldsFunc(strings.Join(r.Cells, ","), func(c rune) bool { return strings.ContainsRune(",;\t|", c) })
		isUser := func(cell string) bool { return isName.MatchString(strings.TrimSpace(cell)) }
		if len(cells) == 0 || !isUser(cells[0]) && !isUser(r.Cell(l.columns[columnName])) {
			continue
		}
		if candidates++; candidates > 1 || len(cells) > 1 && r.Line+1 == header.Line {
			return fmt.Errorf("line %d looks like a user, but the header is below it, on line %d: move the header to the top, or remove the lines above it", r.Line, header.Line)
		}
	}
	l.note("header", fmt.Sprint("line ", header.Line), "the lines above it are not imported")
	return nil
}

// ignoreDirectoryColumns marks two columns of directory exports as unknown: Name beside SamAccountName, which is the full name,
// and state beside accountEnabled, Enabled or Block credential, which is part of the address unless it has the words of a status.
func ignoreDirectoryColumns(header sheet.Row, rows []sheet.Row, columns []string) {
	has := func(title string) bool {
		return slices.ContainsFunc(header.Cells, func(cell string) bool { return sheet.Name(cell) == title })
	}
	for i, cell := range header.Cells {
		isOklahoma := func(r sheet.Row) bool { return sheet.Name(r.Cell(i)) == "ok" }
		switch title := sheet.Name(cell); {
		case title == "name" && has("samaccountname"):
			columns[i] = ""
		case title == "state" && (has("accountenabled") || has("enabled") || has("blockcredential")) && !hasStates(slices.DeleteFunc(slices.Clone(rows), isOklahoma), i):
			columns[i] = ""
		}
	}
}

// checkTitlesDiffer rejects two columns for one tag, or for the name. Other duplicates are found by their meaning.
func checkTitlesDiffer(header sheet.Row, columns []string) error {
	seen := map[string]string{}
	nameTitle := sheet.Name(header.Cells[slices.Index(columns, columnName)])
	for i, cell := range header.Cells {
		key := strings.ToLower(strings.TrimSpace(cell))
		switch {
		case strings.HasPrefix(key, tagPrefix):
		case columns[i] == columnEmail:
			key = tagPrefix + columnEmail
		case sheet.Name(cell) == nameTitle:
			key = columnName
		default:
			continue
		}
		if first, twice := seen[key]; twice && (columns[i] == "" || columnNames[sheet.Name(first)] != columns[i]) {
			return fmt.Errorf("line %d: the columns %q and %q are the same: remove or rename one", header.Line, first, cell)
		}
		seen[key] = cell
	}
	return nil
}

// hasStates reports whether the values of a column could mark disabled users: one is a state such as
// "suspended", or all are yes or no.
func hasStates(rows []sheet.Row, column int) bool {
	yesOrNo, other := false, false
	for _, r := range rows {
		text := strings.ToLower(strings.TrimSpace(r.Cell(column)))
		if _, isState := states[text]; isState {
			return true
		}
		_, isAnswer := answers[text]
		yesOrNo, other = yesOrNo || isAnswer, other || !isAnswer && text != ""
	}
	return yesOrNo && !other
}
