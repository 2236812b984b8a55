package enrol

import (
	"errors"
	"testing"

	"github.com/doorward/doorward/cluster/pki"
)

func TestSettingsRequireACertificate(t *testing.T) {
	q := question{ListsSettings: true, Name: "gateway", Member: "id", Role: pki.Node}
	if _, err := respond(t.Context(), &q, pki.Identity{}, nil); !errors.Is(err, ErrRefused) {
		t.Errorf("got %v, want a rejection", err)
	}
}
