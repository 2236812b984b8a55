package story

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/doorward/doorward/e2e/stage"
)

// TestTheStoryEndsAsTold plays it against a Doorward in dev mode and a gateway in front of a stock versitygw.
func TestTheStoryEndsAsTold(t *testing.T) {
	t.Parallel()
	bin, err := filepath.Abs("../../bin")
	if err != nil {
		t.Fatal(err)
	}
	s, err := stage.Start(t.Context(), stage.Config{Doorward: filepath.Join(bin, "doorward"), Gateway: filepath.Join(bin, "versitygw"), Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	var told strings.Builder
	if err := Play(t.Context(), s, &told); err != nil {
		t.Errorf("%v\n%s", err, &told)
	}
}
