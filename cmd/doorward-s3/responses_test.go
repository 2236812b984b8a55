package main

import (
	"bytes"
	"cmp"
	"context"
	"crypto/md5"
	"encoding/base64"
	"encoding/xml"
	"flag"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

var (
	update  = flag.Bool("update", false, "rewrite the recorded responses")
	program = flag.String("program", "", "another doorward-s3 whose responses are compared or recorded")
)

// asProgram makes the test's binary run as doorward-s3.
const asProgram = "DOORWARD_TEST_AS_PROGRAM"

func TestMain(m *testing.M) {
	if os.Getenv(asProgram) != "" {
		main()
		return
	}
	os.Exit(m.Run())
}

// TestResponses sends every operation with valid and invalid input, and compares the status, the headers and the XML with the record.
func TestResponses(t *testing.T) {
	t.Run("private", func(t *testing.T) {
		dir := newShortDir(t)
		compareResponses(t, startProgram(t, *program, dir, false), "testdata/requests.txt", "testdata/private.txt")
	})
	t.Run("shared", func(t *testing.T) {
		tier.CI(t)
		if runtime.GOOS != "linux" || os.Geteuid() != 0 {
			t.Skip("NOT TESTED: only root on Linux can act as other users")
		}
		compareResponses(t, startProgram(t, *program, newShortDir(t), true), "testdata/requests.txt", "testdata/shared.txt")
	})
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newShortDir returns a directory whose path leaves room for a socket.
func newShortDir(t *testing.T) string {
	dir, err := os.MkdirTemp("", "s3")
	must(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	must(t, os.Chmod(dir, 0o755))
	return dir
}

func findFreeAddress(t *testing.T) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer listener.Close()
	return listener.Addr().String()
}

// session is a client that replaces the IDs of a server with stable names, in both directions.
type session struct {
	t      *testing.T
	client *http.Client
	pid    int
	stop   func()
	ids    []string // ID1 is the first
}

// startProgram runs a doorward-s3, or with "" this build, on the folders s3 and backend of dir.
func startProgram(t *testing.T, path, dir string, isShared bool) *session {
	network, address := "tcp", findFreeAddress(t)
	args := []string{"--service", "--no-sync", address, dir}
	if isShared {
		network, address = "unix", filepath.Join(dir, "s")
		args = []string{"--shared", "--no-sync", "--key-file", "-", address, filepath.Join(dir, "s3")}
		must(t, os.Mkdir(filepath.Join(dir, "s3"), 0o755))
		must(t, os.Chmod(filepath.Join(dir, "s3"), 0o755))
	}
	command := exec.Command(cmp.Or(path, os.Args[0]), args...)
	command.Env = []string{asProgram + "=1", "NOTIFY_SOCKET=" + os.Getenv("NOTIFY_SOCKET"), "STATE_DIRECTORY=" + dir + ":" + dir}
	command.Stdin = strings.NewReader("key:secret\n")
	command.Stderr = t.Output()
	must(t, command.Start())
	dial := func(context.Context, string, string) (net.Conn, error) { return net.Dial(network, address) }
	s := &session{t: t, pid: command.Process.Pid, client: &http.Client{Transport: &http.Transport{DialContext: dial, DisableCompression: true}}}
	s.stop = sync.OnceFunc(func() {
		s.client.CloseIdleConnections()
		must(t, command.Process.Signal(syscall.SIGTERM))
		must(t, command.Wait())
	})
	t.Cleanup(s.stop)
	wait.For(t, func() error {
		conn, err := dial(t.Context(), "", "")
		if err != nil {
			return err
		}
		return conn.Close()
	})
	return s
}

// run returns the requests of a file, each with its response.
func (s *session) run(requests string) (entries []string) {
	text, err := os.ReadFile(requests)
	must(s.t, err)
	for line := range strings.Lines(string(text)) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			entries = append(entries, line+"\n"+s.send(line))
		}
	}
	return entries
}

func compareResponses(t *testing.T, s *session, requests, record string) {
	got := s.run(requests)
	if *update {
		must(t, os.WriteFile(record, []byte(strings.Join(got, "\n\n")), 0o644))
	}
	text, err := os.ReadFile(record)
	must(t, err)
	want := strings.Split(string(text), "\n\n")
	if len(got) != len(want) {
		t.Fatalf("%s has %d responses for %d requests: run the test with -update", record, len(want), len(got))
	}
	for i := range got {
		if got[i] != want[i] {
			t.Errorf("got\n%s\nwant\n%s", got[i], want[i])
		}
	}
}

var (
	repetition = regexp.MustCompile(`\{\{(.*?)\*(\d+)\}\}`)
	idName     = regexp.MustCompile(`\$[UV]\d*`)
	issuedID   = regexp.MustCompile(`\b(01[0-9A-HJKMNP-TV-Z]{24}|[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12})\b`)
	isoDate    = regexp.MustCompile(`20[2-8]\d-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?`)
	httpDate   = regexp.MustCompile(`\w{3}, \d\d \w{3} 20[2-8]\d \d\d:\d\d:\d\d GMT|\w{3} \w{3} +\d+ \d\d:\d\d:\d\d 20\d\d`)
)

// expand replaces {{TEXT*COUNT}} with the repeated text, in which # counts, and $U and $V with the latest upload ID and version ID.
// $V1 is the version ID before the latest.
func (s *session) expand(text string) string {
	text = idName.ReplaceAllStringFunc(text, func(name string) string {
		ids := slices.DeleteFunc(slices.Clone(s.ids), func(id string) bool { return strings.Contains(id, "-") != (name[1] == 'U') })
		back, _ := strconv.Atoi(name[2:])
		if back >= len(ids) {
			return "null"
		}
		return ids[len(ids)-1-back]
	})
	return repetition.ReplaceAllStringFunc(text, func(match string) string {
		parts := repetition.FindStringSubmatch(match)
		count, _ := strconv.Atoi(parts[2])
		if !strings.Contains(parts[1], "#") {
			return strings.Repeat(parts[1], count)
		}
		var repeated strings.Builder
		for i := range count {
			repeated.WriteString(strings.ReplaceAll(parts[1], "#", strconv.Itoa(i)))
		}
		return repeated.String()
	})
}

// send takes a line METHOD TARGET | NAME: VALUE | BODY. A body begins with < for a document, or with = for content. The field
// "unsigned" omits the signature.
func (s *session) send(line string) string {
	fields := strings.Split(s.expand(line), " | ")
	method, target, _ := strings.Cut(fields[0], " ")
	header, body, isSigned := http.Header{}, "", true
	for _, field := range fields[1:] {
		switch name, value, _ := strings.Cut(field, ": "); {
		case field == "unsigned":
			isSigned = false
		case field[0] == '<':
			sum := md5.Sum([]byte(field))
			header.Set("Content-Md5", cmp.Or(header.Get("Content-Md5"), base64.StdEncoding.EncodeToString(sum[:])))
			body = field
		case field[0] == '=':
			body = strings.ReplaceAll(field[1:], `\n`, "\r\n")
		default:
			header.Add(name, value)
		}
	}
	request, err := http.NewRequestWithContext(s.t.Context(), method, "http://s3"+target, strings.NewReader(body))
	must(s.t, err)
	request.Header = header
	if isSigned {
		key := sigv4.Credentials{AccessKeyID: iam.AccessKeyID(cmp.Or(header.Get("Key"), "key")), Secret: cmp.Or(header.Get("Secret"), "secret")}
		payload := cmp.Or(header.Get("X-Amz-Content-Sha256"), sigv4.HexBody([]byte(body)))
		must(s.t, sigv4.Sign(request, key, cmp.Or(header.Get("Region"), "us-east-1"), sigv4.S3, payload, iam.At(time.Now())))
	}
	response, err := s.client.Do(request)
	if err != nil {
		return "  no response"
	}
	defer response.Body.Close()
	return s.describe(response)
}

// describe omits what differs between runs, and the wording of errors.
func (s *session) describe(response *http.Response) string {
	body, err := io.ReadAll(response.Body)
	must(s.t, err)
	lines := []string{strconv.Itoa(response.StatusCode)}
	isXML := strings.HasPrefix(response.Header.Get("Content-Type"), "application/xml")
	for _, name := range slices.Sorted(maps.Keys(response.Header)) {
		value := strings.Join(response.Header[name], " ; ")
		switch name {
		case "Date", "Server", "X-Amz-Id-2", "X-Doorward-Space":
		case "X-Amz-Request-Id":
			if count := len(response.Header[name]); count != 1 {
				lines = append(lines, fmt.Sprint(count, " request IDs"))
			}
		case "Content-Length", "Content-Type":
			if !isXML && value != "0" {
				lines = append(lines, name+": "+value)
			}
		default:
			lines = append(lines, name+": "+value)
		}
	}
	if isXML {
		lines = append(lines, flatten(xml.NewDecoder(bytes.NewReader(body))))
	} else if len(body) > 0 {
		lines = append(lines, fmt.Sprintf("%.40q", body))
	}
	text := issuedID.ReplaceAllStringFunc("  "+strings.TrimSpace(strings.Join(lines, "\n  ")), func(id string) string {
		if !slices.Contains(s.ids, id) {
			s.ids = append(s.ids, id)
		}
		return fmt.Sprint("ID", slices.Index(s.ids, id)+1)
	})
	return httpDate.ReplaceAllString(isoDate.ReplaceAllString(text, "DATE"), "DATE")
}

// unrecorded are the elements that differ between runs, or that only people read.
var unrecorded = []string{"Message", "RequestId", "HostId", "Resource", "CanonicalRequest", "CanonicalRequestBytes", "StringToSign", "StringToSignBytes", "SignatureProvided"}

// flatten returns the content of the decoder's current element. Elements are sorted by name, and keep their order within a name.
func flatten(d *xml.Decoder) string {
	var text string
	var children []string
	for {
		token, err := d.Token()
		switch token := token.(type) {
		case xml.CharData:
			text += string(token)
		case xml.StartElement:
			name, content := token.Name.Local, flatten(d)
			if name == "NextContinuationToken" {
				content = "TOKEN"
			}
			if !slices.Contains(unrecorded, name) {
				children = append(children, name+"("+content+")")
			}
		}
		if _, isEnd := token.(xml.EndElement); isEnd || err != nil {
			break
		}
	}
	if children == nil {
		return fmt.Sprintf("%.100s", strings.TrimSpace(text))
	}
	slices.SortStableFunc(children, func(a, b string) int { return strings.Compare(a[:strings.Index(a, "(")], b[:strings.Index(b, "(")]) })
	return strings.Join(children, " ")
}
