package outagetest

import (
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/wait"
)

func TestARevocationThroughALaggingGatewayNamesIt(t *testing.T) {
	t.Parallel()
	s := newServedSite(t)
	if got := s.query(sigv4.STS, "Action=GetCallerIdentity&Version=2011-06-15"); got.Code != http.StatusOK {
		t.Fatal(got.Code, got.Body)
	}
	s.awaitRecords(1)
	s.peers.isCut.Store(true)
	got := s.query(sigv4.IAM, "Action=DeleteRolePolicy&Version=2010-05-08&RoleName=worker&PolicyName=all")
	if got.Code != http.StatusOK || !strings.HasPrefix(got.Header().Get("X-Doorward-Behind"), "s3-0;") {
		t.Errorf("%d %v %s", got.Code, got.Header(), got.Body)
	}
}

func (s *site) awaitRecords(n int) {
	s.t.Helper()
	wait.Until(s.t, "the store has the expected records of gateways", func() bool { return s.node.View().Len(iam.TableFollowers) == n })
}

func TestARestartedNodeReportsAGatewayWithoutAJoinToken(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	h := s.newHost()
	h.start()
	s.awaitRecords(1)
	s.peers.isCut.Store(true)
	s.restartNode()
	if all := s.node.Sidecars(t.Context()).Followers; len(all) != 1 || all[0].Name != "s3-0" || !all[0].Serves || all[0].Left.IsZero() {
		t.Errorf("while the gateway is disconnected: %+v", all)
	}

	s.peers.isCut.Store(false)
	wait.Until(t, "only the connected gateway is listed", func() bool {
		all := s.node.Sidecars(t.Context()).Followers
		return len(all) == 1 && all[0].Left.IsZero() && all[0].Index > 0
	})

	must(t, h.stop())
	s.awaitRecords(0)
	s.restartNode()
	if all := s.node.Sidecars(t.Context()).Followers; len(all) > 0 {
		t.Errorf("after an orderly stop: %+v", all)
	}
}
