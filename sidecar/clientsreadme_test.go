package sidecar

import (
	"bufio"
	"bytes"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/sidecar/client"
	"github.com/doorward/doorward/sidecar/protocol"
)

// isAllowed is the Go example of clients/README.md.
func isAllowed(sidecar *client.Client, r *http.Request) bool {
	query := client.FromHTTP(r)
	answer, err := sidecar.Check(r.Context(), &query)
	return err == nil && answer.Decision == protocol.Allow
}

// exampleRequests are request lines, and whether the user of [serveClientCases] is allowed to send them.
var exampleRequests = map[string]bool{"GET /bucket/a%20b": true, "GET /bucket/secret/a": false}

func readClientExample(t *testing.T, language string) string {
	page, err := os.ReadFile("../clients/README.md")
	found := regexp.MustCompile("(?s)```" + language + "\n(.*?)```").FindSubmatch(page)
	if found == nil {
		t.Fatalf("clients/README.md has no example in %s: %v", language, err)
	}
	return string(found[1])
}

func TestTheGoExampleOfTheClientsDecides(t *testing.T) {
	t.Parallel()
	if source, err := os.ReadFile("clientsreadme_test.go"); err != nil || !strings.Contains(string(source), readClientExample(t, "go")) {
		t.Fatalf("the example differs from isAllowed: %v", err)
	}
	s := serveClientCases(t)
	for line, want := range exampleRequests {
		r, err := http.ReadRequest(bufio.NewReader(bytes.NewReader((&clientCase{line: line}).format(t))))
		if err != nil {
			t.Fatal(err)
		}
		r.RemoteAddr = "192.0.2.1:999"
		if got := isAllowed(s.client, r); got != want {
			t.Errorf("%s: %t, want %t", line, got, want)
		}
	}
}

// pythonHandler lets http.server parse the request on standard input, and prints the result of the example.
const pythonHandler = `
import http.server, sys

class Handler(http.server.BaseHTTPRequestHandler):
    def setup(self):
        self.rfile, self.wfile = sys.stdin.buffer, sys.stderr.buffer
    def finish(self):
        pass
    def do_GET(self):
        print(is_allowed(self))

Handler(None, ("192.0.2.1", 999), None)
`

func TestThePythonExampleOfTheClientsDecides(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	if _, err := exec.LookPath("python3"); err != nil {
		missing(t, "python3")
	}
	s := serveClientCases(t)
	example := strings.Replace(readClientExample(t, "python"), client.DefaultSocket, s.socket, 1)
	ask := askWith("python3", "-c", example+pythonHandler)
	for line, want := range exampleRequests {
		if got := ask(t, s, &clientCase{line: line}); got != map[bool]string{true: "True\n", false: "False\n"}[want] {
			t.Errorf("%s: %q, want %t", line, got, want)
		}
	}
}
