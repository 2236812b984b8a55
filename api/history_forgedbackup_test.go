package api

import (
	"reflect"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/fsm"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
)

// withRecords returns a backup that has other records.
func withRecords(t testing.TB, from v1.BackupRecords, records []iam.Changed) v1.BackupRecords {
	t.Helper()
	var err error
	if from.Records, err = wire.AppendHistory(nil, iam.HistoryEntry{Index: 1, Changed: records}); err != nil {
		t.Fatal(err)
	}
	return from
}

// forgeEach changes each field in v, calls try with its name, and changes it back.
func forgeEach(t *testing.T, v reflect.Value, name string, try func(field string)) {
	was := reflect.New(v.Type()).Elem()
	was.Set(v)
	defer v.Set(was)
	switch {
	case v.Kind() == reflect.Struct:
		for field, value := range v.Fields() {
			forgeEach(t, value, name+"."+field.Name, try)
		}
		return
	case v.Kind() == reflect.Pointer:
		if v.IsNil() {
			v.Set(reflect.New(v.Type().Elem()))
		}
		forgeEach(t, v.Elem(), name, try)
		return
	case v.Kind() == reflect.Slice:
		for i := range v.Len() {
			forgeEach(t, v.Index(i), name, try)
		}
		v.Set(reflect.MakeSlice(v.Type(), 1-min(v.Len(), 1), 1))
	case v.Kind() == reflect.String:
		text := v.String() // some of these are valid as a name, a path, a document
		for _, other := range []string{strings.ToUpper(text), text + "x/", text + " "} {
			v.SetString(other)
			try(name)
		}
		v.SetString(text + "x")
	case v.Kind() == reflect.Bool:
		v.SetBool(!v.Bool())
	case v.CanInt():
		v.SetInt(v.Int() + 1)
	case v.CanUint():
		v.SetUint(v.Uint() + 1)
	default:
		t.Fatalf("%s is a %s, which the test cannot change", name, v.Kind())
	}
	try(name)
}

// TestAForgedBackupChangesNoField has a caller who may restore, and may do nothing by hand. New fields are tried too.
func TestAForgedBackupChangesNoField(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.alice()
	const names = `"Principal":{"AWS":"arn:aws:iam::000000000000:user/alice"}`
	w.must(w.root, "CreateRole", "RoleName", "admin", "AssumeRolePolicyDocument", `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"sts:AssumeRole",`+names+`}}`)
	arn := w.must(w.root, "CreatePolicy", "PolicyName", "drafts", "PolicyDocument", allow("s3:GetObject", "*")).text("Arn")
	w.must(w.root, "CreatePolicyVersion", "PolicyArn", arn, "PolicyDocument", allow("s3:PutObject", "*"))
	w.propose(iam.PutBucket{Bucket: iam.Bucket{Name: "photos", Account: account, Policy: `{"Statement":{"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::photos/*",` + names + `}}`}})
	clerk := w.user("clerk", allow("doorward:RestoreSnapshot", "*"))

	for _, of := range []string{"user/alice", "group/staff", "role/admin", "policy/drafts", "bucket/photos"} {
		from := w.backup(of)
		records := readRecords(t, from)
		w.mustRestore(clerk, from) // so the call itself is allowed
		for _, record := range reflect.ValueOf(records[0].Was).Fields() {
			if record.IsNil() {
				continue
			}
			forgeEach(t, record.Elem(), of, func(field string) {
				if u := records[0].Was.User; u != nil && u.Role != "" {
					u.Role = "arn:aws:iam::000000000000:role/admin" // records have room for nothing else
				}
				before := w.store.View().Inverse(records[0].Is)
				a := w.restore(clerk, withRecords(t, from, records))
				if diff := cmp.Diff(before, w.store.View().Inverse(records[0].Is)); diff != "" || a.status >= 500 {
					t.Errorf("%s: %d, and the record has changed by\n%s", field, a.status, diff)
				}
			})
		}
	}
}

// TestABackupGivesNoAccessByTheDirectory brings records that are gone back with the DN of a directory entry.
func TestABackupGivesNoAccessByTheDirectory(t *testing.T) {
	t.Parallel()
	const dn = "cn=admins,dc=example,dc=org"
	for _, c := range []struct {
		of, needs string
		forge     func(iam.Change)
	}{
		{"user/ann", "iam:AttachUserPolicy", func(c iam.Change) { c.User.DN = dn }},
		{"group/team", "iam:AddUserToGroup", func(c iam.Change) { c.Group.DN = dn }},
	} {
		t.Run(c.of, func(t *testing.T) {
			w := newWorld(t)
			w.must(w.root, "CreateUser", "UserName", "ann")
			w.must(w.root, "CreateGroup", "GroupName", "team")
			from := w.backup(c.of)
			w.must(w.root, "DeleteUser", "UserName", "ann")
			w.must(w.root, "DeleteGroup", "GroupName", "team")
			w.forget()
			records := readRecords(t, from)
			c.forge(records[0].Was)
			const creates = "doorward:RestoreSnapshot iam:CreateUser iam:CreateGroup"
			w.want(w.restore(w.user("clerk", allow(creates, "*")), withRecords(t, from, records)), 403, "AccessDenied")
			w.mustRestore(w.user("operator", allow(creates+" "+c.needs, "*")), withRecords(t, from, records))
		})
	}
}

func TestABackupGivesARoleNoPOSIXIDs(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.must(w.root, "CreateRole", "RoleName", "admin", "AssumeRolePolicyDocument", `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"AWS":"000000000000"}}}`)
	from := w.backup("role/admin")
	w.must(w.root, "DeleteRole", "RoleName", "admin")
	w.forget()
	records := readRecords(t, from)
	records[0].Was.Role.POSIX = &iam.POSIX{UID: 0, GID: 0}
	w.want(w.restore(w.root, withRecords(t, from, records)), 400, "ValidationError")
	w.mustRestore(w.root, from)
}

// forged returns the backup of a thing with other contents.
func (w *world) forged(from v1.BackupRecords, forge func(records []iam.Changed)) v1.BackupRecords {
	w.t.Helper()
	records := readRecords(w.t, from)
	forge(records)
	return withRecords(w.t, from, records)
}

// neverThere returns the backup of a user, group, role or policy that the store never had.
func (w *world) neverThere(c iam.Change) v1.BackupRecords {
	w.t.Helper()
	table, account, name := state.KeyOf(c)
	gone := iam.Change{Delete: &iam.Deletion{Table: table, Account: account, Name: name}}
	return withRecords(w.t, v1.BackupRecords{ClusterID: "test", Of: table.Noun() + "/" + name}, []iam.Changed{{Was: c, Is: gone}})
}

// TestABackupHasNamesAndIDsAsCallsGiveThem tries those by which policies, approvers and limits would take a user for somebody else.
func TestABackupHasNamesAndIDsAsCallsGiveThem(t *testing.T) {
	t.Parallel()
	const unused = "AIDAAAAAAAAAAAAAAAAAA"
	w := newWorld(t)
	w.alice()
	w.roleFor("admin", "000000000000", "")
	role, _ := w.store.View().Role(account, "admin")
	group, _ := w.store.View().Group(account, "staff")
	user := func(path, name string, id iam.UniqueID) iam.Change {
		return iam.Change{User: &iam.User{Account: account, Path: path, Name: name, ID: id, Status: iam.Active}}
	}
	for name, c := range map[string]iam.Change{
		"the ARN of another user":           user("/al", "ice", unused+"1"),
		"a name with a slash":               user("/", "alice/docs", unused+"2"),
		"the name of the parent folder":     user("/", "..", unused+"3"),
		"the aws:userid of a role session":  user("/", "a", role.ID+":x"),
		"the aws:userid of the root user":   user("/", "b", iam.UniqueID(account)),
		"the id of a group":                 user("/", "c", group.ID),
		"the limits of another user":        user("/", "d", "AIDA"+iam.UniqueID(strings.ToLower(string(w.idOf("alice")[4:])))),
		"a group with the id of a role":     {Group: &iam.Group{Account: account, Path: "/", Name: "e", ID: role.ID}},
		"a role with the ARN of another":    {Role: &iam.Role{Account: account, Path: "/ad", Name: "min", ID: "AROAAAAAAAAAAAAAAAAAA", Trust: role.Trust, MaxSession: 3600}},
		"a policy with a slash in its name": {Policy: &iam.Policy{Account: account, Path: "/", Name: "f/g", ID: "ANPAAAAAAAAAAAAAAAAAA", Default: 1, Next: 2, Versions: []iam.PolicyVersion{{Number: 1, Document: allow("s3:*", "*")}}}},
	} {
		if a := w.restore(w.root, w.neverThere(c)); a.status != 400 {
			t.Errorf("%s: %d %.100s", name, a.status, a.body)
		}
	}
	w.mustRestore(w.root, w.neverThere(user("/", "ann", unused)))
	w.want(w.restore(w.root, w.forged(w.backup("user/ann"), func(r []iam.Changed) { r[0].Was.User.Path = "/jo" })), 400, "ValidationError")
}

// TestABackupMovesNobodyOutOfReach asks for the permission on both paths, as UpdateUser and UpdateGroup do.
func TestABackupMovesNobodyOutOfReach(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.must(w.root, "CreateUser", "UserName", "ann", "Path", "/admins/")
	w.must(w.root, "CreateGroup", "GroupName", "team", "Path", "/admins/")
	backups := []v1.BackupRecords{w.backup("user/ann"), w.backup("group/team")}
	w.must(w.root, "UpdateUser", "UserName", "ann", "NewPath", "/guests/")
	w.must(w.root, "UpdateGroup", "GroupName", "team", "NewPath", "/guests/")
	restores, under := allow("doorward:RestoreSnapshot", "*"), func(path string) string { return allow("iam:Update*", "arn:aws:iam::*:*"+path+"*") }
	clerk, operator := w.user("clerk", restores, under("/guests/")), w.user("operator", restores, under("/guests/"), under("/admins/"))
	w.want(w.call(clerk, "UpdateUser", "UserName", "ann", "NewPath", "/admins/"), 403, "AccessDenied")
	for _, from := range backups {
		w.want(w.restore(clerk, from), 403, "AccessDenied")
		w.mustRestore(operator, from)
	}
}

// TestABackupSetsNoTagsOfTheStore tries the tags that say who has signed in, and where.
func TestABackupSetsNoTagsOfTheStore(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.user("ann")
	w.roleFor("admin", "000000000000", "")
	proof := []iam.Tag{{Key: iam.SourceIdentityTag, Value: "idp:boss"}}
	w.want(w.call(w.root, "TagUser", "UserName", "ann", "Tags.member.1.Key", proof[0].Key, "Tags.member.1.Value", "x"), 400, "InvalidInput")
	for _, from := range []v1.BackupRecords{
		w.forged(w.backup("user/ann"), func(r []iam.Changed) { r[0].Was.User.Tags = proof }),
		w.forged(w.backup("role/admin"), func(r []iam.Changed) { r[0].Was.Role.Tags = proof }),
		w.neverThere(iam.Change{User: &iam.User{Account: account, Path: "/", Name: "bob", ID: "AIDAAAAAAAAAAAAAAAAAA", Status: iam.Active, Tags: proof}}),
	} {
		w.want(w.restore(w.root, from), 400, "InvalidInput")
	}
}

// TestABackupTakesNoVersionNumberAhead adds a default version with the number that the next one would get.
func TestABackupTakesNoVersionNumberAhead(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	arn := w.must(w.root, "CreatePolicy", "PolicyName", "drafts", "PolicyDocument", allow("s3:*", "*")).text("Arn")
	from := w.forged(w.backup("policy/drafts"), func(r []iam.Changed) {
		p := r[0].Was.Policy
		p.Versions, p.Default = append(p.Versions, iam.PolicyVersion{Number: 2, Document: p.DefaultDocument()}), 2
	})
	w.want(w.restore(w.user("clerk", allow("doorward:RestoreSnapshot", "*")), from), 403, "AccessDenied")
	w.mustRestore(w.root, from)
	less := allow("s3:GetObject", "*")
	w.must(w.root, "CreatePolicyVersion", "PolicyArn", arn, "PolicyDocument", less, "SetAsDefault", "true")
	if p, _ := w.store.View().Policy(iam.ARN(arn)); p.DefaultDocument() != less {
		t.Errorf("the new version is not the default one: %+v", p.Versions)
	}
}

// TestABackupHidesNoPrincipal has policies shown with other names than those that count.
func TestABackupHidesNoPrincipal(t *testing.T) {
	t.Parallel()
	const vendor = "arn:aws:iam::111111111111:user/vendor"
	w := newWorld(t)
	w.user("ann")
	w.roleFor("admin", arnOf+"ann", "")
	document := `{"Statement":[{"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::photos/*","Principal":{"AWS":"` + arnOf + `ann"}}]}`
	w.propose(iam.PutBucket{Bucket: iam.Bucket{Name: "photos", Account: account, Policy: document, Named: fsm.NamesIn(document)}})
	disguise := iam.NamesOf([]iam.Named{{Written: vendor, Now: arnOf + "ann"}})

	w.restore(w.root, w.forged(w.backup("role/admin"), func(r []iam.Changed) { r[0].Was.Role.Trust += " "; r[0].Was.Role.Named = disguise }))
	if shown := w.must(w.root, "GetRole", "RoleName", "admin").body; strings.Contains(shown, "vendor") {
		t.Errorf("the role trusts ann, and is shown as %s", shown)
	}

	before, _ := w.store.View().Bucket("photos")
	w.restore(w.user("clerk", allow("doorward:RestoreSnapshot", "*")), w.forged(w.backup("bucket/photos"), func(r []iam.Changed) {
		b := r[0].Was.Bucket // with a statement of the store's own, which is taken out again
		b.Policy, b.Named = strings.TrimSuffix(document, "]}")+`,{"Sid":"DoorwardPublicAccessBlocknone"}]}`, nil
	}))
	if after, _ := w.store.View().Bucket("photos"); !cmp.Equal(before, after) {
		t.Errorf("the bucket has changed by\n%s", cmp.Diff(before, after))
	}
}

// TestAKeyOfABackupSignsForNobodyElse has the key of a service account name another one as its owner.
func TestAKeyOfABackupSignsForNobodyElse(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	_, alices := w.alice()
	ann := w.user("ann")
	made := w.mustJSON(ann, "POST", "/v1/service-accounts", `{}`)
	service := credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}
	from := w.forged(w.backup("user/ann"), func(records []iam.Changed) {
		for _, x := range records {
			if k := x.Was.AccessKey; k != nil && string(k.ID) == service.id {
				k.Owner.Name = alices.id
			}
		}
	})
	w.mustJSON(w.root, "DELETE", "/v1/users/ann?cascade=true", "")
	w.forget()
	a := w.restore(w.user("clerk", allow("doorward:RestoreSnapshot", "*"), allow("iam:*", arnOf+"ann")), from)
	w.want(a, 400, "ValidationError")
	if a.status == 200 {
		w.must(w.root, "UpdateAccessKey", "UserName", "ann", "AccessKeyId", ann.id, "Status", "Active")
		w.mustJSON(ann, "PATCH", "/v1/service-accounts/"+service.id, `{"status":"Active"}`)
		t.Errorf("the key signs as %q", w.arnOf(service))
	}
}
