package cli

import (
	"strings"
	"testing"

	v1 "github.com/doorward/doorward/api/v1"
)

func TestAPastRowDoesNotCallItsGrantExpired(t *testing.T) {
	read := v1.Reach{Reach: "conditional", Conditions: []string{"aws:CurrentTime"}, Expires: "2020-01-02T00:00:00Z"}
	cells := strings.Join(pastAccessCells(&v1.PastAccessor{Kind: "user", Name: "ben", Access: map[string]v1.Reach{"read": read}}), "|")
	if !strings.Contains(cells, "|temporary|") || strings.Contains(cells, "expired") {
		t.Errorf("the cells are %s", cells)
	}
}
