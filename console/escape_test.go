package console

import (
	"encoding/json"
	"testing"
)

func TestOnlyTheStringsOfAPolicyAreEscaped(t *testing.T) {
	t.Parallel()
	rows := [][2]string{
		{`{"a": "Anna’s ü 😀"}`, `{"a": "Anna\u2019s ü \ud83d\ude00"}`},
		{`["\"’", "\\", "\\’", "\u2019"]`, `["\"\u2019", "\\", "\\\u2019", "\u2019"]`},
		{`{"a": “b”, "c": "日"}`, `{"a": “b”, "c": "\u65e5"}`},
		{`"\’"`, `"\’"`}, // stays invalid
	}
	given, _ := json.Marshal(rows)
	var got []string
	if err := json.Unmarshal(inNode(t, "api.js", "console.log(JSON.stringify("+string(given)+".map(([text]) => escapePolicy(text))))"), &got); err != nil {
		t.Fatal(err)
	}
	for i, row := range rows {
		if got[i] != row[1] {
			t.Errorf("%s becomes %s, want %s", row[0], got[i], row[1])
		}
	}
}
