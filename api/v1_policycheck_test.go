package api

import (
	"strings"
	"testing"
)

func TestAPolicyIsCheckedBeforeItIsSaved(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const reads = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::photos/*"}]}`
	for name, row := range map[string]struct {
		document, replaces string
		want               string // in the answer
	}{
		"a misspelt effect":    {strings.Replace(reads, "Allow", "Alow", 1), "", `"problem":"statement 1, Effect, line 1, column 48`},
		"a misspelt action":    {strings.Replace(reads, "GetObject", "GetObjects", 1), "", `did you mean`},
		"more than before":     {strings.Replace(reads, "GetObject", "*", 1), reads, `"verdict":"wider","wider":{`},
		"less than before":     {strings.Replace(reads, "photos/", "photos/2026/", 1), reads, `"verdict":"narrower","narrower":{`},
		"the same as before":   {reads, reads, `"verdict":"equal"`},
		"nothing to be said":   {reads, "", `"warnings":[],"index"`},
		"a trust policy is no": {trustRoot, "", `"problem":`},
	} {
		body := `{"document":` + quote(row.document) + `,"replaces":` + quote(row.replaces) + `}`
		if a := w.json(w.root, "POST", "/v1/policies/check", body); a.status != 200 || !strings.Contains(string(a.body), row.want) {
			t.Errorf("%s: %d %s", name, a.status, a.body)
		}
	}
	if a := w.json(w.root, "POST", "/v1/policies/check", `{"kind":"trust","document":`+quote(trustRoot)+`}`); strings.Contains(string(a.body), "problem") {
		t.Errorf("a trust policy: %s", a.body)
	}
	w.want(w.json(w.root, "POST", "/v1/policies/check", `{"kind":"group","document":"{}"}`), 400, "InvalidInput")
}
