package revocationtest

import (
	"fmt"
	"net/http"
	"testing"
	"time"
)

func TestExpiredRequestsLeaveRoomButAllowNoFlood(t *testing.T) {
	t.Parallel()
	n := newSite(t).newTenant("")
	ann := n.createUser("ann", reader)
	ask := func(folder int) response {
		expires := n.now().Add(time.Minute).UTC().Format(time.RFC3339)
		return n.tryV1(ann, "POST /v1/access-requests", fmt.Sprintf(`{"resource":"s3://photos/%d/","access":["read"],"expires":%q}`, folder, expires))
	}
	for range 2 { // the second round replaces expired requests
		for folder := range 20 {
			n.must(ask(folder))
		}
		n.wantStatus(ask(20), http.StatusConflict, "20 access requests")
		n.pass(2 * time.Minute)
	}
	n.wantStatus(ask(20), http.StatusConflict, "40 access requests")
	for day := range 6 { // more than a user can have stored
		n.skip(25 * time.Hour)
		for folder := range 20 {
			n.must(ask(100*(day+1) + folder))
		}
	}
}
