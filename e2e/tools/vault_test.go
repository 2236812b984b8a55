package tools

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/doorward/doorward/internal/freeport"
)

func init() { register("vault", testVault) }

const vaultAccount = "arn:aws:iam::000000000000:"

// vault is a Vault server whose AWS secrets engine was set up with the manual's commands.
type vault struct {
	site
	endpoint   string // of IAM and STS
	id, secret string // of the access key for the manual's commands
}

type lease struct {
	ID   string `json:"lease_id"`
	Data struct {
		Key    string `json:"access_key"`
		Secret string `json:"secret_key"`
		Token  string `json:"session_token"`
	}
}

func (l lease) env() []string {
	return []string{"AWS_ACCESS_KEY_ID=" + l.Data.Key, "AWS_SECRET_ACCESS_KEY=" + l.Data.Secret, "AWS_SESSION_TOKEN=" + l.Data.Token}
}

func testVault(t *testing.T, _ tool) {
	for _, at := range []string{"node", "gateway"} {
		t.Run(at, func(t *testing.T) {
			v := &vault{site: startSite(t)}
			v.endpoint = map[string]string{"node": v.Endpoint, "gateway": v.s3URL()}[at]
			v.start(t)
			t.Run("rotate-root", v.testRotation)
			t.Run("iam_user", v.testUser)
			t.Run("sessions", v.testSessions)
			t.Run("static-role", v.testStaticRole)
			t.Run("login", v.testLogin)
		})
	}
}

func (v *vault) start(t *testing.T) {
	address, err := freeport.Address()
	check(t, err)
	t.Setenv("VAULT_ADDR", "http://"+address)
	t.Setenv("VAULT_TOKEN", "test")
	isReady := func() error { return command(t, "", nil, "vault", "token", "lookup").Run() }
	startService(t, isReady, "vault", "server", "-dev", "-dev-root-token-id=test", "-dev-listen-address="+address)

	v.put(t, "backups", "")
	v.put(t, "backups/a", "content")
	v.createPolicy(t, "backup", "s3:GetObject")
	_, section, _ := strings.Cut(readFile(t, repositoryPath(t, "docs/integrations.md")), "## Vault")
	section, _, _ = strings.Cut(section, "\n## ")
	v.createPolicy(t, "vault", regexp.MustCompile(`\b(iam|sts):[A-Z][\w*]+`).FindAllString(section, -1)...)
	v.readKey(t, run(t, "", append(v.adminEnv(), "DOORWARD_OUTPUT=json"), "sh", "-ec", manualBlock(t, "integrations.md", "user create vault")))
	v.follow(t, "vault secrets enable")
}

func (v *vault) createPolicy(t *testing.T, name string, actions ...string) {
	list, err := json.Marshal(actions)
	check(t, err)
	file := t.TempDir() + "/policy.json"
	writeFile(t, file, fmt.Sprintf(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":%s,"Resource":"*"}]}`, list))
	v.doorward(t, "policy", "create", name, file)
}

// readKey takes the last access key from the JSON output of commands.
func (v *vault) readKey(t *testing.T, output string) {
	var key struct {
		ID     string `json:"access_key_id"`
		Secret string `json:"secret_access_key"`
	}
	for documents := json.NewDecoder(strings.NewReader(output)); documents.More(); {
		check(t, documents.Decode(&key))
	}
	v.id, v.secret = key.ID, key.Secret
}

func (v *vault) keyEnv() []string {
	return []string{"AWS_ACCESS_KEY_ID=" + v.id, "AWS_SECRET_ACCESS_KEY=" + v.secret}
}

// follow runs a block of the manual.
func (v *vault) follow(t *testing.T, contains string) {
	run(t, "", nil, "sh", "-ec", manualBlock(t, "integrations.md", contains, "KEY", v.id, "SECRET", v.secret, "https://store.example.com:8470", v.endpoint))
}

// wantRead reads an object at the gateway. An empty code stands for success.
func (v *vault) wantRead(t *testing.T, env []string, code string) {
	t.Helper()
	object, err := newS3Client(v.Gateway, env).GetObject(t.Context(), &s3.GetObjectInput{Bucket: new("backups"), Key: new("a")})
	if err == nil {
		object.Body.Close()
	}
	if (err == nil) != (code == "") || !strings.Contains(fmt.Sprint(err), code) {
		t.Errorf("the read returns %v, want %q", err, code)
	}
}

func readLease(t *testing.T, path string) (l lease) {
	check(t, json.Unmarshal([]byte(run(t, "", nil, "vault", "read", "-format=json", path)), &l))
	return l
}

func (v *vault) testRotation(t *testing.T) {
	v.wantRead(t, v.keyEnv(), "AccessDenied")
	run(t, "", nil, "vault", "write", "-f", "aws/config/rotate-root")
	v.wantRead(t, v.keyEnv(), "InvalidAccessKeyId")
}

func (v *vault) testUser(t *testing.T) {
	user := readLease(t, "aws/creds/backup")
	v.wantRead(t, user.env(), "")
	link := v.shareLink(t, user.env(), "s3://backups/a", "content")
	run(t, "", nil, "vault", "lease", "revoke", "-sync", "-prefix", "aws/creds/backup")
	v.wantRead(t, user.env(), "InvalidAccessKeyId")
	if status, body := fetchURL(t, link); status != http.StatusForbidden {
		t.Errorf("the link of the revoked lease returns %d %s", status, body)
	}
	if users := v.doorward(t, "user", "list"); strings.Contains(users, "vault-") {
		t.Errorf("a user of a revoked lease remains:\n%s", users)
	}
}

func (v *vault) testSessions(t *testing.T) {
	trust := t.TempDir() + "/trust.json"
	writeFile(t, trust, `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"AWS":"`+vaultAccount+`user/vault"}}}`)
	v.doorward(t, "role", "create", "reader", "--trust", trust, "--policy", "backup")
	run(t, "", nil, "vault", "write", "aws/roles/role", "credential_type=assumed_role", "role_arns="+vaultAccount+"role/reader")
	session := readLease(t, "aws/creds/role")
	run(t, "", nil, "vault", "lease", "revoke", "-sync", session.ID)
	v.wantRead(t, session.env(), "") // as the manual warns

	run(t, "", nil, "vault", "write", "aws/roles/federation", "credential_type=federation_token", "policy_arns="+vaultAccount+"policy/backup")
	v.wantRead(t, readLease(t, "aws/creds/federation").env(), "AccessDenied")
	v.doorward(t, "user", "attach", "vault", "backup")
	v.wantRead(t, readLease(t, "aws/creds/federation").env(), "")
}

func (v *vault) testStaticRole(t *testing.T) {
	v.doorward(t, "user", "create", "nightly", "--policy", "backup")
	run(t, "", nil, "vault", "write", "aws/static-roles/nightly", "username=nightly", "rotation_period=1h")
	v.wantRead(t, readLease(t, "aws/static-creds/nightly").env(), "")
}

func (v *vault) testLogin(t *testing.T) {
	printed := v.createApplication(t, "doorward user create app --generate --bucket backups --access read --application")
	v.createPolicy(t, "login", "iam:GetUser")
	v.doorward(t, "user", "create", "login", "--policy", "login")
	v.readKey(t, v.doorward(t, "access-key", "create", "login", "--output", "json"))
	v.follow(t, "vault auth enable")
	login := []string{"login", "-no-store", "-method=aws", "role=app"}
	run(t, "", strings.Fields(printed.section(t, ".env")), "vault", login...)
	output, _ := command(t, "", v.keyEnv(), "vault", login...).CombinedOutput()
	if !strings.Contains(string(output), "does not belong to the role") {
		t.Errorf("the login of another user: %s", output)
	}
}
