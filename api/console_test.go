package api

import (
	"io"
	"net/http"
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/authz/sigv4"
)

func TestTheConsoleTakesNothingFromTheAPIs(t *testing.T) {
	t.Parallel()
	console := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "console") })
	w := newWorldAs(t, call.Config{Console: console})
	const ask = "/?Action=GetCallerIdentity&Version=2011-06-15"
	for name, row := range map[string]struct {
		answer  answer
		console bool
	}{
		"a browser at the root":      {w.send(credentials{}, "", "GET", "/", "", nil), true},
		"its page":                   {w.send(credentials{}, "", "GET", "/console/", "", nil), true},
		"its page without a slash":   {w.send(credentials{}, "", "GET", "/console", "", nil), true},
		"a file of it":               {w.send(credentials{}, "", "GET", "/console/main.js", "", nil), true},
		"a path that only begins so": {w.send(credentials{}, "", "GET", "/consoles", "", nil), false},
		"a signed POST":              {w.call(w.root, "GetCallerIdentity"), false},
		"a signed GET":               {w.send(w.root, sigv4.STS, "GET", ask, "", nil), false},
		"a signed GET of nothing":    {w.send(w.root, sigv4.STS, "GET", "/", "", nil), false},
		"an unsigned GET":            {w.send(credentials{}, "", "GET", ask, "", nil), false},
		"an unsigned POST":           {w.send(credentials{}, "", "POST", "/", "", nil), false},
		"/v1":                        {w.json(w.root, "GET", "/v1/status", ""), false},
		"health":                     {w.send(credentials{}, "", "GET", "/livez", "", nil), false},
		"readiness":                  {w.send(credentials{}, "", "GET", "/readyz", "", nil), false},
		"metrics":                    {w.send(credentials{}, "", "GET", "/metrics", "", nil), false},
	} {
		if (row.answer.body == "console") != row.console {
			t.Errorf("%s: %d %s", name, row.answer.status, row.answer.body)
		}
	}
	if a := w.send(w.root, sigv4.STS, "GET", ask, "", nil); a.text("Account") != string(account) {
		t.Errorf("a signed GET: %s", a.body)
	}
}
