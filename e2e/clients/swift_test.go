package clients_test

import (
	"net/http"
	"testing"

	"github.com/doorward/doorward/e2e/clients"
	"github.com/doorward/doorward/internal/tier"
)

const swiftWithItsOwnUser = `[pipeline:main]
pipeline = catch_errors gatekeeper healthcheck cache listing_formats s3api tempauth bulk slo dlo proxy-server
[filter:tempauth]
use = egg:swift#tempauth
user_test_tester = server-secret-1 .admin
`

// Swift's access keys have the form ACCOUNT:USER.
func TestAGatewaySignsWithAKeyOfSwift(t *testing.T) {
	tier.Long(t, tier.Clients)
	t.Parallel()
	key := clients.Credential{AccessKey: "test:tester", Secret: "server-secret-1"}
	swift := startSwift(t, swiftWithItsOwnUser)
	gateway := startGateway(t, swift, key)
	for _, step := range []struct {
		as                  clients.Credential
		url, method, target string
	}{
		{inside.root, gateway, http.MethodPut, "/at-swift"}, {inside.root, gateway, http.MethodPut, "/at-swift/a"}, {key, swift, http.MethodDelete, "/at-swift/a"},
		{key, swift, http.MethodDelete, "/at-swift"},
	} {
		if got := signedBody(t, signer(step.as), step.url, step.method, step.target); got[0] != '2' {
			t.Fatalf("%s %s%s: %s", step.method, step.url, step.target, got)
		}
	}
}
