package scim

import (
	"encoding/json"
	"fmt"
	"strings"
)

// Path names an attribute in a PATCH or a filter, such as emails[type eq "work"].value.
type Path struct {
	Schema string // URN of the schema, if the path has one
	Name   string // empty for all attributes of the schema
	Filter Filter // selects values of a list; nil selects all
	Sub    string // sub-attribute; empty for the value itself
}

// Filter is a conjunction of comparisons.
type Filter []Comparison

// Comparison tests an attribute for equality with a string, number or bool.
type Comparison struct {
	Path  Path
	Value any
}

// maxFilter is the maximum length of a filter or path, in bytes.
const maxFilter = 4096

// ParseFilter parses eq comparisons joined by "and", the subset that identity providers send.
func ParseFilter(text string) (Filter, error) {
	p := parser{left: text}
	f, err := p.filter(true)
	if err == nil && p.left != "" {
		err = p.syntaxError("the word and or the end of the filter")
	}
	if err != nil {
		return nil, &Error{400, "invalidFilter", err.Error()}
	}
	return f, nil
}

// ParsePath parses the path of a PATCH operation.
func ParsePath(text string) (Path, error) {
	p := parser{left: text}
	path, err := p.path(true)
	if err == nil && p.left != "" {
		err = p.syntaxError("the end of the path")
	}
	if err != nil {
		return Path{}, &Error{400, "invalidPath", err.Error()}
	}
	return path, nil
}

// parser is a recursive descent parser; left is the remaining input. A filter inside a path cannot contain another filter.
type parser struct{ left string }

func (p *parser) syntaxError(want string) error {
	got := p.left
	if len(got) > 40 {
		got = strings.ToValidUTF8(got[:40], "") + "…"
	}
	return fmt.Errorf("found %q where %s was expected; only comparisons such as userName eq \"ann\", joined by and, are supported", got, want)
}

func (p *parser) filter(nested bool) (f Filter, err error) {
	if len(p.left) > maxFilter {
		return nil, fmt.Errorf("the filter has %d bytes; the maximum is %d", len(p.left), maxFilter)
	}
	for {
		c, err := p.comparison(nested)
		if err != nil {
			return nil, err
		}
		f = append(f, c)
		if !p.acceptWord("and") {
			return f, nil
		}
	}
}

func (p *parser) comparison(nested bool) (c Comparison, err error) {
	if c.Path, err = p.path(nested); err != nil {
		return c, err
	}
	if c.Path.Name == "" {
		return c, p.syntaxError("an attribute after the schema")
	}
	if !p.acceptWord("eq") {
		return c, p.syntaxError("eq")
	}
	p.skipSpaces()
	d := json.NewDecoder(strings.NewReader(p.left))
	if err := d.Decode(&c.Value); err != nil {
		return c, p.syntaxError("a value in quotation marks")
	}
	switch c.Value.(type) {
	case string, bool, float64:
	default:
		return c, p.syntaxError("a value in quotation marks")
	}
	p.left = p.left[d.InputOffset():]
	p.skipSpaces()
	return c, nil
}

func (p *parser) skipSpaces() { p.left = strings.TrimLeft(p.left, " ") }

// acceptWord consumes a word that is followed by a space, ignoring case.
func (p *parser) acceptWord(want string) bool {
	p.skipSpaces()
	rest := p.left
	if len(rest) <= len(want) || !strings.EqualFold(rest[:len(want)], want) || rest[len(want)] != ' ' {
		return false
	}
	p.left = rest[len(want):]
	return true
}

func (p *parser) path(nested bool) (path Path, err error) {
	p.skipSpaces()
	if len(p.left) > maxFilter {
		return path, fmt.Errorf("the path has %d bytes; the maximum is %d", len(p.left), maxFilter)
	}
	end := strings.IndexAny(p.left, ` []"`)
	if end < 0 {
		end = len(p.left)
	}
	name := p.left[:end]
	if isSchema(name) {
		path.Schema, p.left = name, p.left[end:]
		return path, nil
	}
	if isURN(name) { // the attribute follows the last colon
		at := strings.LastIndexByte(name, ':')
		path.Schema, name = name[:at], name[at+1:]
		if dot := strings.LastIndexByte(path.Schema, ':'); dot < 4 {
			return path, p.syntaxError("a schema and an attribute")
		}
	}
	path.Name, path.Sub, _ = strings.Cut(name, ".")
	if !isName(path.Name) || path.Sub != "" && !isName(path.Sub) || strings.HasSuffix(name, ".") {
		return path, p.syntaxError("an attribute")
	}
	p.left = p.left[end:]
	if !strings.HasPrefix(p.left, "[") {
		return path, nil
	}
	if !nested || path.Sub != "" {
		return path, p.syntaxError("an attribute without a filter")
	}
	p.left = p.left[1:]
	if path.Filter, err = p.filter(false); err != nil {
		return path, err
	}
	if !strings.HasPrefix(p.left, "]") {
		return path, p.syntaxError("]")
	}
	if p.left = p.left[1:]; !strings.HasPrefix(p.left, ".") {
		return path, nil
	}
	p.left = p.left[1:]
	if end = strings.IndexByte(p.left, ' '); end < 0 {
		end = len(p.left)
	}
	if path.Sub = p.left[:end]; !isName(path.Sub) {
		return path, p.syntaxError("an attribute")
	}
	p.left = p.left[end:]
	return path, nil
}

func isURN(name string) bool { return len(name) > 4 && strings.EqualFold(name[:4], "urn:") }

// The schemas of SCIM end in a version and a type of resource, as in urn:ietf:params:scim:schemas:core:2.0:User.
const (
	schemas     = "urn:ietf:params:scim:schemas:"
	coreSchemas = schemas + "core:"
)

// isSchema reports whether a name is a whole schema rather than an attribute in a schema.
func isSchema(name string) bool {
	parts := strings.Split(name, ":")
	return hasPrefix(name, schemas) && len(parts) > 7 && isName(parts[len(parts)-1]) && strings.Trim(parts[len(parts)-2], "0123456789.") == ""
}

func isCore(name string) bool { return hasPrefix(name, coreSchemas) }

func hasPrefix(name, prefix string) bool {
	return len(name) >= len(prefix) && strings.EqualFold(name[:len(prefix)], prefix)
}

// isName reports whether name is a valid attribute name (RFC 7643, section 2.1). It allows the $ of $ref.
func isName(name string) bool {
	for i, c := range []byte(name) {
		letter := 'a' <= c|0x20 && c|0x20 <= 'z' || c == '$' && i == 0
		if !letter && (i == 0 || !('0' <= c && c <= '9' || c == '-' || c == '_')) {
			return false
		}
	}
	return name != ""
}

// Only returns the string that an attribute must equal, if that is the filter's only comparison.
func (f Filter) Only(name string) (text string, only bool) {
	if len(f) != 1 || f[0].Path.Schema != "" || f[0].Path.Filter != nil || f[0].Path.Sub != "" || !strings.EqualFold(f[0].Path.Name, name) {
		return "", false
	}
	text, only = f[0].Value.(string)
	return text, only
}
