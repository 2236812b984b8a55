package cli

import (
	"strings"
	"testing"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/store/storetest"
)

func TestAccessesAreUnknownWithoutACredential(t *testing.T) {
	s := storetest.New(t, storetest.Config{})
	trail := readKeyTrail(t.Context(), s.Admin, "http://127.0.0.1:1", &v1.KeyReview{})
	if trail.Accesses != nil || !strings.Contains(strings.Join(trail.Missing, " "), "no credential") {
		t.Errorf("nothing was searched, but the trail is %+v", trail)
	}
}
