package form

import (
	"net/url"
	"strings"
	"unicode"

	"github.com/doorward/doorward/iam"
)

const (
	fileNameMark = "${filename}"
	// maxExpanded limits the bytes that the name of the file adds to all fields.
	maxExpanded = MaxFields
)

// expandFileName replaces ${filename}, before a policy or a decision sees the fields. extended is the name in filename*=.
func (f *Form) expandFileName(name, extended string) error {
	added := 0
	for i := range f.fields {
		field := &f.fields[i]
		marks := strings.Count(field.Value, fileNameMark)
		if marks == 0 {
			continue
		}
		text, expands := escapeFileName(field.Name, name)
		if !expands {
			continue
		}
		switch added += marks * len(text); {
		case name != extended && field.Name == "key": // servers could complete the key in two ways
			return iam.Errorf(malformed, "The form's key has ${filename}, and the file has two names, %q and %q.", name, extended)
		case strings.ContainsFunc(name, unicode.IsControl):
			return iam.Errorf(invalidArgument, "The name of the file has a control character.")
		case added > maxExpanded:
			return iam.Errorf(tooLarge, "The name of the file is too long for the fields that have ${filename}.")
		}
		field.Value = strings.ReplaceAll(field.Value, fileNameMark, text)
	}
	return nil
}

// escapeFileName returns a name in a form that cannot add a parameter to a field. It returns false for a field that is not expanded.
func escapeFileName(field, name string) (string, bool) {
	switch field {
	case "content-disposition":
		return strings.ReplaceAll(name, `"`, "%22"), true
	case "success_action_redirect":
		return strings.ReplaceAll(url.QueryEscape(name), "+", "%20"), true
	}
	return name, field == "key" || strings.HasPrefix(field, "x-amz-meta-")
}
