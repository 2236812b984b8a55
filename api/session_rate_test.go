package api

import "testing"

func TestSessionsOfAnAccountAreHeldToItsRate(t *testing.T) {
	t.Parallel()
	n := newNeighbourhood(t, 1, true)
	n.mustJSON(n.root, "PATCH", "/v1/accounts/"+ownAccount, `{"quotas":{"sessions_per_second":1}}`)
	for i, want := range []int{200, 200, 429} {
		if a := n.call(n.callers[0], "GetSessionToken"); a.status != want {
			t.Errorf("session %d: %d %s, want %d", i+1, a.status, a.body, want)
		}
	}
	n.must(n.root, "GetSessionToken")
}
