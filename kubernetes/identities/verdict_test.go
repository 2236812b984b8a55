package identities

import (
	"testing"

	"github.com/doorward/doorward/api/client"
)

func TestAnOutageIsNoRejection(t *testing.T) {
	for err, want := range map[error]string{
		&client.Error{Status: 409, Code: "LimitExceeded"}:                                  rejected,
		&client.Error{Status: 404, Code: "HTTP404"}:                                        "Failed",
		&client.Unavailable{Cause: &client.Error{Status: 503, Code: "ServiceUnavailable"}}: "Failed",
	} {
		if got := verdictOf(err).reason; got != want {
			t.Errorf("%v: %s, want %s", err, got, want)
		}
	}
}
