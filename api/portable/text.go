package portable

import (
	"bytes"
	"encoding/json"
	"errors"

	"github.com/doorward/doorward/authz/policy"
)

// Text is a policy or trust document, as JSON text. Requests and answers of the API
// carry it in a string; a file has it as an object (see [Document.File]). Both forms
// are read.
type Text string

// UnmarshalJSON reads the document from a string or from an object. Characters that IAM does not allow become escapes.
func (t *Text) UnmarshalJSON(b []byte) error {
	if b[0] == '{' {
		var short bytes.Buffer
		err := json.Compact(&short, b)
		*t = Text(policy.EscapeTyped(short.String()))
		return err
	}
	var text string
	if json.Unmarshal(b, &text) != nil {
		return errors.New("a policy document must be a JSON object, or a string that contains one")
	}
	*t = Text(policy.EscapeTyped(text))
	return nil
}

// object returns the document as what it is, or as a string if it is no JSON. A document whose escapes
// must survive in YAML is a string too.
func (t Text) object() any {
	if policy.HasOddNames(string(t)) {
		return policy.Escape(string(t))
	}
	if json.Valid([]byte(t)) {
		return json.RawMessage(t)
	}
	return string(t)
}
