package cli

import (
	"testing"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

func TestTheTableShowsTheNameOfASessionOnce(t *testing.T) {
	for principal, want := range map[iam.ARN]string{
		"arn:aws:iam::111111111111:user/ann":                 "session nightly",
		"arn:aws:sts::111111111111:assumed-role/ops/nightly": "",
	} {
		if got := eventDetails(&v1.AccessEvent{Principal: principal, Session: "nightly"}); got != want {
			t.Errorf("%s has the details %q, want %q", principal, got, want)
		}
	}
}
