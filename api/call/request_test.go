package call

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/iotest"
)

func TestABodyIsReadToItsEndWhateverSizeItAnnounces(t *testing.T) {
	for _, size := range []int{0, 1, smallBody, smallBody + 1} {
		sent := strings.Repeat("x", size)
		for _, announced := range []int{-1, size / 2, size} {
			r := &http.Request{ContentLength: int64(announced), Body: io.NopCloser(iotest.HalfReader(strings.NewReader(sent)))}
			if got, err := ReadBody(r, 1<<20); err != nil || string(got) != sent {
				t.Errorf("%d bytes, announced as %d: got %d, %v", size, announced, len(got), err)
			}
			r.Body = io.NopCloser(io.MultiReader(strings.NewReader(sent), iotest.ErrReader(errors.New("wrong checksum"))))
			if _, err := ReadBody(r, 1<<20); err == nil {
				t.Errorf("%d bytes, announced as %d: an error after the last byte is lost", size, announced)
			}
		}
	}
}
