package wire

import (
	"bytes"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// The files testdata/v1/released-*.hex were written by a build that had these records in the form of others in memory, too.
// They never change.

const (
	physics, closed, former iam.AccountID = "111111111111", "222222222222", "333333333333"
	staff                   iam.ARN       = "arn:aws:iam::000000000000:role/team/staff"
)

var ann = iam.User{
	Account: iam.FirstAccount, Name: "ann", Path: "/oidc/", ID: "AROASTAFF:ann", Status: iam.Active, Role: staff,
	Person: iam.Person{Provider: "idp", Subject: "1"},
}

// translated are records of each kind that package released translates, among ordinary ones of the same sections.
func translated() []iam.Change {
	return []iam.Change{
		{User: &ann},
		{User: &iam.User{Account: physics, Name: "bob", GroupsUntil: []iam.Until[string]{{Name: "team", Expires: 1767225600000}}}},
		{Policy: &iam.Policy{Account: iam.ManagedAccount, Name: "readonly", Path: "/"}},
		{InstanceProfile: &iam.InstanceProfile{Account: physics, Name: "web", Path: "/"}},
		{Controls: &iam.Controls{Account: physics, ServiceControl: []string{"{first}", "{second}"}}},
		{Controls: &iam.Controls{Account: closed, Disabled: true}},
		{Controls: iam.DeletedAccount(former)},
		{Flag: new(iam.FlagSharedBuckets)},
		{Flag: new(iam.FlagLimits)},
		{Limited: &iam.Limited{Name: iam.LimitsOfAccount(physics), Limits: iam.Limits{Requests: 1, Upload: 2, Download: 3, Storage: 4, Objects: 5, Buckets: 6}}},
		{Limited: &iam.Limited{Name: iam.LimitsOfBucket("Photos"), Limits: iam.Limits{Storage: 1 << 40}}},
		{Limited: &iam.Limited{Name: iam.LimitsOfUser("AIDABOB"), Limits: iam.Limits{Requests: 100}}},
		{DeletedUser: &iam.DeletedUser{Account: physics, Digest: iam.DigestOf("carol"), Deleted: 1700000000000}},
	}
}

func deletionOf(c iam.Change) iam.Change {
	table, account, name := state.KeyOf(c)
	return iam.Change{Delete: &iam.Deletion{Table: table, Account: account, Name: name}}
}

func TestSnapshotsKeepTheReleasedForm(t *testing.T) {
	v := state.Empty().Apply(1, translated())
	b := writeSnapshot(t, v, nil)
	golden(t, "released-snapshot.hex", b)
	s, err := ReadSnapshot(bytes.NewReader(b), state.InTurn)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range translated() {
		if diff := cmp.Diff(c, s.View.Inverse(c)); diff != "" {
			t.Errorf("(-written +read):\n%s", diff)
		}
	}
}

func TestTheFeedKeepsTheReleasedForm(t *testing.T) {
	want := Delta{Changes: state.Public(translated())}
	want.Changes = append(want.Changes, deletionOf(want.Changes[4]), deletionOf(want.Changes[7]), deletionOf(want.Changes[9]))
	narrow := state.NewNarrowBuilder()
	narrow.Add(want.Changes)
	want.Sum = narrow.View(1).Sum()
	b, err := AppendFrame(nil, want)
	if err != nil {
		t.Fatal(err)
	}
	golden(t, "released-delta.hex", b)
	got, err := NewFrameReader(bytes.NewReader(b)).Read()
	if diff := cmp.Diff(Frame(want), got); err != nil || diff != "" {
		t.Errorf("%v (-written +read):\n%s", err, diff)
	}
}

func TestTheLogKeepsTheReleasedForm(t *testing.T) {
	v := state.Empty().Apply(1, translated())
	guarded, restore := iam.Guarded{Command: iam.EndSharedBuckets{}}, iam.Restore{}
	for _, c := range translated() {
		table, account, name := state.KeyOf(c)
		if sum, known := v.RecordSum(table, account, name); known {
			guarded.Seen = append(guarded.Seen, iam.Seen{Table: table, Account: account, Name: name, Sum: sum})
		}
		guarded.Parts = append(guarded.Parts, iam.Part{Bucket: uint16(state.BucketOf(c)), Sum: v.BucketSum(state.BucketOf(c))})
		restore.Records = append(restore.Records, iam.Restored{Change: c}, iam.Restored{Change: deletionOf(c)})
	}
	var all []byte
	for _, c := range []iam.Command{iam.EndSharedBuckets{}, iam.KeepPerson{User: ann}, guarded, restore} {
		b := mustEntry(t, envelope(c))
		got, _, err := DecodeEntry(b)
		if diff := cmp.Diff(envelope(c), got); err != nil || diff != "" {
			t.Errorf("%T: %v (-written +read):\n%s", c, err, diff)
		}
		all = slices.Concat(all, b)
	}
	golden(t, "released-entries.hex", all)
}

func TestAUserThatWouldBeReadAsAnotherIsNotWritten(t *testing.T) {
	for _, u := range []iam.User{{Role: staff, Boundary: "arn:aws:iam::aws:policy/readonly"}, {Role: "arn:aws:iam::aws:policy/readonly"}} {
		if _, err := AppendEntry(nil, envelope(iam.KeepPerson{User: u})); err == nil {
			t.Errorf("%+v was written", u)
		}
	}
}

// TestLimitsKeepTheirOrder, on which the sums of a store depend.
func TestLimitsKeepTheirOrder(t *testing.T) {
	limits := &iam.Limited{Name: iam.LimitsOfUser("AIDABOB"), Limits: iam.Limits{Requests: 5, Upload: 2000}}
	limits.Written = []iam.Tag{{Key: "upload-per-second", Value: "2000"}, {Key: "requests-per-second", Value: "5"}}
	b := writeSnapshot(t, state.Empty().Apply(1, []iam.Change{{Limited: limits}}), nil)
	golden(t, "released-order.hex", b)
	if _, err := ReadSnapshot(bytes.NewReader(b), state.InTurn); err != nil {
		t.Error(err)
	}
}
