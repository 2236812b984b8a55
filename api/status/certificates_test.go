package status

import (
	"slices"
	"strings"
	"testing"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

func TestTheNextCertificateToExpireIsNamed(t *testing.T) {
	for _, areAllKnown := range []bool{true, false} {
		f := healthyService()
		f.apiExpires = f.now.AddDate(1, 0, 0)
		f.hosts.Sidecars[1].Status.CertificateExpires = iam.At(f.now.AddDate(0, 0, 89))
		f.cluster.Members[2].Healthy = areAllKnown
		checks := checkService(f).summarize().Checks
		if !slices.ContainsFunc(checks, func(c v1.Check) bool {
			return strings.HasSuffix(c.Detail, "expires in 89 days: gateway s2 (mutual TLS)")
		}) {
			t.Errorf("no check names the certificate: %+v", checks)
		}
	}
}
