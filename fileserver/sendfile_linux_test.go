package fileserver_test

import (
	"bytes"
	"crypto/rand"
	"errors"
	"io"
	"os"
	"path/filepath"
	"runtime/pprof"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/servertest"
	"github.com/doorward/doorward/internal/wait"
)

// oneFileBackend serves the same file for every key.
type oneFileBackend struct {
	recordingBackend
	path string
	size int64
}

func (b oneFileBackend) OpenObject(*call.Request) (*call.Object, error) {
	file, err := os.Open(b.path)
	return &call.Object{ETag: `"a"`, Modified: time.Now(), Size: b.size, File: file}, err
}

// A copied download has the same bytes, so only the stack of a stalled download shows that a library has disabled sendfile.
func TestALargeDownloadIsSentWithSendfile(t *testing.T) {
	content := make([]byte, 8<<20) // more than the socket's buffer
	rand.Read(content)
	files := oneFileBackend{path: filepath.Join(t.TempDir(), "large"), size: int64(len(content))}
	servertest.Must(t, os.WriteFile(files.path, content, 0o600))
	c, _ := servertest.Serve(t, files, servertest.NewConfig(servertest.NewSocket(t)))
	for byteRange, want := range map[string][]byte{"": content, "bytes=3-7000002": content[3:7000003]} {
		object, err := c.GetObject(t.Context(), &s3.GetObjectInput{Bucket: new("bucket"), Key: new("large"), Range: &byteRange})
		servertest.Must(t, err)
		defer object.Body.Close()
		wait.For(t, checkSendfileRuns)
		got, err := io.ReadAll(object.Body)
		if err != nil || !bytes.Equal(got, want) {
			t.Errorf("range %q: got %d bytes that differ from the file, %v", byteRange, len(got), err)
		}
	}
}

func checkSendfileRuns() error {
	var stacks strings.Builder
	if err := pprof.Lookup("goroutine").WriteTo(&stacks, 1); err != nil {
		return err
	}
	if !strings.Contains(stacks.String(), "download.(*section).sendfile") {
		return errors.New("no goroutine is in sendfile")
	}
	return nil
}
