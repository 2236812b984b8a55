package logsearch

import (
	"testing"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/iam"
)

func TestOnlyTheCallersAccountSeesTheSSOUser(t *testing.T) {
	for account, want := range map[iam.AccountID]string{"111111111111": "ann-1446dc73", "222222222222": ""} {
		r := audit.Record{Caller: "arn:aws:sts::111111111111:assumed-role/sso/job", User: "ann-1446dc73"}
		redactRecord(&r, account)
		if r.User != want {
			t.Errorf("account %s sees the user %q, want %q", account, r.User, want)
		}
	}
}
