package install

import (
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// TestAClusterInACompanysNetwork sets up hosts that have Debian's /etc/hosts, HTTPS_PROXY, and certificates with intermediates.
func TestAClusterInACompanysNetwork(t *testing.T) {
	tier.Long(t, tier.Deploy)
	t.Parallel()
	runOnHosts(t, []string{"openssl"}, "testdata/network.sh", nil)
}

// TestAClusterWithOnlyIPv6 is the same on hosts whose only IPv4 address is loopback.
func TestAClusterWithOnlyIPv6(t *testing.T) {
	tier.Long(t, tier.Deploy)
	t.Parallel()
	runOnHosts(t, []string{"openssl"}, "testdata/network.sh", []string{"subnet=fd00::", "mask=64 nodad"})
}
