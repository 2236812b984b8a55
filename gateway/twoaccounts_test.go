package gateway

import (
	"fmt"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

const fullS3 iam.ARN = "arn:aws:iam::aws:policy/AmazonS3FullAccess"

// pair is an account with a bucket, and a user of another account who may do nothing yet.
type pair struct {
	t             *testing.T
	front         string
	owner, guests sigv4.Credentials // the root users
	guest         sigv4.Credentials
	home, abroad  iam.AccountID
	bucket        string
}

func newPair(t *testing.T) *pair {
	name := strings.ToLower(strings.NewReplacer("/", "-", "_", "-").Replace(t.Name()))
	p := &pair{t: t, front: front(t, &server{answer: (&shelf{buckets: map[string]bool{}}).answer}, withStore(t)), bucket: name[max(0, len(name)-50):]}
	p.owner, _, p.home = tenant(t, name+" home")
	p.guests, _, p.abroad = tenant(t, name+" abroad")
	c := as(t, p.guests)
	if _, _, err := client.Do(t.Context(), c, v1.CreateUser, v1.NewUserWith{NewUser: v1.NewUser{Name: "guest"}}); err != nil {
		t.Fatal(err)
	}
	key, _, err := c.CreateAccessKey(t.Context(), "guest")
	if err != nil {
		t.Fatal(err)
	}
	p.guest = sigv4.Credentials{AccessKeyID: key.ID, Secret: key.Secret}
	p.ask("the bucket", p.owner, "PUT", "/"+p.bucket, "", 200)
	return p
}

func (p *pair) ask(step string, who sigv4.Credentials, method, path, body string, want int, fields ...string) {
	p.t.Helper()
	settle(p.t)
	if got, text := send(p.t, request(p.t, who, method, p.front, path, sigv4.HexBody([]byte(body)), strings.NewReader(body), fields...)); got != want {
		p.t.Errorf("%s: %d %s, want %d", step, got, text, want)
	}
}

// share lets a principal read the bucket's objects, as far as the bucket's side goes.
func (p *pair) share(principal string) {
	p.t.Helper()
	p.ask("the bucket policy", p.owner, "PUT", "/"+p.bucket+"?policy", fmt.Sprintf(
		`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":%q},"Action":"s3:GetObject","Resource":"arn:aws:s3:::%s/*"}]}`, principal, p.bucket), 204)
}

func (p *pair) attach(root sigv4.Credentials, to client.Holder, policy iam.ARN) {
	p.t.Helper()
	if _, err := as(p.t, root).AttachPolicy(p.t.Context(), to, policy); err != nil {
		p.t.Fatal(err)
	}
}

// An object that there is none of answers 404 to who may read it.
const mayRead, mayNot = 404, 403

// TestAccessAcrossAccountsNeedsBothSides gives the two permissions in both orders, under every
// name that a bucket policy has for somebody of another account. Root users have their side.
func TestAccessAcrossAccountsNeedsBothSides(t *testing.T) {
	t.Parallel()
	for name, principal := range map[string]string{"user": "arn:aws:iam::%s:user/guest", "account": "arn:aws:iam::%s:root", "number": "%s"} {
		t.Run(name, func(t *testing.T) {
			p := newPair(t)
			object, who := "/"+p.bucket+"/a", fmt.Sprintf(principal, p.abroad)
			p.ask("neither side", p.guest, "GET", object, "", mayNot)
			p.share(who)
			p.ask("the bucket's side alone", p.guest, "GET", object, "", mayNot)
			p.attach(p.guests, client.UserNamed("guest"), fullS3)
			p.ask("both sides", p.guest, "GET", object, "", mayRead)
			root := mayRead
			if name == "user" {
				root = mayNot
			}
			p.ask("the root user of the other account", p.guests, "GET", object, "", root)
			p.ask("the end of the bucket's side", p.owner, "DELETE", "/"+p.bucket+"?policy", "", 204)
			p.ask("the user's side alone", p.guest, "GET", object, "", mayNot)
			p.ask("the root user alone", p.guests, "GET", object, "", mayNot)
			p.share(who)
			p.ask("both sides again", p.guest, "GET", object, "", mayRead)
		})
	}
}

// TestGrantsToOtherAccountsAreRefused names them as access control lists do. The server behind
// knows none of them.
func TestGrantsToOtherAccountsAreRefused(t *testing.T) {
	t.Parallel()
	p := newPair(t)
	for _, grantee := range []string{"id=" + string(p.abroad), "id=guest", "emailAddress=guest@example.com"} {
		p.ask(grantee, p.owner, "PUT", "/"+p.bucket+"?acl", "", 400, "X-Amz-Grant-Read", grantee)
		p.ask("the grantee "+grantee, p.guests, "GET", "/"+p.bucket+"/a", "", mayNot)
	}
}

// TestARoleOfAnotherAccountWorksThere has somebody assume a role of another account, who is then
// of that account: in its buckets, elsewhere, for new buckets and in the IAM API.
func TestARoleOfAnotherAccountWorksThere(t *testing.T) {
	t.Parallel()
	p := newPair(t)
	trust := fmt.Sprintf(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::%s:user/guest"},"Action":"sts:AssumeRole"}]}`, p.abroad)
	home := as(t, p.owner)
	role, _, err := home.CreateRole(t.Context(), client.NewRole{Name: "visitor", Trust: trust})
	if err != nil {
		t.Fatal(err)
	}
	wanted := client.AssumeRole{Role: role.ARN, Name: "visit"}
	if _, _, err := as(t, p.guest).AssumeRole(t.Context(), wanted); err == nil {
		t.Error("a role of another account was assumed by somebody whose own account does not allow it")
	}
	p.attach(p.guests, client.UserNamed("guest"), "arn:aws:iam::aws:policy/AdministratorAccess")
	session, _, err := as(t, p.guest).AssumeRole(t.Context(), wanted)
	if err != nil {
		t.Fatal(err)
	}
	visitor := sigv4.Credentials{AccessKeyID: iam.AccessKeyID(session.AccessKeyID), Secret: session.SecretAccessKey, Token: session.SessionToken}
	elsewhere := "/" + p.bucket + "-elsewhere"
	p.ask("a bucket of the other account", p.guests, "PUT", elsewhere, "", 200)

	p.ask("a role without policies", visitor, "GET", "/"+p.bucket+"/a", "", mayNot)
	if _, err := as(t, visitor).GetRole(t.Context(), "visitor"); err == nil {
		t.Error("a role without policies reads itself")
	}
	p.attach(p.owner, client.RoleNamed("visitor"), "arn:aws:iam::aws:policy/AdministratorAccess")
	p.ask("its account's bucket", visitor, "GET", "/"+p.bucket+"/a", "", mayRead)
	p.ask("a bucket of the account that its user comes from", visitor, "GET", elsewhere+"/a", "", mayNot)
	if _, err := as(t, visitor).GetRole(t.Context(), "visitor"); err != nil {
		t.Errorf("the role cannot read itself: %v", err)
	}
	p.ask("a new bucket", visitor, "PUT", "/"+p.bucket+"-new", "", 200)
	if b, err := client.Get(t.Context(), home, v1.GetBucket, v1.BucketName.Is(p.bucket+"-new")); err != nil || b.Account != p.home {
		t.Errorf("the new bucket is %+v, %v; want it in the role's account", b, err)
	}
}
