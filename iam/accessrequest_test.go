package iam

import "testing"

func TestAnUndefinedRequestStatusIsUnknown(t *testing.T) {
	for status, want := range map[RequestStatus]string{0: "unknown", RequestPending: "pending", RequestEnded: "ended", RequestEnded + 1: "unknown"} {
		if got := status.String(); got != want {
			t.Errorf("status %d is %q, want %q", status, got, want)
		}
	}
}
