package fsm

import (
	"fmt"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

func TestExpiredRequestsLeaveRoomOnlyFromTheirLevel(t *testing.T) {
	for level, want := range map[uint16]int{iam.ExpiredRequestLevel - 1: maxPendingRequests, iam.ExpiredRequestLevel: maxUnanswered} {
		const account = iam.FirstAccount
		r := Rehearse(state.Empty(), 2)
		for _, c := range []iam.Command{
			iam.Initialize{ClusterID: "test", Epoch: 1, Account: account, RootKey: iam.AccessKey{ID: "AKIAROOT", Secret: iam.Sealed("x")}},
			iam.RaiseLevel{Level: level},
			iam.CreateUser{User: iam.User{Account: account, Name: "ann", Path: "/", ID: "AIDAANN"}},
		} {
			if err := r.Do(c); err != nil {
				t.Fatal(err)
			}
		}
		for i := range maxAccessRequests {
			_ = r.Do(iam.PutAccessRequest{Request: iam.AccessRequest{ // the count shows the rejections
				Account: account, User: "ann", UserID: "AIDAANN", ID: fmt.Sprint(i), Bucket: "photos", Access: []string{"read"}, Until: 1, Status: iam.RequestPending,
			}})
		}
		if got := r.View().Len(iam.TableAccessRequests); got != want {
			t.Errorf("at level %d, a user has made %d requests that expire at once, want %d", level, got, want)
		}
	}
}
