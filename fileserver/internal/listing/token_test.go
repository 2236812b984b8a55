package listing

import (
	"math/rand/v2"
	"strings"
	"testing"
)

func checkToken(t *testing.T, text string) {
	from, _ := parseToken(token{"key", strings.Fields(text)}.String())
	if began := from.join(); from.after != "key" || len(from.marks) > maxMarks+1 || from.join() != began {
		t.Errorf("the marks %q yield %+v", text, from)
	}
	issued := token{after: strings.ReplaceAll(text, "\x00", "")}
	issued.join()
	if parsed, err := parseToken(issued.String()); err != nil || parsed.after != issued.after {
		t.Errorf("the token of %q yields %+v: %v", text, parsed, err)
	}
	_, _ = parseToken(text) // must not panic
}

func FuzzTokens(f *testing.F) {
	for _, seed := range []string{"", "dir/key", "AAAA", processID + "zz a b c d e f g h i"} {
		f.Add(seed)
	}
	f.Fuzz(checkToken)
}

func TestRandomKeysSurviveAToken(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	const alphabet = "AAAABQgw019az-_ "
	for range 5000 {
		key := make([]byte, random.IntN(30))
		for i := range key {
			key[i] = alphabet[random.IntN(len(alphabet))]
		}
		checkToken(t, string(key))
	}
}
