package cli

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"golang.org/x/sys/unix"

	v1 "github.com/doorward/doorward/api/v1"
)

// printOnTerminal returns what print writes to a pseudo-terminal of a width.
func printOnTerminal(t *testing.T, width uint16, print func(io.Writer)) string {
	t.Helper()
	screen, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer screen.Close()
	fd := int(screen.Fd())
	if err := unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0); err != nil {
		t.Fatal(err)
	}
	if err := unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, &unix.Winsize{Col: width, Row: 24}); err != nil {
		t.Fatal(err)
	}
	number, err := unix.IoctlGetUint32(fd, unix.TIOCGPTN)
	if err != nil {
		t.Fatal(err)
	}
	terminal, err := os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	print(&output{Writer: terminal})
	terminal.Close()
	text, _ := io.ReadAll(screen) // ends with EIO
	return strings.ReplaceAll(string(text), "\r", "")
}

func TestDeniedRequestsFitTheTerminal(t *testing.T) {
	t.Parallel()
	const short, long = "photos/a.jpg", "photos/2026/holidays/with-the-whole-family/at-the-lake/on-the-second-day/\x1b.jpg"
	const id, time, who, why = "5b1f0c9e7d3a2468", "2026-05-04T03:02:01Z", "user/alice  s3:GetObject", "no identity policy allows"
	list := func(out io.Writer, format, key string) (isShortened bool) {
		var messages bytes.Buffer
		a := &app{Process: Process{Out: out, Err: &messages}, output: format}
		denied := []v1.RefusedRequest{{
			ID: id, Time: time, User: "alice", Action: "s3:GetObject", Resource: "arn:aws:s3:::" + key,
			Client: "203.0.113.17", RequestID: "17F3A2B4C5D6E7F8", Reason: why,
		}}
		if err := a.list(denied, a.tabulateDenied(denied, "")); err != nil {
			t.Error(err)
		}
		return strings.Contains(messages.String(), "shortened")
	}
	for name, row := range map[string]struct {
		width       uint16
		key         string
		want        []string
		isShortened bool
	}{
		"a wide terminal has all columns": {137, short, []string{id, time, who, short, "203.0.113.17", "17F3A2B4C5D6E7F8", why}, false},
		"the request ID goes first":       {136, short, []string{id, time, who, short, "203.0.113.17", why}, true},
		"a long key is cut":               {120, long, []string{id, who, long[:48] + "…", why}, true},
	} {
		t.Run(name, func(t *testing.T) {
			text := printOnTerminal(t, row.width, func(out io.Writer) {
				if got := list(out, outputTable, row.key); got != row.isShortened {
					t.Errorf("reported as shortened: %v", got)
				}
			})
			if want := strings.Join(row.want, "  "); !strings.HasSuffix(text, "REASON\n"+want+"\n") {
				t.Errorf("got\n%swant the row\n%s", text, want)
			}
			for line := range strings.SplitSeq(text, "\n") {
				if utf8.RuneCountInString(line) > int(row.width) {
					t.Errorf("the line wraps: %s", line)
				}
			}
		})
	}
	if text := printOnTerminal(t, 20, func(out io.Writer) { list(out, outputTable, long) }); !strings.Contains(text, id) {
		t.Errorf("a narrow terminal lacks the ID:\n%s", text)
	}
	var piped bytes.Buffer
	list(&piped, outputTable, long)
	complete := regexp.MustCompile(time + `.*arn:aws:s3:::photos/.*\.jpg.*203.0.113.17.*17F3A2B4C5D6E7F8`)
	for _, text := range []string{piped.String(), printOnTerminal(t, 120, func(out io.Writer) { list(out, outputCSV, long) })} {
		if !complete.MatchString(text) {
			t.Errorf("the output for programs is incomplete:\n%s", text)
		}
	}
}
