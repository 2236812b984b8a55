package textfile

import (
	"errors"
	"testing"

	"github.com/doorward/doorward/internal/textfile/textfiletest"
)

func TestASecretInEveryFormIsTheSame(t *testing.T) {
	textfiletest.Each(t, "Correct-Hörse \"7\"\n", func(t *testing.T, file string) {
		text, err := Read(file, 100)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := Secret(text); got != `Correct-Hörse "7"` || err != nil {
			t.Errorf("%q, %v", got, err)
		}
		if got, err := ReadLine(file, 100); got != `Correct-Hörse "7"` || err != nil {
			t.Errorf("its first line: %q, %v", got, err)
		}
		if got, err := ReadToken(file, 100); got != `Correct-Hörse "7"` || err != nil {
			t.Errorf("as a token: %q, %v", got, err)
		}
	})
}

func TestInvisibleCharactersAreNoPartOfSecret(t *testing.T) {
	for text, want := range map[string]error{
		"": ErrNotOneLine, "\r\n": ErrNotOneLine, "a\nb": ErrExtraLine, "secret ": ErrBlankEnd, "secret\t\n": ErrBlankEnd,
		" secret": nil, `"secret"`: nil, "secret\r\n \r\n\t\n": nil, "secret \n\n": ErrBlankEnd, "\nsecret": ErrNotOneLine, "a\rb": ErrNotOneLine,
	} {
		if _, err := Secret([]byte(text)); !errors.Is(err, want) {
			t.Errorf("%q: %v, want %v", text, err, want)
		}
	}
	for text, want := range map[string]bool{`"secret"`: true, "'secret'": true, "“secret”": true, "„secret“": true, `"secret`: false, `a"b"`: false, `"`: false, `'x"`: false, "": false} {
		if Quoted(text) != want {
			t.Errorf("%s has quotation marks around it: %v", text, !want)
		}
	}
	if _, err := Secret([]byte("M\xfcller")); err == nil {
		t.Error("a secret in a code page is taken")
	}
}
