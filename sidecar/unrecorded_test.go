package sidecar

import (
	"reflect"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/sidecar/protocol"
)

func TestAListingMarksTheBucketsThatMayHaveLostTheirRecords(t *testing.T) {
	t.Parallel()
	const forked = 1e12
	s := serve(t)
	s.key(s.user("lister", document(`{"Effect":"Allow","Action":"s3:*","NotResource":"arn:aws:s3:::hidden"}`)).Ref(), "AKIALISTER")
	expect := func(step string, unrecorded []bool, cutoff uint64) {
		t.Helper()
		s.caughtUp(s.auth)
		got, err := s.client.Listing(t.Context(), &protocol.Listing{
			Verify: s.attested(cred("AKIALISTER"), protocol.Context{Action: "s3:ListAllMyBuckets"}, protocol.Context{Action: "s3:ListBucket"}),
			Names:  []string{"recorded", "unrecorded", "hidden"},
		})
		want := protocol.ListingAnswer{Status: 200, Seen: []bool{true, true, false}, Unrecorded: unrecorded, Cutoff: cutoff}
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v, %v, want %+v", step, got, err, want)
		}
	}
	s.store.SetForked(forked)
	s.store.Stop()
	s.store.Start()
	s.store.Write(iam.Change{Bucket: &iam.Bucket{Name: "recorded", Account: iam.FirstAccount}})
	expect("without tenants", nil, 0)
	s.store.Write(iam.Change{Controls: &iam.Controls{Account: state.AccessLogAccounts + "0"}})
	expect("with the access log", nil, 0)
	s.store.Write(iam.Change{Controls: &iam.Controls{Account: "111111111111"}})
	expect("with a tenant", []bool{false, true, false}, forked)
	announce := func(cutoff iam.Time) {
		s.store.SetForked(cutoff)
		s.store.Stop()
		s.store.Start()
		s.store.Write(iam.Change{Controls: &iam.Controls{Account: "111111111111"}})
	}
	announce(state.NoCutoff)
	expect("after the recovery is finished", nil, 0)
	announce(forked)
	s.store.Write(iam.Change{Bucket: &iam.Bucket{Name: "unrecorded", Account: iam.FirstAccount}})
	expect("after the assignment", nil, 0)
}
