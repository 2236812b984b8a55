package gateway

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// ways are the kinds of access to photos/2026/b.txt that come from one user, each with the request that it makes.
type ways map[string]func() int

// waysOf makes them. The role has the name of the user, whose policy it has, too.
func waysOf(t *testing.T, name string) ways {
	t.Helper()
	front, admin := front(t, &server{answer: library{"2026/b.txt": "text/plain"}.answer}), operator(t)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	signed := func(who sigv4.Credentials) func() int {
		return func() int {
			status, _ := send(t, request(t, who, "GET", front, "/photos/2026/b.txt", sigv4.HexBody(nil), http.NoBody))
			return status
		}
	}
	linked := func(path string) func() int {
		return func() int {
			r := request(t, sigv4.Credentials{}, "GET", front, path, "", nil)
			r.Host = strings.TrimPrefix(linkedTo, "https://") // which is signed, if anything is
			status, _ := send(t, r)
			return status
		}
	}
	made, _, err := admin.CreateAccessKey(t.Context(), name)
	must(err)
	key := sigv4.Credentials{AccessKeyID: made.ID, Secret: made.Secret}
	me, err := as(t, key).CallerIdentity(t.Context())
	must(err)
	role, _, err := admin.CreateRole(t.Context(), client.NewRole{Name: name, Trust: `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"` + string(me.ARN) + `"},"Action":"sts:AssumeRole"}]}`})
	must(err)
	_, err = admin.AttachPolicy(t.Context(), client.RoleNamed(name), policyOf(name))
	must(err)
	begin := func(who sigv4.Credentials, role iam.ARN) sigv4.Credentials {
		t.Helper()
		s, _, err := as(t, who).AssumeRole(t.Context(), client.AssumeRole{Role: role, Name: "s1"})
		must(err)
		return sigv4.Credentials{AccessKeyID: iam.AccessKeyID(s.AccessKeyID), Secret: s.SecretAccessKey, Token: s.SessionToken}
	}
	account, _, err := client.Do(t.Context(), as(t, key), v1.CreateServiceAccount, v1.NewServiceAccount{})
	must(err)
	service := sigv4.Credentials{AccessKeyID: account.ID, Secret: account.Secret}
	folder, _ := linkOf(t, key, "s3://photos/2026/")
	lasting, _ := linkOf(t, key, "s3://photos/2026/b.txt")
	short, _, err := client.Do(t.Context(), as(t, key), v1.CreateLink, v1.NewLink{Resource: "s3://photos/2026/b.txt", Seconds: 3600})
	must(err)
	settle(t)
	return ways{
		"an access key": signed(key), "a service account": signed(service),
		"a session": signed(begin(key, "")), "a session of a service account": signed(begin(service, "")), "a role session": signed(begin(key, role.ARN)),
		"a link to a folder": linked(folder), "an object in it": linked(folder + "b.txt"), "a link to an object": linked(lasting),
		"a URL with a signature": linked(strings.TrimPrefix(short.URL, linkedTo)),
	}
}

func policyOf(user string) iam.ARN { return iam.ARN("arn:aws:iam::000000000000:policy/" + user) }

func (w ways) work(t *testing.T, when string) {
	t.Helper()
	for name, ask := range w {
		if got := ask(); got != http.StatusOK {
			t.Errorf("%s: %s gets %d", when, name, got)
		}
	}
}

func (w ways) areRefused(t *testing.T, when string) {
	t.Helper()
	for name, ask := range w {
		if got := ask(); got != http.StatusForbidden && got != http.StatusBadRequest { // which S3 clients get for a session that has ended
			t.Errorf("%s: %s gets %d", when, name, got)
		}
	}
}

// TestNothingOutlastsAGrant has the policy of a user and of a role end.
func TestNothingOutlastsAGrant(t *testing.T) {
	t.Parallel()
	user(t, "temporary", everything)
	all := waysOf(t, "temporary")
	all.work(t, "before the end")
	past := now().Add(-time.Second) // which the API does not take
	for _, kind := range []iam.Kind{iam.KindUser, iam.KindRole} {
		result, err := worldOf(t).node.Propose(t.Context(), iam.Envelope{Time: now(), Command: iam.AttachPolicy{
			To: iam.Ref{Account: iam.FirstAccount, Kind: kind, Name: "temporary"}, Policy: policyOf("temporary"), SetExpires: true, Expires: past,
		}})
		if err != nil || result.Err != nil {
			t.Fatal(err, result.Err)
		}
	}
	settle(t)
	all.areRefused(t, "after the end")
}

// TestDeprovisionedUserIsDeniedAtSidecars has an identity provider disable or delete somebody. A sidecar refuses all that
// the person had once it has the index of the answer.
func TestDeprovisionedUserIsDeniedAtSidecars(t *testing.T) {
	t.Parallel()
	made, _, err := operator(t).CreateSCIMToken(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	push := func(method, path, body string) (header http.Header, text string) {
		t.Helper()
		r, err := http.NewRequestWithContext(t.Context(), method, made.URL+path, strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("Authorization", "Bearer "+made.Token)
		response, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		all, err := io.ReadAll(response.Body)
		if err != nil || response.StatusCode >= 300 {
			t.Fatalf("%s %s: %s %s %v", method, path, response.Status, all, err)
		}
		return response.Header, string(all)
	}
	for name, leave := range map[string][2]string{
		"disabled": {"PATCH", `{"Operations":[{"op":"replace","path":"active","value":false}]}`},
		"deleted":  {"DELETE", ""},
	} {
		header, _ := push("POST", "/Users", fmt.Sprintf(`{"userName":%q,"externalId":%q,"active":true}`, name, name))
		at, err := url.Parse(header.Get("Location"))
		if err != nil {
			t.Fatal(err)
		}
		admin := operator(t)
		_, _, err = admin.CreatePolicy(t.Context(), name, "/", "", `{"Version":"2012-10-17","Statement":[{`+everything+`}]}`)
		if err == nil {
			_, err = admin.AttachPolicy(t.Context(), client.UserNamed(name), policyOf(name))
		}
		if err != nil {
			t.Fatal(err)
		}
		all := waysOf(t, name)
		all.work(t, name+", before")
		header, _ = push(leave[0], strings.TrimPrefix(at.Path, "/scim/v2"), leave[1])
		index, err := strconv.ParseUint(header.Get("X-Doorward-Index"), 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		if err := worldOf(t).authorizer.Wait(t.Context(), iam.Index(index)); err != nil {
			t.Fatal(err)
		}
		all.areRefused(t, name)
	}
}
