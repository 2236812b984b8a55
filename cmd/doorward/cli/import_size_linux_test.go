package cli

import (
	"strings"
	"testing"
)

func TestAnEndlessFileIsRejectedAtItsLimit(t *testing.T) {
	if _, err := new(app).fileOf("/dev/zero", 1000); err == nil || !strings.Contains(err.Error(), "larger than 1000 bytes") {
		t.Errorf("got %v", err)
	}
}
