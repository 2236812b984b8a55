package gateway

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
)

// Vault's AWS auth method forwards a call that is signed for the path / to the path //, or to /// if sts_endpoint ends with a slash.
func TestVaultVerifiesALoginAtNodesAndGateways(t *testing.T) {
	t.Parallel()
	const call = "Action=GetCallerIdentity&Version=2011-06-15"
	right := user(t, "app", everything)
	wrong := sigv4.Credentials{AccessKeyID: right.AccessKeyID, Secret: "wrong"}
	for name, endpoint := range map[string]string{"node": worldOf(t).iam, "gateway": front(t, &server{}, withStore(t))} {
		for want, key := range map[string]sigv4.Credentials{":user/app</Arn>": right, "SignatureDoesNotMatch": wrong} {
			for _, path := range []string{"//", "///"} {
				r := request(t, sigv4.Credentials{}, "POST", endpoint, "/", "", strings.NewReader(call), "Content-Type", "application/x-www-form-urlencoded")
				if err := sigv4.Sign(r, key, "us-east-1", sigv4.STS, sigv4.HexBody([]byte(call)), now()); err != nil {
					t.Fatal(err)
				}
				r.URL.Opaque, r.URL.Path = "", path
				if status, body := send(t, r); !strings.Contains(body, want) {
					t.Errorf("%s at %s: %d %s, want %s", name, path, status, body, want)
				}
			}
		}
	}
}
