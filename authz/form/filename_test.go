package form

import (
	"strings"
	"testing"
)

func TestTheFileNameIsExpandedAsText(t *testing.T) {
	const name = `filename="a \"b\"&c=d.pdf"`
	for _, row := range []struct{ field, value, file, want string }{
		{"x-amz-meta-name", "${filename}, ${filename}", `filename=a`, "a, a"},
		{"key", "u/${filename}", `filename="${filename}x"`, "u/${filename}x"},
		{"Content-Disposition", `attachment; filename="${filename}"`, name, `attachment; filename="a %22b%22&c=d.pdf"`},
		{"success_action_redirect", "https://app/?n=${filename}", name, "https://app/?n=a%20%22b%22%26c%3Dd.pdf"},
		{"policy", "${filename}", name, "${filename}"},
		{"x-amz-meta-name", "fixed", "filename=\"a\tb\"", "fixed"},
		{"x-amz-meta-name", "${filename}", "filename=\"a\tb\"", "control character"},
		{"key", strings.Repeat("${filename}", 100), "filename=" + strings.Repeat("a", 255), "too long"},
	} {
		f, _, err := Read(contentType, strings.NewReader(part+row.field+"\r\n\r\n"+row.value+"\r\n"+part+"file; "+row.file+"\r\n\r\nx\r\n--b--\r\n"))
		if err != nil && !strings.Contains(err.Error(), row.want) || err == nil && f.Fields()[0].Value != row.want {
			t.Errorf("%+v: %.100q, %v", row, f, err)
		}
	}
}
