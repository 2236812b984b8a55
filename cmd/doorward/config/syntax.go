package config

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"sort"
	"strings"

	"go.yaml.in/yaml/v3"
)

// versionDirective matches a line such as %YAML 1.2, which the library rejects. No setting depends on the version.
var versionDirective = regexp.MustCompile(`(?m)^%YAML .*`)

// parseDocument returns the root of the only document in a text, or nil if there is none.
func parseDocument(text []byte) (*yaml.Node, error) {
	text = versionDirective.ReplaceAll(text, nil)
	documents, err := parseDocuments(text)
	if err != nil {
		text = toYAML11(text)
		documents, err = parseDocuments(text)
	}
	switch {
	case err != nil:
		return nil, locateSyntaxError(text, err)
	case len(documents) > 1:
		return nil, fmt.Errorf("line %d: another YAML document begins here, but a settings file must be a single document: remove the line ---", documents[1].Line)
	case len(documents) == 0 || len(documents[0].Content) == 0:
		return nil, nil
	}
	return documents[0].Content[0], nil
}

// parseDocuments returns the first two documents of a text.
func parseDocuments(text []byte) (documents []*yaml.Node, err error) {
	for decoder := yaml.NewDecoder(bytes.NewReader(text)); len(documents) < 2; {
		document := new(yaml.Node)
		if err := decoder.Decode(document); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, err
		}
		documents = append(documents, document)
	}
	return documents, nil
}

// yamlToken matches a quoted scalar, a comment, a bracket, a comma or a word.
var yamlToken = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|'[^']*'|#.*|[\[\]{},]|[^\s,\[\]{}"]+`)

// toYAML11 rewrites what YAML 1.2 allows, existing settings files contain, and the library rejects: the escape \/, and
// unquoted values in brackets that begin with a colon or contain a question mark, as in peer: {listen: :8471}.
func toYAML11(text []byte) []byte {
	depth, afterQuote := 0, false
	return yamlToken.ReplaceAllFunc(text, func(token []byte) []byte {
		word, followsKey := string(token), afterQuote // JSON has no space in "key":value
		afterQuote = word[0] == '"'
		switch {
		case word == "[" || word == "{":
			depth++
		case word == "]" || word == "}":
			depth = max(depth-1, 0)
		case word[0] == '"':
			return []byte(slashEscapes.Replace(word))
		case depth > 0 && !followsKey && needsQuotes.MatchString(word):
			return []byte("'" + word + "'")
		}
		return token
	})
}

var (
	slashEscapes = strings.NewReplacer(`\\`, `\\`, `\/`, `/`)
	needsQuotes  = regexp.MustCompile(`^(:[^']+|[^'#?][^']*\?[^']*)$`)
)

// locateSyntaxError adds the number of the first line at which parsing fails. The library reports no number for line
// 1, and reports the start of the enclosing mapping for wrong indentation.
func locateSyntaxError(text []byte, err error) error {
	problem := errorPrefix.ReplaceAllString(err.Error(), "")
	lines := bytes.SplitAfter(text, []byte("\n"))
	line := sort.Search(len(lines), func(n int) bool {
		_, wrong := parseDocuments(bytes.Join(lines[:n], nil))
		return wrong != nil && wrong.Error() == err.Error()
	})
	return fmt.Errorf("line %d: %s: check the indentation, and put values with special characters in quotation marks", line, problem)
}

var errorPrefix = regexp.MustCompile(`^yaml: (line [0-9]+: )?`)
