package migrate

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/textfile"
	"github.com/doorward/doorward/internal/textfile/sheet"
)

// The columns of a list of users, see [sheet.Name].
const (
	columnName     = "name"
	columnGroups   = "groups"
	columnPolicies = "policies"
	columnUID      = "uid"
	columnGID      = "gid"
	columnEmail    = "email"
	columnStatus   = "status"
	columnDisabled = "disabled" // the opposite of status
	columnSecret   = "secret_key"
	columnControl  = "userAccountControl" // flags of Active Directory

	columnLogin = "login" // is the name where no other column is
)

var columnNames = map[string]string{
	"name": columnName, "user": columnName, "username": columnName, "login": columnName, "loginname": columnName, "account": columnName,
	"accountname": columnName, "samaccountname": columnName, "userprincipalname": columnLogin, "upn": columnLogin,
	"groups": columnGroups, "group": columnGroups, "groupname": columnGroups, "groupnames": columnGroups, "memberof": columnGroups,
	"policies": columnPolicies, "policy": columnPolicies, "policyname": columnPolicies, "policynames": columnPolicies, "permissions": columnPolicies,
	"uid": columnUID, "posixuid": columnUID, "uidnumber": columnUID, "unixuid": columnUID,
	"gid": columnGID, "posixgid": columnGID, "gidnumber": columnGID, "unixgid": columnGID,
	"email": columnEmail, "mail": columnEmail, "emailaddress": columnEmail,
	"status": columnStatus, "state": columnStatus, "enabled": columnStatus, "accountenabled": columnStatus, "active": columnStatus,
	"accountstatus": columnStatus, "userstatus": columnStatus, "accountstate": columnStatus, "userstate": columnStatus, "statusreadonly": columnStatus,
	"isenabled": columnStatus, "isactive": columnStatus, "userenabled": columnStatus, "accountactive": columnStatus,
	"useraccountcontrol": columnControl,
	"blockcredential":    columnDisabled, "blocksignin": columnDisabled, "signinblocked": columnDisabled, "nsaccountlock": columnDisabled,
	"disabled": columnDisabled, "accountdisabled": columnDisabled, "isdisabled": columnDisabled, "deactivated": columnDisabled, "inactive": columnDisabled,
	"suspended": columnDisabled, "issuspended": columnDisabled, "blocked": columnDisabled, "isblocked": columnDisabled,
	"locked": columnDisabled, "islocked": columnDisabled, "lockedout": columnDisabled, "accountlocked": columnDisabled,
	"secretkey": columnSecret, "secret": columnSecret, "password": columnSecret,
}

// tagPrefix begins the name of a column that becomes a tag.
const tagPrefix = "tag:"

// maxProblems bounds how many lines an error names.
const maxProblems = 20

// CSV reads a list of users as spreadsheets save it, in UTF-8: name, groups, policies,
// POSIX ids, an e-mail address and others as tags. Groups that the store does not have,
// which exists tells, are made without policies.
//
// What could mean two things is refused, with its line and how to write it.
func CSV(text []byte, exists func(group string) bool) (*Result, error) {
	header, rows, err := sheet.Read(text, known)
	if err != nil {
		return nil, err
	}
	l := &list{columns: map[string]int{}, tags: map[string]int{}, lines: map[string]int{}, exists: exists, made: map[string]bool{}, empty: map[string]bool{}}
	l.Document.Format = portable.Format
	if err := l.header(header.Row, rows); err != nil {
		return nil, err
	}
	if err := l.checkAbove(header); err != nil {
		return nil, err
	}
	for _, r := range rows {
		if l.isHeader(r) {
			return nil, fmt.Errorf("%w; `doorward user create` can create a user who is named like a column", sheet.SecondHeaderError(header.Row, r))
		}
		l.row(r)
	}
	if len(l.wrong) > maxProblems {
		l.wrong = append(l.wrong[:maxProblems], fmt.Errorf("and %d more", len(l.wrong)-maxProblems))
	}
	if len(l.wrong) == 0 && len(l.lines) == 0 {
		l.wrong = append(l.wrong, errors.New("there are no users below its header"))
	}
	return &l.Result, errors.Join(l.wrong...)
}

// columnsOf returns the columns that a row names, and whether one is that of the names. Directories list the name
// that people sign in with as userPrincipalName, or as uid beside uidNumber.
func columnsOf(r sheet.Row) (columns []string, named bool) {
	login := -1
	for i, cell := range r.Cells {
		name := sheet.Name(cell)
		columns = append(columns, columnNames[name])
		if columns[i] == columnLogin {
			columns[i], login = "", i
		}
		if name == "uid" && slices.ContainsFunc(r.Cells, func(other string) bool { return sheet.Name(other) == "uidnumber" }) {
			columns[i], login = "", i
		}
	}
	named = slices.Contains(columns, columnName)
	if !named && login >= 0 {
		columns[login], named = columnName, true
	}
	return columns, named
}

// known counts the columns that a row names. One that names several, but not that of the names, is a header that can be
// mended.
func known(r sheet.Row) (n int) {
	columns, named := columnsOf(r)
	for _, column := range columns {
		if column != "" {
			n++
		}
	}
	switch {
	case slices.ContainsFunc(r.Cells, isNameTitle):
		return n + 3*len(columnNames)
	case named && columns[0] == columnName:
		return n + 2*len(columnNames)
	case named: // perhaps a user whose role is "user"
		return n + len(columnNames)
	case n < 2:
		return 0
	}
	return n
}

// list is a sheet on its way into a document.
type list struct {
	Result
	titles  []string       // of the columns
	width   int            // columns that have a name
	columns map[string]int // by name, from 0
	barred  []int          // columns that say who is disabled
	ends    []int          // columns that say when an account ends
	tags    map[string]int // by key
	lines   map[string]int // of the users so far
	exists  func(group string) bool
	made    map[string]bool // groups
	empty   map[string]bool // what counts as an empty cell, by column
	wrong   []error
}

func (l *list) header(r sheet.Row, rows []sheet.Row) error {
	columns, named := columnsOf(r)
	switch {
	case len(r.Cells) == 0:
		return errors.New("the header is missing: begin with a line such as name,groups,policies,uid,gid,email")
	case !named:
		return fmt.Errorf("line %d: the column of user names is missing: give it the title name", r.Line)
	}
	ignoreDirectoryColumns(r, rows, columns)
	if err := checkTitlesDiffer(r, columns); err != nil {
		return err
	}
	l.titles = r.Cells
	for i, cell := range r.Cells {
		cell = strings.TrimSpace(cell)
		column := columns[i]
		isTag := len(cell) > len(tagPrefix) && strings.EqualFold(cell[:len(tagPrefix)], tagPrefix)
		switch other, twice := l.columns[column]; {
		case cell == "":
			continue
		case isTag:
			l.tags[cell[len(tagPrefix):]] = i
		case column == columnDisabled:
			l.barred = append(l.barred, i)
		case column == "" && ofSecrets.MatchString(cell):
			l.unsupported("column", cell, "it is unknown and may contain secrets: use the column %s for the secret key that a user signs with, with the user name as access key ID", columnSecret)
		case column == "" && ofEnds.MatchString(cell):
			l.ends = append(l.ends, i)
		case column == "" && (ofStates.MatchString(cell) || hasStates(rows, i)):
			l.unsupported("column", cell, "it is unknown and may mark disabled users: if it does, rename it to %s and write yes or no; otherwise remove it", columnDisabled)
		case column == "":
			l.unsupported("column", cell, "it is unknown: rename it to %s%s to import it as a tag", tagPrefix, cell)
		case twice && (column == columnStatus || column == columnControl):
			return fmt.Errorf("line %d: the columns %q and %q both mark disabled users: remove one", r.Line, r.Cells[other], cell)
		case twice:
			return fmt.Errorf("line %d: the columns %q and %q are both the %s: remove one, or rename it to %s%s to import it as a tag", r.Line, r.Cells[other], cell, column, tagPrefix, cell)
		default:
			l.columns[column] = i
		}
		l.width = i + 1
	}
	return nil
}

// refuse notes what is wrong with a line.
func (l *list) refuse(r sheet.Row, format string, args ...any) {
	l.wrong = append(l.wrong, fmt.Errorf("line %d: %s", r.Line, fmt.Sprintf(format, args...)))
}

// row reads a user. An extra separator shifts the cells, so the errors of such a row could quote a secret, and are replaced.
func (l *list) row(r sheet.Row) {
	wrong := len(l.wrong)
	isOutside := strings.TrimSpace(strings.Join(r.Cells[min(l.width, len(r.Cells)):], "")) != ""
	l.user(r)
	if isOutside || len(l.wrong) > wrong && len(r.Cells) > len(l.titles) && slices.ContainsFunc(l.titles, ofSecrets.MatchString) {
		l.wrong = l.wrong[:wrong]
		l.refuse(r, "it has more cells than the header: a cell that contains separators needs quotation marks")
	}
}

func (l *list) user(r sheet.Row) {
	wrong := len(l.wrong)
	name := l.cell(r, columnName)
	at, twice := l.lines[iam.Fold(name)]
	switch {
	case len(l.wrong) > wrong:
		return
	case name == "":
		l.refuse(r, "the name is missing")
		return
	case !isName.MatchString(name):
		l.refuse(r, "%q is not a valid name: use letters without accents, digits and +=,.@_-", name)
		return
	case isDate.MatchString(name):
		l.refuse(r, "%q looks like a date that the spreadsheet converted from a name such as sep2: write the name; `doorward user create` can create a user named %[1]s", name)
		return
	case isFraction.MatchString(name):
		l.refuse(r, "%q looks like a number that a program converted from the name %s: export the column as text; `doorward user create` can create a user named %[1]s", name, strings.TrimSuffix(name, ".0"))
		return
	case slices.Contains(missingNames, name):
		l.refuse(r, "%q looks like a missing value: write the name, or remove the line; `doorward user create` can create a user named %[1]s", name)
		return
	case isSum.MatchString(name) && len(l.names(r, columnGroups))+len(l.names(r, columnPolicies)) == 0:
		l.refuse(r, "%q looks like the totals row of a table: remove the line; `doorward user create` can create a user with that name", name)
		return
	case twice:
		l.refuse(r, "the user %s is also on line %d: merge the two lines", name, at)
		return
	}
	l.lines[iam.Fold(name)] = r.Line
	if i := slices.IndexFunc(l.ends, func(i int) bool {
		return !isNeverDate.MatchString(strings.TrimSpace(r.Cell(i))) && !isNever(l.value(r, i))
	}); i >= 0 {
		column := l.ends[i]
		l.unsupported("user", name, "the column %s has %q, but users do not expire in Doorward: remove the line, or empty the cell to import the user without an expiration",
			strings.TrimSpace(l.titles[column]), l.value(r, column))
		return
	}
	u := portable.User{
		Name: name, Groups: l.names(r, columnGroups), Policies: l.names(r, columnPolicies), POSIX: l.posix(r),
		Disabled: l.disabled(r), Secret: l.secret(r), Tags: l.tagsOf(r),
	}
	for _, g := range u.Groups {
		if !l.made[iam.Fold(g)] && !l.exists(g) {
			if strings.Trim(g, "0123456789") == "" {
				l.refuse(r, "there is no group %q: is this the user's number of groups? Write the group names, or create the group first", g)
			}
			l.made[iam.Fold(g)] = true
			l.Document.Groups = append(l.Document.Groups, portable.Group{Name: g})
		}
	}
	l.Document.Users = append(l.Document.Users, u)
}

// cell returns what a row has in a column.
func (l *list) cell(r sheet.Row, column string) string {
	i, has := l.columns[column]
	if !has {
		return ""
	}
	text := l.value(r, i)
	if column != columnName && column != columnGroups && isMissing(text) {
		return l.none(column, text)
	}
	return text
}

// value returns a cell as the spreadsheet showed it. A dash is an empty one.
func (l *list) value(r sheet.Row, i int) string {
	text, err := sheet.Plain(r.Cell(i))
	if err != nil {
		l.refuse(r, "%v", err)
	}
	if text == "-" || text == "–" || text == "—" {
		return ""
	}
	return text
}

// none says once that a text counts as an empty cell.
func (l *list) none(column, text string) string {
	if !l.empty[column+text] {
		l.empty[column+text] = true
		l.note("column", column, "%q counts as an empty cell", text)
	}
	return ""
}

// missing are what databases, R and pandas write for a value that is not there, in lower case.
var missing = []string{"null", "(null)", "none", "nan", "na", "n/a", "<na>", `\n`, "nil", "undefined"}

// missingNames are those that may stand for a user's name, as programs write them: na, Nan and nil are names of people.
var missingNames = []string{"NULL", "null", "None", "NaN", "nan", "NA", "undefined"}

func isMissing(text string) bool { return slices.Contains(missing, strings.ToLower(text)) }

// isNever reports whether a cell says that an account does not end.
func isNever(text string) bool {
	return text == "" || isMissing(text) || slices.Contains([]string{"never", "(never)", "<never>", "never expires", "infinity", "0", "-1", "no", "false", "f"}, strings.ToLower(text))
}

// isNeverDate matches the times that stand for no expiration. Active Directory has the largest 64-bit number, which spreadsheets
// round, and 0, which tools print as the first day of 1601, or the day before in the west. Databases use the last day of 9999.
var isNeverDate = regexp.MustCompile(`^(="|')?((9[., ]?223[., ]?372[., ]?036[., ]?854[., ]?77[0-9][., ]?[0-9]{3}|0|-1)([.,]00?)?|9[.,]22[0-9]*[Ee]\+18)"?$|^(1601-01-01|1600-12-31|9999-12-31|0?1[./]0?1[./]1601|(12/31|31[./]12)[./](1600|9999))([ T]|$)`)

// secret returns a secret as it is, unless a spreadsheet may have changed it.
func (l *list) secret(r sheet.Row) string {
	i, has := l.columns[columnSecret]
	if !has || i >= len(r.Cells) {
		return ""
	}
	text := r.Cells[i]
	if isMissing(text) {
		return l.none(columnSecret, text)
	}
	if strings.TrimSpace(text) != text || text != "" && strings.ContainsRune("='", rune(text[0])) || sheet.Rounded(text) {
		l.refuse(r, "the spreadsheet may have changed this secret: leave it out, and set it with `doorward user secret`")
	}
	return text
}

// ofSecrets holds for columns that nobody should be told to make tags of, which many can read.
var ofSecrets = regexp.MustCompile(`(?i)secret|passw|token|credential`)

// ofEnds holds for columns that say when an account ends, and ofStates for others about who may sign in. Nobody
// should be told to make tags of them: the user would be active.
var (
	ofEnds   = regexp.MustCompile(`(?i)expir|valid.?(until|to)|end.?date|ends`)
	ofStates = regexp.MustCompile(`(?i)disab|enab|suspend|lock|block|activ|terminat|banned|revoked|status|state$|control|delet|archiv|provision|denied|allowed|can.?(log|sign)`)
)

// isDate holds for what spreadsheets make of names such as sep2.
var isDate = regexp.MustCompile(`(?i)^([0-9]{1,2}-(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)|(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)-[0-9]{2})$`)

// isFraction holds for what pandas makes of a name such as 1001, in a column where another cell is empty.
var isFraction = regexp.MustCompile(`^[0-9]+\.0$`)

// isSum holds for what stands before the sum of a column.
var isSum = regexp.MustCompile(`(?i)^(total|totals|subtotal|sum|count|average)$`)

// isName holds for names of users, groups and policies.
var isName = regexp.MustCompile(`^[A-Za-z0-9_+=,.@-]+$`)

// names returns the names in a cell, with commas, semicolons, bars or line breaks between.
func (l *list) names(r sheet.Row, column string) (names []string) {
	cell := l.cell(r, column)
	if strings.Contains(cell, "=") && strings.Contains(cell, ",") {
		l.refuse(r, "%q among the %s is a distinguished name: write only the name", cell, column)
		return nil
	}
	for _, name := range strings.FieldsFunc(cell, func(c rune) bool { return strings.ContainsRune(",;|\n", c) }) {
		name = strings.TrimSpace(name)
		switch {
		case name == "":
		case isMissing(name) && !(column == columnGroups && l.exists(name)):
			l.none(column, name)
		case isFraction.MatchString(name) && column == columnGroups && !l.exists(name):
			l.refuse(r, "%q among the %s looks like a number that a program converted from the name %s: export the column as text", name, column, strings.TrimSuffix(name, ".0"))
		case isDate.MatchString(name):
			l.refuse(r, "%q among the %s looks like a date that the spreadsheet converted from a name such as sep2: write the name", name, column)
		case !isName.MatchString(name):
			l.refuse(r, "%q among the %s is not a valid name: use letters without accents, digits and +=.@_-, and separate names with commas", name, column)
		default:
			names = append(names, name)
		}
	}
	return names
}

func (l *list) posix(r sheet.Row) *portable.POSIX {
	wrong := len(l.wrong)
	uid, gid := l.cell(r, columnUID), l.cell(r, columnGID)
	if uid == "" && gid == "" || len(l.wrong) > wrong {
		return nil
	}
	if uid == "" || gid == "" {
		l.refuse(r, "one POSIX ID is missing: specify both uid and gid")
		return nil
	}
	return portable.IDs(l.number(r, columnUID, uid), l.number(r, columnGID, gid))
}

// number reads a POSIX id.
func (l *list) number(r sheet.Row, column, text string) uint32 {
	whole, err := textfile.Decimal(text)
	n, outside := strconv.ParseUint(whole, 10, 32)
	if err != nil || outside != nil {
		l.refuse(r, "the %s %q is not a number from 0 to 4294967295: write it without periods, commas or spaces", column, text)
	}
	return uint32(n)
}

// answers are yes and no, also as spreadsheets write them in other languages.
var answers = map[string]bool{
	"t": true, "f": false, // PostgreSQL
	"true": true, "yes": true, "y": true, "1": true, "wahr": true, "ja": true, "vrai": true, "oui": true, "verdadero": true, "si": true, "sí": true,
	"vero": true, "verdadeiro": true, "sim": true, "waar": true,
	"false": false, "no": false, "n": false, "0": false, "falsch": false, "nein": false, "faux": false, "non": false, "falso": false, "não": false, "onwaar": false, "nee": false,
}

// states are those of users; the active ones are true.
var states = map[string]bool{
	"active": true, "enabled": true, "ok": true,
	"inactive": false, "disabled": false, "suspended": false, "locked": false, "blocked": false,
	"deactivated": false, "deprovisioned": false, "locked_out": false, "archived": false, "terminated": false, "deleted": false, "expired": false,
}

// disabled reads the columns about who may sign in. One that says no is enough. An empty cell does not mean active:
// Microsoft Graph tells accountEnabled only if asked, and Get-CsUser has nothing there for users who are not enabled.
func (l *list) disabled(r sheet.Row) bool {
	disabled := false
	if i, has := l.columns[columnStatus]; has {
		switch name, status := sheet.Name(l.titles[i]), strings.ToLower(l.cell(r, columnStatus)); {
		case status == "":
			l.refuse(r, "the status is missing: write active or inactive, or remove the column if all users are active")
		case strings.Contains(name, "stat") && (status == "0" || status == "1"):
			l.refuse(r, "the status %q is ambiguous: write active or inactive", status)
		default:
			disabled = !l.state(r, status, true)
		}
	}
	if _, has := l.columns[columnControl]; has {
		disabled = l.isDisabledByFlags(r) || disabled
	}
	for _, i := range l.barred {
		text := strings.ToLower(l.value(r, i))
		if text == "" || isMissing(text) {
			l.refuse(r, "the column %s is empty: write yes or no, or remove it if all users are active", strings.TrimSpace(l.titles[i]))
			continue
		}
		disabled = !l.state(r, text, false) || disabled
	}
	return disabled
}

// isDisabledByFlags reads userAccountControl. Source: Microsoft, "Use the UserAccountControl flags to manipulate user account properties".
func (l *list) isDisabledByFlags(r sheet.Row) bool {
	const accountDisable, lockout = 0x2, 0x10
	text := l.cell(r, columnControl)
	whole, err := textfile.Decimal(text)
	flags, outside := strconv.ParseUint(whole, 0, 32)
	if err != nil || outside != nil || flags < 0x100 { // every account has a flag for its type, from 0x100 on
		l.refuse(r, "%q is not a valid value of %s: write the number from Active Directory, such as 512 (enabled) or 514 (disabled)", text, columnControl)
	}
	return flags&(accountDisable|lockout) != 0
}

// state reports whether a user is active whose column says so, or yes is what it says of one who is.
func (l *list) state(r sheet.Row, text string, yes bool) bool {
	if active, is := states[text]; is {
		return active
	}
	answer, is := answers[text]
	if !is {
		l.refuse(r, "the status %q is unknown: write active or inactive", text)
	}
	return answer == yes
}

func (l *list) tagsOf(r sheet.Row) (tags []portable.Tag) {
	add := func(i int, key, value string) {
		tag, wrong := newTag(key, value)
		if wrong != nil {
			l.refuse(r, "the column %s: %v", strings.TrimSpace(l.titles[i]), wrong)
		}
		tags = append(tags, tag)
	}
	if mail := l.cell(r, columnEmail); mail != "" {
		add(l.columns[columnEmail], columnEmail, mail)
	}
	for _, key := range sorted(l.tags) {
		switch value := l.value(r, l.tags[key]); value {
		case "":
		case "NULL", "NaN", "nan", "<NA>", `\N`: // others, such as NA and None, may be meant
			l.none(tagPrefix+key, value)
		default:
			add(l.tags[key], key, value)
		}
	}
	return tags
}
