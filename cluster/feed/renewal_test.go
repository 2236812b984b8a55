package feed

import (
	"slices"
	"testing"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
)

// TestASnapshotBringsTheSigningKeysOfToday follows from nothing: the credentials that can be used
// come, those that were used lately first.
func TestASnapshotBringsTheSigningKeysOfToday(t *testing.T) {
	w := newWorld(t, 0)
	session := func(id iam.AccessKeyID, expires time.Time) iam.Change {
		return iam.Change{Session: &iam.Session{Key: id, Secret: iam.Sealed("sealed " + id), Expires: iam.At(expires)}}
	}
	idle, used, disabled := key("AKIA1", "idle"), key("AKIA2", "used"), key("AKIA3", "disabled")
	root := key("AKIA4", "root")
	root.AccessKey.Owner = iam.Ref{Account: iam.FirstAccount, Kind: iam.KindRoot}
	used.AccessKey.LastUsed = iam.At(noon.AddDate(0, 0, -6))
	disabled.AccessKey.Status = iam.Inactive
	w.step(idle, used, disabled, root, session("ASIA1", noon.Add(time.Hour)), session("ASIA2", noon.Add(-time.Hour)))
	for name, row := range map[string]struct {
		at   time.Duration // after noon
		want []string
	}{
		"at noon":         {0, []string{"AKIA2 20260304", "ASIA1 20260304", "AKIA1 20260304"}},
		"before midnight": {11*time.Hour + 45*time.Minute, []string{"AKIA2 20260304", "AKIA2 20260305", "AKIA1 20260304", "AKIA1 20260305"}},
	} {
		w.now.Store(noon.Add(row.at).UnixNano())
		r := &replica{t: t}
		if _, err := w.begin(t.Context(), wire.Position{}, inProcess{w.Feed, w.followers.join(Follower{Name: name}), r.take}); err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, k := range r.got() {
			if k.Scope.Region == "us-east-1" {
				got = append(got, string(k.AccessKey)+" "+k.Scope.Date)
			}
		}
		if !slices.Equal(got, row.want) || len(r.got()) != 2*len(row.want) {
			t.Errorf("%s: %q, want %q", name, got, row.want)
		}
	}
}
