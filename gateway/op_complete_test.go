package gateway

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
)

// TestACompletedUploadIsWhereTheClientFindsIt, and the client hears from a server that takes long to complete it.
func TestACompletedUploadIsWhereTheClientFindsIt(t *testing.T) {
	t.Parallel()
	as, heard := user(t, "completer", everything), make(chan struct{})
	behind := &server{answer: func(w http.ResponseWriter, r *http.Request) {
		io.WriteString(w, "<?xml version=\"1.0\"?>\n ")
		w.(http.Flusher).Flush()
		select {
		case <-heard:
		case <-r.Context().Done():
		}
		io.WriteString(w, " <CompleteMultipartUploadResult><Location>http://10.0.0.7:9000/b1/a%20b</Location><Key>a b</Key></CompleteMultipartUploadResult>")
	}}
	at := front(t, behind)
	r := request(t, as, "POST", at, "/b1/a%20b%26c?uploadId=u", sigv4.UnsignedPayload, strings.NewReader("<CompleteMultipartUpload/>"))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute) // for a gateway that keeps the blanks
	defer cancel()
	response, err := http.DefaultClient.Do(r.WithContext(ctx))
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	first := make([]byte, 5)
	if _, err := io.ReadFull(response.Body, first); err != nil {
		t.Fatal(err)
	}
	close(heard)
	rest, err := io.ReadAll(response.Body)
	want := "<?xml version=\"1.0\"?>\n  <CompleteMultipartUploadResult><Location>" + at + "/b1/a%20b%26c</Location><Key>a b</Key></CompleteMultipartUploadResult>"
	if got := string(first) + string(rest); err != nil || got != want {
		t.Errorf("%v\n%s\nwant\n%s", err, got, want)
	}
}

func TestOnlyTheAddressOfACompletedUploadChanges(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"": "", " ": " ", "<": "<", "text": "text", "<Error><Code>InternalError</Code></Error>": "<Error><Code>InternalError</Code></Error>",
		"<?xml?> <A><Location>x</Location><Key>&lt;Location&gt;</Key></A>": "<?xml?> <A><Location>http://s3/?a&amp;b</Location><Key>&lt;Location&gt;</Key></A>",
		"<A><Location>x": "<A><Location>x",
	} {
		for name, from := range map[string]io.Reader{"whole": strings.NewReader(text), "byte by byte": iotest.OneByteReader(strings.NewReader(text))} {
			if got, err := io.ReadAll(newCompletionBody(io.NopCloser(from), "http://s3/?a&b")); err != nil || string(got) != want {
				t.Errorf("%q, %s: %q, %v; want %q", text, name, got, err, want)
			}
		}
	}
}

func FuzzCompleted(f *testing.F) {
	f.Add("<?xml version=\"1.0\"?>\n   <CompleteMultipartUploadResult><Location>http://10.0.0.7/b/k</Location></CompleteMultipartUploadResult>")
	f.Add("<?a?><?b?> < <Location></Location>")
	f.Fuzz(func(t *testing.T, text string) {
		whole, err := io.ReadAll(newCompletionBody(io.NopCloser(strings.NewReader(text)), "http://s3/b/k"))
		if err != nil {
			t.Fatal(err)
		}
		pieces, err := io.ReadAll(newCompletionBody(io.NopCloser(iotest.OneByteReader(strings.NewReader(text))), "http://s3/b/k"))
		if err != nil || string(pieces) != string(whole) {
			t.Fatalf("%q becomes %q, and in pieces %q, %v", text, whole, pieces, err)
		}
		if !strings.Contains(text, "</Location>") && string(whole) != text {
			t.Fatalf("%q becomes %q", text, whole)
		}
	})
}
