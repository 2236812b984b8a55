package api

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// signInWith signs in as the console does, with more claims in the token.
func (s *signInWorld) signInWith(claims string) credentials {
	s.t.Helper()
	s.claims = `,"groups":["staff"],` + claims
	s.begin(redirect)
	var given v1.SignedIn
	if a := s.finish(); a.status != 200 || json.Unmarshal([]byte(a.body), &given) != nil {
		s.t.Fatal(a.body)
	}
	return sessionOf(s.must(credentials{}, "AssumeRoleWithWebIdentity", "RoleArn", string(given.Roles[0]), "RoleSessionName", given.Name, "WebIdentityToken", given.Token))
}

func TestKeysOfAnSSOUserShowWhenTheyStop(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	s := newPeopleWorld(t)
	s.server.node.S3 = "https://s3.example.com"
	s.must(s.root, "PutRolePolicy", "RoleName", "staff", "PolicyName", "read", "PolicyDocument", allow("s3:GetObject", "*"))
	ann := s.signInAs(example, "1", "ann", "staff")
	stops := iam.At(s.now().Add(30 * day)).ISO()
	made := s.mustJSON(ann, "POST", "/v1/service-accounts", `{}`)
	if made["sign_in_expires"] != stops || made["expires"] != nil {
		t.Errorf("the new key is %v, want only sign_in_expires %s", made, stops)
	}
	for seconds, want := range map[string]any{"60": nil, "7776000": stops} {
		link := s.mustJSON(ann, "POST", "/v1/links", `{"resource":"s3://photos/cat.jpg","seconds":`+seconds+`}`)
		if link["sign_in_expires"] != want {
			t.Errorf("a link for %s seconds has sign_in_expires %v, want %v", seconds, link["sign_in_expires"], want)
		}
	}
	wantListed := func(path string, want int) {
		t.Helper()
		if body := s.json(s.root, "GET", path, "").body; strings.Count(body, `"sign_in_expires"`) != want {
			t.Errorf("%s: want %d keys that need a sign-in: %s", path, want, body)
		}
	}
	wantListed("/v1/service-accounts?all=true", 1)
	wantListed("/v1/access-keys", 2)
	wantListed("/v1/access-keys?show=expiring", 0)
	s.pass(17 * day)
	wantListed("/v1/access-keys?show=expiring", 1)
	s.signInAs(example, "1", "ann", "staff")
	wantListed("/v1/access-keys?show=expiring", 0)
}

func TestSearchFindsARenamedSSOUser(t *testing.T) {
	t.Parallel()
	s := newPeopleWorld(t)
	s.signInWith(`"preferred_username":"hmiller","email":"hm@example.com"`)
	s.signInWith(`"preferred_username":"hjones","email":"hj@example.com"`)
	lister := s.user("lister", allow("iam:ListUsers", "*"))
	for _, path := range []string{"/v1/users?search=", "/v1/search?search="} {
		for text, want := range map[string]bool{"HJones": true, "hj@example.com": true, "ann": true, "hm@example.com": false, "staff": false} {
			if body := s.json(s.root, "GET", path+text, "").body; strings.Contains(body, "hmiller-") != want {
				t.Errorf("%s%s: found is not %v: %s", path, text, want, body)
			}
			if a := s.json(lister, "GET", path+text, ""); a.status != 200 || strings.Contains(a.body, "hmiller-") {
				t.Errorf("%s%s without iam:GetUser: %s", path, text, a.body)
			}
		}
	}
}

func TestASignInCountsAsTheLastUseOfAUser(t *testing.T) {
	t.Parallel()
	s := newPeopleWorld(t)
	for range 2 {
		s.signInAs(example, "1", "ann", "staff")
		want := s.now().UTC().Format(time.DateOnly)
		s.pass(72 * time.Hour)
		if got := s.owner()["last_used"]; got != want {
			t.Errorf("last_used is %v, want %s", got, want)
		}
	}
}

func TestAUserWhoLostHerLastGroupReadsThatSheHasNoRole(t *testing.T) {
	t.Parallel()
	s := newPeopleWorld(t)
	key := s.program(s.signInWith(`"preferred_username":"ann"`))
	s.claims = `,"groups":[]`
	s.begin(redirect)
	if a := s.finish(); !strings.HasPrefix(a.message, "Example authenticated you, but you are not allowed to assume any role") {
		t.Errorf("%d %s", a.status, a.body)
	}
	s.want(s.call(key, "ListUsers"), 403, "InvalidClientTokenId")
}
