package cli

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/textfile/textfiletest"
)

func TestASecretInEveryFormIsRead(t *testing.T) {
	t.Parallel()
	textfiletest.Each(t, "pässwörd of 2026\n", func(t *testing.T, file string) {
		if got, err := secretFile(file); got != "pässwörd of 2026" || err != nil {
			t.Errorf("%q, %v", got, err)
		}
	})
	for in, want := range map[string]string{
		"": "one line", "two\nlines": "remove line 2", "a\n\n \nb\nc\n": "remove line 4", "secret \n": "a space at its end", "\xfcber": "not UTF-8",
	} {
		if _, err := secretFrom(strings.NewReader(in), "a pipe"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", in, err)
		}
	}
}

func TestBlankLinesAfterASecretAreIgnored(t *testing.T) {
	t.Parallel()
	if got, err := secretFrom(strings.NewReader("secret\r\n \r\n\t\n"), "a pipe"); got != "secret" || err != nil {
		t.Errorf("%q, %v", got, err)
	}
}

func TestAPolicyDocumentInEveryFormIsRead(t *testing.T) {
	t.Parallel()
	const document = "{\n \"Statement\": \"é\"\n}\n"
	textfiletest.Each(t, document, func(t *testing.T, file string) {
		for _, name := range []string{file, "file://" + file} {
			if got, err := new(app).readDocument(name); got != document || err != nil {
				t.Errorf("%s: %q, %v", name, got, err)
			}
		}
	})
}
