package fsm

import (
	"fmt"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

func TestTheRecordsOfFollowersAreBounded(t *testing.T) {
	c := iam.RecordFollowers{Expires: 1}
	for n := range iam.MaxFollowers + 10 {
		c.Connected = append(c.Connected, fmt.Sprint("s3-", n))
	}
	s := &step{view: state.Empty()}
	if err := s.recordFollowers(c); err != nil || len(s.changes) != iam.MaxFollowers {
		t.Errorf("%d records: %v", len(s.changes), err)
	}
}
