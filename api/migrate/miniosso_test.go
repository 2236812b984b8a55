package migrate

import (
	"fmt"
	"strings"
	"testing"
)

func TestOmittedKeysNameTheirSSOOwners(t *testing.T) {
	for claims, want := range map[string]string{
		`"sub":"8e90","preferred_username":"miriam","email":"m@example.org"`: "its owner miriam (m@example.org) signs in with SSO",
		`"sub":"8e90"`: "its owner 8e90 signs in with SSO",
		`"sub":7`:      "its user hash is not in the archive",
	} {
		result, err := MinIO(archive(t, map[string]string{
			"users": "{}", "policies": "{}",
			"svcaccts": `{"KEY":{"parent":"hash","accessKey":"KEY","secretKey":"a-long-secret","status":"on","claims":{` + claims + `}}}`,
		}))
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(result.Findings); !strings.Contains(got, want) {
			t.Errorf("the findings %s lack %q", got, want)
		}
	}
}
