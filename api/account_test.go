package api

import (
	"encoding/base64"
	"encoding/csv"
	"slices"
	"strings"
	"testing"
)

func TestCredentialReportIsATableWhateverNamesHold(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, name := range []string{"a,b=c@d", "=1+1", "+49-170", "-5", "@SUM"} {
		w.user(name)
	}
	content, err := base64.StdEncoding.DecodeString(w.must(w.root, "GetCredentialReport").text("Content"))
	if err != nil {
		t.Fatal(err)
	}
	lines, err := csv.NewReader(strings.NewReader(string(content))).ReadAll() // refuses lines of other lengths
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, line := range lines {
		names = append(names, line[0])
	}
	if want := []string{"user", "<root_account>", "'+49-170", "'-5", "'=1+1", "'@SUM", "a,b=c@d"}; !slices.Equal(names, want) || lines[2][8] != "true" {
		t.Errorf("names %q, want %q:\n%s", names, want, content)
	}
	if lines[2][1] != arnOf+"+49-170" {
		t.Errorf("the ARN is %s", lines[2][1])
	}
}
