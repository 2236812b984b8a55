package store

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

func TestKeysThatTheSettingsEndSoonAreTold(t *testing.T) {
	const day = 24 * 3600 * 1000
	key := func(id iam.AccessKeyID, created iam.Time, status iam.Status) iam.Change {
		return iam.Change{AccessKey: &iam.AccessKey{ID: id, Created: created, Status: status, Owner: iam.Ref{Account: iam.FirstAccount, Kind: iam.KindUser, Name: "alice"}}}
	}
	v := state.Empty().Apply(1, []iam.Change{
		key("AKIAOLD", 0, iam.Active), key("AKIASOON", 10*day, iam.Active), key("AKIAOFF", 10*day, iam.Inactive), key("AKIANEW", 90*day, iam.Active),
	})
	if told := checkExpiringKeys(v, 95*day); told != nil {
		t.Errorf("without the setting: %q", told)
	}
	v = v.Apply(2, []iam.Change{{Settings: &iam.Settings{KeyMaxAge: 90 * 24 * 3600}}})
	if told := checkExpiringKeys(v, 95*day); len(told) != 1 || !strings.HasPrefix(told[0].Cause, "1 access keys expire") {
		t.Errorf("told %q", told)
	}
	link, later := key("AKIALINK", 90*day, iam.Active), key("AKIALATER", 10*day, iam.Active)
	link.AccessKey.Expires = 96 * day
	later.AccessKey.Expires = 101 * day
	if told := checkExpiringKeys(v.Apply(3, []iam.Change{link, later}), 95*day); len(told) != 1 || !strings.HasPrefix(told[0].Cause, "2 access keys expire") {
		t.Errorf("a key counts only if the setting expires it before its own expiration: %q", told)
	}
	if told := checkExpiringKeys(v, 120*day); told != nil {
		t.Errorf("when it is over: %q", told)
	}
}
