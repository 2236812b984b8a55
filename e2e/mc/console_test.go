package mc

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/golang-jwt/jwt/v4"
	"github.com/minio/madmin-go/v3"
	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/pkg/v3/policy"
)

const readsPhotos = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:ListAllMyBuckets","Resource":"*"},` +
	`{"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::photos/*"}]}`

// TestAccountInfoForMinIOConsoles asks for the account as the forks of MinIO's console do when somebody has signed in, with MinIO's
// client library and as every kind of caller. The bucket before was there before the gateway.
func TestAccountInfoForMinIOConsoles(t *testing.T) {
	backend := startS3(t)
	s := startDoorward(t, backend...)
	makeBucket(t, strings.TrimPrefix(backend[1], "http://"), credentials.NewStaticV4("backend", "backend-secret", ""), "before")
	root, host := credentials.NewStaticV4(s.AccessKeyID, s.SecretAccessKey, ""), strings.TrimPrefix(s.Gateway, "http://")
	makeBucket(t, host, root, "photos")

	administers := client(t, host, root)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(administers.AddUser(t.Context(), "alice", "Alice-secret-1"))
	must(administers.AddCannedPolicy(t.Context(), "photos", []byte(readsPhotos)))
	_, err := administers.AttachPolicy(t.Context(), madmin.PolicyAssociationReq{Policies: []string{"photos"}, User: "alice"})
	must(err)
	alice := credentials.NewStaticV4("alice", "Alice-secret-1", "")
	account, err := client(t, host, alice).AddServiceAccount(t.Context(), madmin.AddServiceAccountReq{})
	must(err)
	session, err := credentials.NewSTSAssumeRole(s.Gateway, credentials.STSAssumeRoleOptions{AccessKey: "alice", SecretKey: "Alice-secret-1"})
	must(err)
	made, ok := run(t, []string{"AWS_ACCESS_KEY_ID=" + s.AccessKeyID, "AWS_SECRET_ACCESS_KEY=" + s.SecretAccessKey},
		doorwardProgram, "--endpoint", s.Endpoint, "account", "create", "physics", "--output", "json")
	var tenant struct {
		ID     string `json:"access_key_id"`
		Secret string `json:"secret_access_key"`
	}
	if err := json.NewDecoder(strings.NewReader(made)).Decode(&tenant); err != nil || !ok {
		t.Fatalf("account create: %v, %s", err, made)
	}

	for _, row := range []struct {
		who  string
		as   *credentials.Credentials
		sees []string
	}{
		{"the root user", root, []string{"before rw", "photos rw"}},
		{"a user who may read one bucket", alice, []string{"photos r"}},
		{"her service account", credentials.NewStaticV4(account.AccessKey, account.SecretKey, ""), []string{"photos r"}},
		{"her temporary credentials", session, []string{"photos r"}},
		{"another account", credentials.NewStaticV4(tenant.ID, tenant.Secret, ""), nil},
	} {
		info, err := client(t, host, row.as).AccountInfo(t.Context(), madmin.AccountOpts{})
		if err != nil {
			t.Errorf("%s: %v", row.who, err)
			continue
		}
		may, err := policy.ParseConfig(bytes.NewReader(info.Policy))
		if err != nil {
			t.Errorf("%s: MinIO does not read the policy %s: %v", row.who, info.Policy, err)
			continue
		}
		var sees []string
		for _, b := range info.Buckets {
			access := ""
			if may.IsAllowed(policy.Args{AccountName: info.AccountName, Action: policy.GetObjectAction, BucketName: b.Name, ObjectName: "cat"}) {
				access += "r"
			}
			if may.IsAllowed(policy.Args{AccountName: info.AccountName, Action: policy.PutObjectAction, BucketName: b.Name, ObjectName: "cat"}) {
				access += "w"
			}
			if b.Access.Read != strings.Contains(access, "r") || b.Access.Write != strings.Contains(access, "w") || b.Created.IsZero() {
				t.Errorf("%s: %+v, and the policy allows %q", row.who, b, access)
			}
			sees = append(sees, b.Name+" "+access)
		}
		slices.Sort(sees)
		if !slices.Equal(sees, row.sees) {
			t.Errorf("%s sees %q, want %q", row.who, sees, row.sees)
		}
	}
}

// TestAConsolesSession signs in as the forks of MinIO's console do, and asks in their order what their pages show: the claims of
// the session token, which they read without a look at its signature, the account, buckets, users, groups and policies, and objects. They show no policy at all if they cannot read one.
func TestAConsolesSession(t *testing.T) {
	backend := startS3(t)
	s := startDoorward(t, backend...)
	host := strings.TrimPrefix(s.Gateway, "http://")
	root := signIn(t, s, s.AccessKeyID, s.SecretAccessKey)
	makeBucket(t, host, root, "photos")
	administers := client(t, host, root)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(administers.AddUser(t.Context(), "alice", "Alice-secret-1"))
	must(administers.AddCannedPolicy(t.Context(), "photos", []byte(readsPhotos)))
	//lint:ignore SA1019 older clients still make this call
	must(administers.SetPolicy(t.Context(), "photos", "alice", false))
	must(administers.UpdateGroupMembers(t.Context(), madmin.GroupAddRemove{Group: "devs", Members: []string{"alice"}}))

	for _, row := range []struct {
		name, secret  string
		pages, writes bool
	}{
		{s.AccessKeyID, s.SecretAccessKey, true, true},
		{"alice", "Alice-secret-1", false, false},
	} {
		as := signIn(t, s, row.name, row.secret)
		console := client(t, host, as)
		info, err := console.AccountInfo(t.Context(), madmin.AccountOpts{})
		must(err)
		may, err := policy.ParseConfig(bytes.NewReader(info.Policy))
		must(err)
		pages := may.IsAllowedActions("", "", map[string][]string{"username": {row.name}})
		for _, action := range []policy.AdminAction{policy.ListUsersAdminAction, policy.ListGroupsAdminAction} {
			if pages.Contains(policy.Action(action)) != row.pages {
				t.Errorf("%s: the page of %s is shown: %v", row.name, action, !row.pages)
			}
		}
		if len(info.Buckets) != 1 || info.Buckets[0].Name != "photos" {
			t.Errorf("%s sees the buckets %+v", row.name, info.Buckets)
		}
		users, err := console.ListUsers(t.Context())
		if (err == nil) != row.pages || row.pages && users["alice"].PolicyName != "photos" {
			t.Errorf("%s lists the users %+v, %v", row.name, users, err)
		}
		groups, err := console.ListGroups(t.Context())
		if (err == nil) != row.pages || row.pages && !slices.Equal(groups, []string{"devs"}) {
			t.Errorf("%s lists the groups %q, %v", row.name, groups, err)
		}
		policies, err := console.ListCannedPolicies(t.Context())
		if (err == nil) != row.pages || row.pages && (policies["photos"] == nil || policies["administrator"] == nil) {
			t.Errorf("%s lists the policies %s, %v", row.name, policies, err)
		}
		for name, document := range policies {
			if _, err := policy.ParseConfig(bytes.NewReader(document)); err != nil {
				t.Errorf("MinIO does not read the policy %s: %v", name, err)
			}
		}
		objects, err := minio.New(host, &minio.Options{Creds: as})
		must(err)
		_, err = objects.PutObject(t.Context(), "photos", "cat", strings.NewReader("meow"), 4, minio.PutObjectOptions{})
		if (err == nil) != row.writes {
			t.Errorf("%s uploads an object: %v", row.name, err)
		}
		if _, err := objects.StatObject(t.Context(), "photos", "cat", minio.StatObjectOptions{}); err != nil {
			t.Errorf("%s reads an object: %v", row.name, err)
		}
	}
}

// signIn gives the credentials of a session whose token consoles can read.
func signIn(t *testing.T, s store, name, secret string) *credentials.Credentials {
	t.Helper()
	session, err := credentials.NewSTSAssumeRole(s.Gateway, credentials.STSAssumeRoleOptions{AccessKey: name, SecretKey: secret, DurationSeconds: 12 * 3600})
	if err != nil {
		t.Fatal(err)
	}
	given, err := session.GetWithContext(nil)
	if err != nil {
		t.Fatalf("%s signs in: %v", name, err)
	}
	if _, _, err := jwt.NewParser().ParseUnverified(given.SessionToken, &jwt.MapClaims{}); err != nil {
		t.Fatalf("the claims of %s: %v", name, err)
	}
	return session
}

func client(t *testing.T, host string, as *credentials.Credentials) *madmin.AdminClient {
	t.Helper()
	c, err := madmin.NewWithOptions(host, &madmin.Options{Creds: as})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func makeBucket(t *testing.T, host string, as *credentials.Credentials, name string) {
	t.Helper()
	c, err := minio.New(host, &minio.Options{Creds: as})
	if err == nil {
		err = c.MakeBucket(t.Context(), name, minio.MakeBucketOptions{Region: "us-east-1"})
	}
	if err != nil {
		t.Fatalf("make the bucket %s: %v", name, err)
	}
}
