package fileset

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/doorward/doorward/internal/printable"
	"github.com/doorward/doorward/internal/textfile"
)

// translation is a YAML text as JSON, which the types of package portable are read from.
type translation struct {
	json   []byte
	places []place
}

// place says where in the YAML text stands what begins at an offset of the JSON text.
type place struct {
	offset int
	at     textfile.Position
}

// translate returns the documents of a YAML text, which have --- between them, as JSON with
// the keys in their order. Dates, and numbers that JSON writes otherwise, become texts: the
// version of a policy is one.
func translate(text []byte) (documents []*translation, err error) {
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	for {
		var root yaml.Node
		err := decoder.Decode(&root)
		if errors.Is(err, io.EOF) {
			return documents, nil
		}
		if err != nil {
			return nil, textfile.ExplainYAML(text, errors.New(strings.TrimPrefix(err.Error(), "yaml: ")))
		}
		t := &translation{}
		if err := t.value(root.Content[0]); err != nil {
			return nil, err
		}
		documents = append(documents, t)
	}
}

// position finds the place in the YAML text of an offset in the JSON text.
func (t *translation) position(offset int) textfile.Position {
	i, found := slices.BinarySearchFunc(t.places, offset, func(p place, offset int) int { return p.offset - offset })
	if !found {
		i--
	}
	if i < 0 {
		return textfile.Position{Line: 1, Column: 1}
	}
	return t.places[i].at
}

func (t *translation) value(n *yaml.Node) error {
	t.places = append(t.places, place{len(t.json), textfile.Position{Line: n.Line, Column: n.Column}})
	if tag := n.ShortTag(); tag != "" && !strings.HasPrefix(tag, "!!") {
		return t.wrong(n, fmt.Sprintf("%s is a function of another program, such as CloudFormation: write its result", tag))
	}
	switch n.Kind {
	case yaml.MappingNode:
		return t.mapping(n)
	case yaml.SequenceNode:
		return t.each('[', ']', n.Content, t.value)
	case yaml.ScalarNode:
		t.json = append(t.json, scalar(n)...)
		return nil
	}
	// An alias may stand for itself many times over, and a reviewer would not see it.
	return t.wrong(n, "an alias (*NAME) is not supported: write the value in full")
}

func (t *translation) wrong(n *yaml.Node, cause string) error {
	return &textfile.SyntaxError{Position: textfile.Position{Line: n.Line, Column: n.Column}, Cause: cause}
}

func (t *translation) each(open, shut byte, items []*yaml.Node, write func(*yaml.Node) error) error {
	t.json = append(t.json, open)
	for i, item := range items {
		if i > 0 {
			t.json = append(t.json, ',')
		}
		if err := write(item); err != nil {
			return err
		}
	}
	t.json = append(t.json, shut)
	return nil
}

func (t *translation) mapping(n *yaml.Node) error {
	keys, values, err := t.members(n)
	if err != nil {
		return err
	}
	return t.each('{', '}', keys, func(key *yaml.Node) error {
		t.places = append(t.places, place{len(t.json), textfile.Position{Line: key.Line, Column: key.Column}})
		t.json = append(append(t.json, quoted(key.Value)...), ':')
		if value := values[key]; key.Value == "tags" && value.Kind == yaml.MappingNode {
			return t.tags(value)
		}
		return t.value(values[key])
	})
}

// tags writes {team: red}, the short form of [{key: team, value: red}].
func (t *translation) tags(n *yaml.Node) error {
	keys, values, err := t.members(n)
	if err != nil {
		return err
	}
	return t.each('[', ']', keys, func(key *yaml.Node) error {
		value := values[key]
		if value.Kind != yaml.ScalarNode {
			return t.wrong(value, "a tag value must be a string")
		}
		t.places = append(t.places, place{len(t.json), textfile.Position{Line: key.Line, Column: key.Column}})
		t.json = append(append(append(t.json, `{"key":`...), quoted(key.Value)...), `,"value":`...)
		t.json = append(append(t.json, quoted(value.Value)...), '}')
		return nil
	})
}

// members returns the names of a mapping in their order, and what they name.
func (t *translation) members(n *yaml.Node) (keys []*yaml.Node, values map[*yaml.Node]*yaml.Node, err error) {
	seen := map[string]textfile.Position{}
	values = map[*yaml.Node]*yaml.Node{}
	for i := 0; i < len(n.Content); i += 2 {
		key := n.Content[i]
		if key.Kind != yaml.ScalarNode || key.ShortTag() == "!!merge" {
			return nil, nil, t.wrong(key, "a name must be a string")
		}
		if first, twice := seen[key.Value]; twice {
			return nil, nil, t.wrong(key, textfile.Twice(key.Value, first))
		}
		seen[key.Value], values[key] = textfile.Position{Line: key.Line, Column: key.Column}, n.Content[i+1]
		keys = append(keys, key)
	}
	return keys, values, nil
}

func scalar(n *yaml.Node) []byte {
	switch n.ShortTag() {
	case "!!null":
		return []byte("null")
	case "!!bool":
		return []byte(strings.ToLower(n.Value))
	case "!!int", "!!float":
		if json.Valid([]byte(n.Value)) {
			return []byte(n.Value)
		}
	}
	return quoted(n.Value)
}

func quoted(text string) []byte {
	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(text); err != nil {
		panic(err) // a text always has a form
	}
	return bytes.TrimSuffix(out.Bytes(), []byte("\n"))
}

var (
	jsonString = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)
	// longEscape matches how the library writes any character above U+FFFF, and an escaped backslash, to skip it.
	longEscape = regexp.MustCompile(`\\U[0-9A-F]{8}|\\\\`)
)

// print returns a JSON text as YAML for people, without quotation marks where none are
// needed. Only invisible characters are escaped.
func print(text []byte) ([]byte, error) {
	var root yaml.Node
	if err := yaml.Unmarshal(jsonString.ReplaceAllFunc(text, requote), &root); err != nil {
		return nil, err
	}
	plain(&root)
	var out strings.Builder
	encoder := yaml.NewEncoder(&out)
	encoder.SetIndent(2)
	err := encoder.Encode(&root)
	return []byte(printable.Lines(longEscape.ReplaceAllStringFunc(out.String(), unescapeVisible))), err
}

// requote rewrites a JSON string with Go's escapes, all of which YAML has. It lacks JSON's surrogate pairs.
func requote(literal []byte) []byte {
	var text string
	if json.Unmarshal(literal, &text) != nil {
		return literal
	}
	return strconv.AppendQuote(nil, text)
}

func unescapeVisible(escape string) string {
	if r, _, _, err := strconv.UnquoteChar(escape, '"'); err == nil && r != '\\' && strconv.IsGraphic(r) {
		return string(r)
	}
	return escape
}

func plain(n *yaml.Node) {
	n.Style = 0
	// The library leaves << bare, and then it is a merge key. Escapes are read only between double quotation marks.
	if n.Value == "<<" || strings.Contains(n.Value, `\U`) || printable.Lines(n.Value) != n.Value {
		n.Style = yaml.DoubleQuotedStyle
	}
	for _, child := range n.Content {
		plain(child)
	}
}
