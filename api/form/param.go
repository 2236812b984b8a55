package form

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/textfile"
)

// presence says what a missing parameter means. AWS words the two kinds of
// refusal differently, action by action.
type presence uint8

const (
	Optional presence = iota
	NotNull           // ValidationError: Member must not be null
	Needed            // MissingParameter
)

// kind is what a parameter holds.
type kind uint8

const (
	text    kind = iota
	Integer      // between min and max
	Boolean      // true or false
	List         // NAME.member.N, between min and max of them
	Structs      // NAME.member.N.FIELD, between min and max of them
)

// Param describes one parameter of an action: its syntax and how AWS words the
// refusal of what does not fit. Source: the parameter tables of the IAM and STS
// API references.
type Param struct {
	Name     string
	Presence presence
	Kind     kind
	// Min and max bound the characters of a text, the value of an integer, or the
	// members of a list. A max of zero bounds nothing.
	Min, Max int
	// length measures a text where that is not the number of its characters.
	length func(string) int
	verify func(string) error // a further check of a text, with its own error
	// Chars reports whether a text holds only what it may; wrong is the refusal, in
	// which %s is the field. Texts without chars are only measured.
	Chars func(string) bool
	Wrong string
	// not lists texts that it may not be, though their characters fit.
	not []string
	// Enum lists the values that a text may have.
	Enum []string
	// Fields are the members' fields of structs, nested lists as "Name.member".
	Fields []string
	// Echo repeats the value in the refusal, as STS does.
	Echo bool
	// Each checks the members of a list or structs; nil checks nothing.
	Each func(field string, members []Member) (violations []string, err error)
}

// field returns the name as refusals spell it: UserName for UserName.
func (p Param) field() string {
	first, size := utf8.DecodeRuneInString(p.Name)
	return string(unicode.ToLower(first)) + p.Name[size:]
}

// Required, Mandatory and Called return the parameter as an action has it: one that must not be missing, in the words of
// either kind of refusal, or that has another name.
func (p Param) Required() Param       { p.Presence = NotNull; return p }
func (p Param) Mandatory() Param      { p.Presence = Needed; return p }
func (p Param) Called(n string) Param { p.Name = n; return p }

// noFolder refuses the names that browsers, proxies and routers take out of a path.
func (p Param) noFolder() Param { p.not = []string{".", ".."}; return p }

// Validate checks a form against the parameters of an action. Violations of
// length and range are collected into one refusal, as AWS does; what is wrong
// beyond that is refused one at a time.
func Validate(f Values, params []Param) error {
	if err := onlyKnown(f, params); err != nil {
		return err
	}
	var violations []string
	var first error
	var violated string // the parameter of the first violation
	for _, p := range params {
		if value, given := f[p.Name]; p.Presence == Needed && p.Kind == text && (!given || value == "") {
			return InParameter(iam.Errorf(iam.MissingParameter, "The request must contain the parameter %s.", p.Name), p.Name)
		}
		found, err := p.check(f)
		if len(violations) == 0 {
			violated = p.Name
		}
		violations = append(violations, found...)
		if first == nil {
			first = InParameter(err, p.Name)
		}
	}
	if len(violations) > 0 {
		return InParameter(Violated(violations...), violated)
	}
	return first
}

// Violated words a refusal for constraints that are not met.
func Violated(violations ...string) error {
	plural := ""
	if len(violations) > 1 {
		plural = "s"
	}
	return iam.Errorf(iam.ValidationError, "%d validation error%s detected: %s",
		len(violations), plural, strings.Join(violations, "; "))
}

func Constraint(field, must string) string {
	return "Value at '" + field + "' failed to satisfy constraint: Member must " + must
}

func (p Param) Constraint(value, must string) string {
	if p.Echo {
		return fmt.Sprintf("Value '%s' at '%s' failed to satisfy constraint: Member must %s", value, p.field(), must)
	}
	return Constraint(p.field(), must)
}

func (p Param) check(f Values) (violations []string, err error) {
	switch p.Kind {
	case List, Structs:
		return p.checkList(f)
	case Integer:
		return p.checkInteger(f)
	case Boolean:
		return p.checkBoolean(f)
	}
	return p.checkText(f)
}

func (p Param) checkText(f Values) ([]string, error) {
	value, given := f[p.Name]
	if !given {
		if p.Presence != Optional {
			return []string{Constraint(p.field(), "not be null")}, nil
		}
		return nil, nil
	}
	if len(p.Enum) > 0 {
		return p.checkEnum(value)
	}
	if p.verify != nil {
		if err := p.verify(value); err != nil {
			return nil, err
		}
	}
	length := utf8.RuneCountInString(value)
	if p.length != nil {
		length = p.length(value)
	}
	switch {
	case length < p.Min:
		return []string{p.Constraint(value, "have length greater than or equal to "+strconv.Itoa(p.Min))}, nil
	case p.Max > 0 && length > p.Max:
		return []string{p.Constraint(value, "have length less than or equal to "+strconv.Itoa(p.Max))}, nil
	case slices.Contains(p.not, value):
		return nil, iam.Errorf(iam.ValidationError, "The specified value for %s is invalid: %q cannot be a name, because URLs treat it as a relative path.", p.field(), value)
	case p.Chars == nil || p.Chars(value):
		return nil, nil
	case strings.HasPrefix(p.Wrong, "Member must "):
		return []string{p.Constraint(value, strings.TrimPrefix(p.Wrong, "Member must "))}, nil
	}
	if at := strings.IndexFunc(value, func(r rune) bool { return !p.Chars(string(r)) }); p.Wrong == wrongCharset && at >= 0 {
		r, _ := utf8.DecodeRuneInString(value[at:])
		position := textfile.PositionOf([]byte(value), at)
		return nil, AtPosition(iam.Errorf(iam.ValidationError, p.Wrong+" At %s, there is %#U.", p.field(), position, r), position.Line, position.Column)
	}
	return nil, iam.Errorf(iam.ValidationError, p.Wrong, p.field())
}

func (p Param) checkEnum(value string) ([]string, error) {
	for _, allowed := range p.Enum {
		if value == allowed {
			return nil, nil
		}
	}
	p.Echo = true
	return []string{p.Constraint(value, "satisfy enum value set: ["+strings.Join(p.Enum, ", ")+"]")}, nil
}

func (p Param) checkInteger(f Values) ([]string, error) {
	value := f[p.Name]
	if value == "" {
		return nil, nil
	}
	number, err := strconv.ParseInt(value, 10, 32)
	switch {
	case err != nil:
		return nil, iam.Errorf(malformedInput, "")
	case number < int64(p.Min):
		return []string{p.Constraint(value, "have value greater than or equal to "+strconv.Itoa(p.Min))}, nil
	case number > int64(p.Max):
		return []string{p.Constraint(value, "have value less than or equal to "+strconv.Itoa(p.Max))}, nil
	}
	return nil, nil
}

func (p Param) checkBoolean(f Values) ([]string, error) {
	switch f[p.Name] {
	case "", "true", "false":
		return nil, nil
	}
	return nil, iam.Errorf(malformedInput, "")
}

func (p Param) checkList(f Values) ([]string, error) {
	members := f.Members(p.Name)
	switch {
	case len(members) == 0 && p.Presence != Optional:
		return []string{Constraint(p.field(), "not be null")}, nil
	case p.Max > 0 && len(members) > p.Max:
		return []string{Constraint(p.field(), "have length less than or equal to "+strconv.Itoa(p.Max))}, nil
	case p.Each == nil:
		return nil, nil
	}
	return p.Each(p.field(), members)
}

// onlyKnown refuses parameters that the action does not have: one that is
// misspelt, or that this server does not implement, must not be passed over in
// silence.
func onlyKnown(f Values, params []Param) error {
	for name := range f {
		if commonParameter(name) {
			continue
		}
		if !slices.ContainsFunc(params, func(p Param) bool { return p.owns(name, f[name]) }) {
			return iam.Errorf(iam.InvalidQueryParameter, "The parameter %s is not supported by %s.", name, cmp.Or(f["Action"], "the call"))
		}
	}
	return nil
}

// owns reports whether a parameter of the request is this one or a part of it. An
// empty list is sent as its bare name.
func (p Param) owns(name, value string) bool {
	if p.Kind != List && p.Kind != Structs {
		return name == p.Name
	}
	if name == p.Name {
		return value == ""
	}
	listed, _, field, ok := splitMember(name)
	if !ok || listed != p.Name {
		return false
	}
	if p.Kind == List {
		return field == ""
	}
	for _, allowed := range p.Fields {
		nested, isList := strings.CutSuffix(allowed, ".member")
		if field == allowed && !isList {
			return true
		}
		if inner, _, rest, ok := splitMember(field); isList && ok && rest == "" && inner == nested {
			return true
		}
	}
	return false
}

// commonParameter reports whether any action may carry the parameter: those of
// the Query protocol and of presigned requests.
func commonParameter(name string) bool {
	switch name {
	case "Action", "Version":
		return true
	}
	return len(name) > 6 && strings.EqualFold(name[:6], "x-amz-")
}

func isWord(c byte) bool {
	return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || c == '_'
}

// Only returns a test for texts made of word characters (ASCII) and others.
func Only(others string) func(string) bool {
	return func(s string) bool {
		for i := 0; i < len(s); i++ {
			if !isWord(s[i]) && strings.IndexByte(others, s[i]) < 0 {
				return false
			}
		}
		return true
	}
}

// NameChars reports whether a text has only characters of names.
func NameChars(s string) bool { return s != "" && Only("+=,.@-")(s) }

// UserNameChars reports whether an existing user can have the name s. An LDAP user's name can be in any script, but has no
// character that is special in an ARN or an HTTP header.
func UserNameChars(s string) bool {
	for _, r := range s {
		if !unicode.In(r, unicode.L, unicode.M, unicode.Nd) && !strings.ContainsRune("_+=,.@-' ", r) {
			return false
		}
	}
	return s != "" && strings.TrimSpace(s) == s
}

// pathChars is the pattern of IAM paths: "/", or printable ASCII between slashes.
func pathChars(s string) bool {
	if s == "/" {
		return true
	}
	return len(s) > 2 && s[0] == '/' && s[len(s)-1] == '/' && printable(s, '~')
}

// policyPathChars is the narrower pattern of managed policies' paths.
func policyPathChars(s string) bool {
	return pathChars(s) && !strings.Contains(s, "//") && Only("/+=,.@-")(s)
}

func prefixChars(s string) bool {
	return s == "" || len(s) <= 512 && s[0] == '/' && printable(s, 0x7f)
}

func printable(s string, last byte) bool {
	for i := 0; i < len(s); i++ {
		if s[i] < '!' || s[i] > last {
			return false
		}
	}
	return true
}

// documentChars are those of policy documents: tab, line ends, and U+0020–U+00FF.
func documentChars(s string) bool {
	for _, r := range s {
		if r != '\t' && r != '\n' && r != '\r' && (r < ' ' || r > 0xFF) {
			return false
		}
	}
	return s != ""
}

// isJSONText reports whether s has only characters that JSON allows without an escape.
func isJSONText(s string) bool {
	return utf8.ValidString(s) && !strings.ContainsFunc(s, func(r rune) bool { return r < ' ' && !strings.ContainsRune("\t\n\r", r) })
}

// textChars are those of text in any language.
func textChars(s string) bool {
	return utf8.ValidString(s) && !strings.ContainsFunc(s, func(r rune) bool { return unicode.IsControl(r) && !strings.ContainsRune("\t\n\r", r) })
}

// descriptionChars are those of descriptions of roles: as of documents, without controls.
func descriptionChars(s string) bool {
	for _, r := range s {
		if r != '\t' && r != '\n' && r != '\r' && (r < ' ' || r > '~' && r < 0xA1 || r > 0xFF) {
			return false
		}
	}
	return true
}

func tagChars(s string) bool {
	for _, r := range s {
		if !unicode.In(r, unicode.L, unicode.Z, unicode.N) && !strings.ContainsRune("_.:/=+-@", r) {
			return false
		}
	}
	return true
}

// Check validates one text as the Query API would.
func Check(p Param, value string) error { return Validate(Values{p.Name: value}, []Param{p}) }
