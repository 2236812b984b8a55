package call

import (
	"encoding/json"
	"testing"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/iam"
)

// grantorLog is an audit log in which each of some callers makes the same grant.
type grantorLog struct {
	nodeapi.Auditor
	callers []iam.ARN
}

func (l *grantorLog) Head() (uint64, audit.Hash) { return uint64(len(l.callers)), audit.Hash{} }

func (l *grantorLog) Read(after uint64, _ int) ([]audit.Entry, error) {
	caller := l.callers[after]
	text, err := json.Marshal(audit.Record{Sequence: after + 1, Caller: caller, Gave: []string{"grant"}})
	return []audit.Entry{{Hash: string(caller), Record: text}}, err
}

func TestAGrantorIsReadAgainAfterTheLogWasTruncated(t *testing.T) {
	log := &grantorLog{}
	n := &Node{Config: Config{Audit: log}}
	for _, caller := range []iam.ARN{"uncommitted", "committed"} {
		log.callers = []iam.ARN{caller}
		if got, err := n.Given([]string{"grant"}); err != nil || got[0].By != caller {
			t.Errorf("got %+v, %v, want %s", got, err, caller)
		}
	}
}
