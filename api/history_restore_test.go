package api

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/doorward/doorward/api/history"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/seal"
)

// backup returns what a backup has of one thing, as the call takes it.
func (w *world) backup(of string) v1.BackupRecords {
	w.t.Helper()
	records, err := history.BackupOf(&wire.Snapshot{View: w.store.View()}, account, of)
	if err != nil {
		w.t.Fatal(err)
	}
	return v1.BackupRecords{ClusterID: "test", Of: of, Records: records}
}

// restore sends records with a valid MAC, even forged ones, to test the checks that follow authentication.
func (w *world) restore(by credentials, from v1.BackupRecords) answer {
	w.t.Helper()
	return w.restoreAsIs(by, w.withMAC(from))
}

func (w *world) restoreAsIs(by credentials, from v1.BackupRecords) answer {
	w.t.Helper()
	body, err := json.Marshal(from)
	if err != nil {
		w.t.Fatal(err)
	}
	return w.json(by, "POST", "/v1/cluster/restore", string(body))
}

func (w *world) mustRestore(by credentials, from v1.BackupRecords) answer {
	w.t.Helper()
	a := w.restore(by, from)
	if a.status != 200 {
		w.t.Fatalf("restore %s: %d %s", from.Of, a.status, a.body)
	}
	return a
}

// encryptWith has the store encrypt with another key, and open what former ones have encrypted.
func (w *world) encryptWith(key *seal.Root, former ...*seal.Root) *seal.Root {
	w.t.Helper()
	ring, err := seal.NewKeyring(key, former...)
	if err != nil {
		w.t.Fatal(err)
	}
	w.store.ring = ring
	k, _ := w.store.View().AccessKey(iam.AccessKeyID(w.root.id))
	secret, _ := w.store.SealSecret(k.ID, []byte(w.root.secret))
	w.propose(iam.Reseal{Secrets: []iam.Resealed{{Table: iam.TableAccessKeys, Name: w.root.id, Was: k.Secret, Now: secret}}})
	return key
}

// forget has the history begin now.
func (w *world) forget() { w.store.past = nil }

func TestAUserComesBackFromABackup(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	former := w.encryptWith(seal.NewRoot())
	key, service := w.alice()
	w.mustJSON(w.root, "PUT", "/v1/users/alice/limits", `{"requests_per_second":5}`)
	before, kept := w.must(w.root, "GetUser", "UserName", "alice").body, w.backup("user/alice")
	w.mustJSON(w.root, "DELETE", "/v1/users/alice?cascade=true", "")

	w.want(w.restore(w.root, kept), 409, "DeleteConflict") // the history has more
	w.forget()
	w.encryptWith(seal.NewRoot(), former)
	a := w.mustRestore(w.root, kept)
	if !strings.Contains(a.body, "are restored as disabled") {
		t.Errorf("the answer does not say that keys are disabled: %s", a.body)
	}
	if after := w.must(w.root, "GetUser", "UserName", "alice").body; cutRequest(after) != cutRequest(before) {
		t.Errorf("alice was\n%s\nand is\n%s", before, after)
	}
	if groups := w.must(w.root, "ListGroupsForUser", "UserName", "alice").text("GroupName"); groups != "staff" {
		t.Errorf("alice is in %q", groups)
	}
	w.want(w.call(key, "GetCallerIdentity"), 403, "InvalidClientTokenId")
	w.want(w.call(service, "GetCallerIdentity"), 403, "InvalidClientTokenId")
	k, _ := w.store.View().AccessKey(iam.AccessKeyID(key.id))
	if w.store.ring.Stale(k.Secret) {
		t.Error("the secret is encrypted with a former encryption key")
	}
	w.must(w.root, "UpdateAccessKey", "UserName", "alice", "AccessKeyId", key.id, "Status", "Active")
	w.arnOf(key)
	w.mustJSON(key, "PATCH", "/v1/service-accounts/"+service.id, `{"status":"Active"}`)
	w.arnOf(service)
}

// TestKeysOfAUserWhoIsThereStayAsTheyAre restores what a user may do, and not what has ended.
func TestKeysOfAUserWhoIsThereStayAsTheyAre(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	key, service := w.alice()
	kept := w.backup("user/alice")
	w.must(w.root, "DeleteAccessKey", "UserName", "alice", "AccessKeyId", key.id)
	w.must(w.root, "DeleteUserPolicy", "UserName", "alice", "PolicyName", "p0")
	w.must(w.root, "UntagUser", "UserName", "alice", "TagKeys.member.1", "team")
	w.propose(iam.UpdateUser{User: iam.Ref{Account: account, Kind: iam.KindUser, Name: "alice"}, Status: iam.Inactive})
	if a := w.mustRestore(w.root, kept); !strings.Contains(a.body, key.id+" is not restored") {
		t.Errorf("the answer does not name the key that has ended: %s", a.body)
	}
	u, _ := w.store.View().User(account, "alice")
	if len(u.Inline) != 1 || len(u.Tags) != 1 || u.Status != iam.Inactive {
		t.Errorf("alice has %d policies and %d tags, and is %v", len(u.Inline), len(u.Tags), u.Status)
	}
	if _, ok := w.store.View().AccessKey(iam.AccessKeyID(key.id)); ok {
		t.Error("the deleted key is back")
	}
	if sa, ok := w.store.View().ServiceAccount(iam.AccessKeyID(service.id)); !ok || sa.Status != iam.Active {
		t.Error("the service account is another one")
	}
}

// TestRestoreChecksReusedNames has names of the backup mean something else, or nothing, by now.
func TestRestoreChecksReusedNames(t *testing.T) {
	t.Parallel()
	trust := `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::000000000000:user/alice"},"Action":"sts:AssumeRole"}]}`
	for name, test := range map[string]struct {
		of, why string
		change  func(*world)
	}{
		"the group is gone": {"user/alice", "group/staff, which no longer exists", func(w *world) {
			w.must(w.root, "RemoveUserFromGroup", "GroupName", "staff", "UserName", "alice")
			w.must(w.root, "DeleteGroup", "GroupName", "staff")
		}},
		"the group is another one": {"user/alice", "group/staff, but that name now belongs to a different entity", func(w *world) {
			w.must(w.root, "RemoveUserFromGroup", "GroupName", "staff", "UserName", "alice")
			w.must(w.root, "DeleteGroup", "GroupName", "staff")
			w.must(w.root, "CreateGroup", "GroupName", "staff")
		}},
		"the user has another name": {"user/alice", "was renamed to user/alicia", func(w *world) {
			w.must(w.root, "UpdateUser", "UserName", "alice", "NewUserName", "alicia")
		}},
		"the user is another one": {"user/alice", "already exists", func(w *world) {
			w.mustJSON(w.root, "DELETE", "/v1/users/alice?cascade=true", "")
			w.must(w.root, "CreateUser", "UserName", "alice")
		}},
		"the role trusts another one": {"role/backup", "user/alice, but that name now belongs to a different entity", func(w *world) {
			w.mustJSON(w.root, "DELETE", "/v1/users/alice?cascade=true", "")
			w.must(w.root, "CreateUser", "UserName", "alice")
		}},
		"the bucket is another account's": {"bucket/photos", "belongs to another account", func(w *world) {
			made := w.mustJSON(w.root, "POST", "/v1/accounts", `{"name":"physics"}`)
			w.mustJSON(w.root, "PUT", "/v1/buckets/photos", `{"account":"`+made["id"].(string)+`"}`)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.alice()
			w.must(w.root, "CreateRole", "RoleName", "backup", "AssumeRolePolicyDocument", trust)
			w.propose(iam.PutBucket{Bucket: iam.Bucket{Name: "photos", Account: account}})
			kept := w.backup(test.of)
			test.change(w)
			w.forget()
			sum := w.store.View().Sum()
			if a := w.restore(w.root, kept); a.status != 409 || !strings.Contains(a.message, test.why) {
				t.Errorf("%d %s", a.status, a.body)
			}
			if w.store.View().Sum() != sum {
				t.Error("the store has changed")
			}
		})
	}
}

// TestRestoreAllowsNoPrivilegeEscalation has callers with a part of the permissions, and records that no backup has.
func TestRestoreAllowsNoPrivilegeEscalation(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.alice()
	made := w.mustJSON(w.root, "POST", "/v1/accounts", `{"name":"physics"}`)
	tenant := credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}
	bob := w.user("bob")
	alice, bobs, group := w.backup("user/alice"), w.backup("user/bob"), w.backup("group/staff")
	w.mustJSON(w.root, "DELETE", "/v1/users/alice?cascade=true", "")
	w.mustJSON(w.root, "DELETE", "/v1/users/bob?cascade=true", "")
	w.forget()
	const byHand = "iam:CreateUser iam:CreateAccessKey iam:PutUserPolicy iam:AttachUserPolicy iam:AddUserToGroup iam:TagUser"
	for i, may := range []string{byHand, "doorward:RestoreSnapshot", "doorward:RestoreSnapshot iam:CreateUser", "doorward:RestoreSnapshot " + strings.Replace(byHand, "iam:CreateAccessKey ", "", 1)} {
		w.want(w.restore(w.user("clerk-"+string(rune('a'+i)), allow(may, "*")), alice), 403, "AccessDenied")
	}
	w.want(w.restore(tenant, alice), 403, "AccessDenied")

	keyOfBob := readRecords(t, bobs)
	forged := func(of string, records ...iam.Changed) v1.BackupRecords {
		b, err := wire.AppendHistory(nil, iam.HistoryEntry{Index: 1, Time: iam.At(time.Now()), Changed: records})
		if err != nil {
			t.Fatal(err)
		}
		return v1.BackupRecords{ClusterID: "test", Of: of, Records: b}
	}
	other := alice
	other.ClusterID = "other"
	for name, from := range map[string]v1.BackupRecords{
		"another store":            other,
		"no records":               {ClusterID: "test", Of: "user/alice"},
		"bytes":                    {ClusterID: "test", Of: "user/alice", Records: []byte("alice")},
		"another name":             {ClusterID: "test", Of: "user/carol", Records: alice.Records},
		"the key of somebody else": forged("user/alice", append(readRecords(t, alice), keyOfBob...)...),
		"a user with a group":      forged("group/staff", append(readRecords(t, group), keyOfBob...)...),
		"settings":                 forged("settings", iam.Changed{Was: iam.Change{Settings: &iam.Settings{}}, Is: iam.Change{Settings: &iam.Settings{}}}),
	} {
		if a := w.restore(w.root, from); a.status != 400 {
			t.Errorf("%s: %d %s", name, a.status, a.body)
		}
	}
	if n := w.store.View().Held(account).Users; n != 4 {
		t.Errorf("there are %d users, not the clerks alone", n)
	}
	w.mustRestore(w.user("operator", allow("doorward:RestoreSnapshot "+byHand, "*")), alice)
	w.want(w.call(bob, "GetCallerIdentity"), 403, "InvalidClientTokenId")
}

func readRecords(t testing.TB, from v1.BackupRecords) []iam.Changed {
	t.Helper()
	all, _, err := wire.ReadHistory(from.Records)
	if err != nil || len(all) != 1 {
		t.Fatal(err, len(all))
	}
	return all[0].Changed
}

// TestPoliciesAndBucketsComeBackFromABackup restores what was changed, and what is gone.
func TestPoliciesAndBucketsComeBackFromABackup(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	arn := w.must(w.root, "CreatePolicy", "PolicyName", "reports", "PolicyDocument", allow("s3:GetObject", "arn:aws:s3:::reports/*")).text("Arn")
	document := `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::000000000000:root"},"Action":"s3:GetObject","Resource":"arn:aws:s3:::photos/*"}]}`
	w.propose(iam.PutBucket{Bucket: iam.Bucket{Name: "photos", Account: account, Policy: document}})
	w.must(w.root, "CreateGroup", "GroupName", "staff")
	policy, bucket, group := w.backup("policy/reports"), w.backup("bucket/photos"), w.backup("group/staff")
	w.must(w.root, "CreatePolicyVersion", "PolicyArn", arn, "PolicyDocument", allow("s3:*", "*"), "SetAsDefault", "true")
	w.propose(iam.DeleteBucket{Name: "photos"})
	id := w.must(w.root, "GetGroup", "GroupName", "staff").text("GroupId")
	w.must(w.root, "DeleteGroup", "GroupName", "staff")
	w.forget()
	for _, from := range []v1.BackupRecords{policy, bucket, group} {
		if a := w.mustRestore(w.root, from); strings.Contains(a.body, "without members") != (from.Of == "group/staff") {
			t.Errorf("%s: %s", from.Of, a.body)
		}
	}
	if v := w.must(w.root, "GetPolicy", "PolicyArn", arn).text("DefaultVersionId"); v != "v1" {
		t.Errorf("the default version is %s", v)
	}
	if b, ok := w.store.View().Bucket("photos"); !ok || b.Policy != document {
		t.Errorf("the bucket is %+v", b)
	}
	if now := w.must(w.root, "GetGroup", "GroupName", "staff").text("GroupId"); now != id {
		t.Errorf("the id of the group was %s and is %s", id, now)
	}
}

// TestABackupLetsNobodyIntoARole has a clerk of users bring records of somebody who signs in as a role.
func TestABackupLetsNobodyIntoARole(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const trust = `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"AWS":"000000000000"}}}`
	physics := w.withAccount("physics")
	w.must(w.root, "CreateRole", "RoleName", "admin", "AssumeRolePolicyDocument", trust)
	w.must(physics, "CreateRole", "RoleName", "admin", "AssumeRolePolicyDocument", trust)
	person := func(role *iam.Role) v1.BackupRecords {
		u := &iam.User{Account: account, Name: "ann", Path: "/", ID: role.ID + ":ann", Status: iam.Active, Role: role.ARN(), Person: iam.Person{Provider: "idp", Subject: "1"}}
		gone := iam.Change{Delete: &iam.Deletion{Table: iam.TableUsers, Account: account, Name: u.Name}}
		b, err := wire.AppendHistory(nil, iam.HistoryEntry{Index: 1, Changed: []iam.Changed{{Was: iam.Change{User: u}, Is: gone}}})
		if err != nil {
			t.Fatal(err)
		}
		return v1.BackupRecords{ClusterID: "test", Of: "user/ann", Records: b}
	}
	for a := range w.store.View().Accounts("") {
		foreign, _ := w.store.View().Role(a.ID, "admin")
		w.want(w.restore(w.root, person(foreign)), 404, "NoSuchEntity")
	}
	own, _ := w.store.View().Role(account, "admin")
	const ofUsers = "doorward:RestoreSnapshot iam:*User*"
	w.want(w.restore(w.user("clerk", allow(ofUsers, "*")), person(own)), 403, "AccessDenied")
	w.mustRestore(w.user("operator", allow(ofUsers+" iam:UpdateAssumeRolePolicy", "*")), person(own))
}

// TestRestoreRecoversChangedRecords compares whole records.
func TestRestoreRecoversChangedRecords(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.alice()
	w.user("ann")
	w.roleFor("admin", arnOf+"ann", "", allow("s3:*", "*"))
	w.must(w.root, "UpdateUser", "UserName", "ann", "NewUserName", "anna")
	w.mustJSON(w.root, "PUT", "/v1/users/alice/limits", `{"requests_per_second":5}`)
	arn := w.must(w.root, "CreatePolicy", "PolicyName", "drafts", "PolicyDocument", allow("s3:GetObject", "*")).text("Arn")
	w.must(w.root, "CreatePolicyVersion", "PolicyArn", arn, "PolicyDocument", allow("s3:PutObject", "*"))
	w.propose(iam.CreateGroup{Group: iam.Group{Account: account, Name: "pushed", Path: "/scim/", ID: "AGPAAAAAAAAAAAAAAAAAA", SCIM: &iam.SCIM{Name: "Pushed"}}})
	w.propose(iam.KeepPerson{User: iam.User{Account: account, Name: "jörg m", Path: "/ldap/", ID: "AIDAAAAAAAAAAAAAAAAAA", Status: iam.Active, DN: "uid=jörg m"}})
	role, _ := w.store.View().Role(account, "admin")
	proof := []iam.Tag{{Key: iam.ProviderTag, Value: "arn:aws:iam::000000000000:oidc-provider/idp"}, {Key: iam.SourceIdentityTag, Value: "idp:1"}}
	w.propose(iam.KeepPerson{User: iam.User{
		Account: account, Name: "eve-1", Path: "/oidc/", ID: role.ID + ":eve", Status: iam.Active, Role: role.ARN(), Person: iam.Person{Provider: "idp", Subject: "1"}, Tags: proof,
	}})
	var backups []v1.BackupRecords
	for _, of := range []string{"user/alice", "role/admin", "policy/drafts", "group/pushed", "user/jörg m", "user/eve-1"} {
		backups = append(backups, w.backup(of))
		w.mustRestore(w.root, w.backup(of))
	}

	tagger := w.user("tagger", allow("iam:TagUser", "*"))
	w.must(tagger, "TagUser", "UserName", "alice", "Tags.member.1.Key", "TEAM", "Tags.member.1.Value", "red")
	w.must(w.root, "UpdateUser", "UserName", "alice", "NewUserName", "Alice", "NewPath", "/guests/")
	w.mustJSON(w.root, "PUT", "/v1/users/alice/limits", `{"requests_per_second":9}`)
	w.must(w.root, "UpdateAssumeRolePolicy", "RoleName", "admin", "PolicyDocument", strings.Replace(role.Trust, arnOf+"anna", string(account), 1))
	w.must(w.root, "DeletePolicyVersion", "PolicyArn", arn, "VersionId", "v2")
	w.must(w.root, "CreatePolicyVersion", "PolicyArn", arn, "PolicyDocument", allow("s3:*", "*"), "SetAsDefault", "true")
	w.propose(iam.DeleteGroup{Group: iam.Ref{Account: account, Kind: iam.KindGroup, Name: "pushed"}})
	for _, name := range []string{"jörg m", "eve-1"} {
		w.propose(iam.DeleteUser{User: iam.Ref{Account: account, Kind: iam.KindUser, Name: name}, Cascade: true})
	}
	w.forget()
	for _, from := range backups {
		w.mustRestore(w.root, from)
		for _, x := range readRecords(t, from) {
			if x.Is.Delete == nil || x.Was.AccessKey != nil || x.Was.ServiceAccount != nil {
				continue
			}
			if diff := cmp.Diff(x.Was, w.store.View().Inverse(x.Is), cmpopts.EquateEmpty(), cmpopts.IgnoreFields(iam.Policy{}, "Next", "Updated")); diff != "" {
				t.Errorf("%s differs from the backup by\n%s", from.Of, diff)
			}
		}
	}
}
