package fsm

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// TestPoliciesRememberWhomTheyName: a policy goes on with who is renamed, and not with who gets the name.
func TestPoliciesRememberWhomTheyName(t *testing.T) {
	const account = iam.FirstAccount
	r := Rehearse(state.Empty(), 1000)
	do := func(commands ...iam.Command) {
		t.Helper()
		if err := r.Do(commands...); err != nil {
			t.Fatal(err)
		}
	}
	arn := func(name string) iam.ARN { return account.Root()[:len(account.Root())-len("root")] + iam.ARN(name) }
	user := func(name, id string) iam.Command {
		return iam.CreateUser{User: iam.User{Account: account, Name: name, Path: "/", ID: iam.UniqueID(id)}}
	}
	of := func(kind iam.Kind, name string) iam.Ref { return iam.Ref{Account: account, Kind: kind, Name: name} }
	naming := func(arns ...iam.ARN) (document string, names *iam.Names) {
		var texts []string
		var list []iam.Named
		for _, a := range arns {
			texts, list = append(texts, `"`+string(a)+`"`), append(list, iam.Named{Written: a})
		}
		return `{"Statement":{"Effect":"Allow","Principal":{"AWS":[` + strings.Join(texts, ",") + `]},"Action":"sts:AssumeRole"}}`, iam.NamesOf(list)
	}
	role := func(name string, arns ...iam.ARN) iam.Command {
		document, names := naming(arns...)
		return iam.CreateRole{Role: iam.Role{Account: account, Name: name, Path: "/", ID: iam.UniqueID("AROA" + name), Trust: document, Named: names}}
	}
	holds := func(want ...iam.ARN) {
		t.Helper()
		document, _ := naming(want...)
		b, _ := r.View().Bucket("photos")
		reader, _ := r.View().Role(account, "reader")
		if b.Policy != document || reader.Trust != document {
			t.Errorf("got  %s\nand  %s\nwant %s", b.Policy, reader.Trust, document)
		}
	}
	do(iam.Initialize{ClusterID: "c", Account: account, RootKey: iam.AccessKey{ID: "ROOTKEY1", Secret: iam.Sealed("s")}})
	do(user("carl", "AIDACARL"), user("dora", "AIDADORA"), role("other"), role("reader", arn("user/carl"), arn("user/dora"), arn("role/other"), arn("user/nobody")))
	document, names := naming(arn("user/carl"), arn("user/dora"), arn("role/other"), arn("user/nobody"))
	do(iam.PutBucket{Bucket: iam.Bucket{Name: "photos", Account: account, Policy: document, Named: names}})

	do(iam.UpdateUser{User: of(iam.KindUser, "carl"), NewName: "carla", NewPath: "/eng/"}, user("carl", "AIDANEXT"), user("nobody", "AIDANOBODY"))
	holds(arn("user/eng/carla"), arn("user/dora"), arn("role/other"), arn("user/nobody"))
	do(iam.DeleteUser{User: of(iam.KindUser, "carla")}, iam.DeleteUser{User: of(iam.KindUser, "dora")}, iam.DeleteRole{Role: of(iam.KindRole, "other")}, user("dora", "AIDAAGAIN"))
	holds("AIDACARL", "AIDADORA", "AROAother", arn("user/nobody"))
	do(iam.DeleteUser{User: of(iam.KindUser, "nobody")}, user("nobody", "AIDALATER")) // got the name after the policy was saved
	holds("AIDACARL", "AIDADORA", "AROAother", "AIDANOBODY")

	do(iam.UpdateRole{Role: of(iam.KindRole, "reader"), Trust: `{"Statement":[]}`})
	if reader, _ := r.View().Role(account, "reader"); reader.Named != nil {
		t.Errorf("a policy that names nobody: %+v", reader.Named)
	}
}

// TestPoliciesOfBeforeRememberToo raises a store to the level from which policies remember whom they name.
func TestPoliciesOfBeforeRememberToo(t *testing.T) {
	const account = iam.FirstAccount
	const document = `{"Statement":{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::000000000000:user/ann"},"Action":"sts:AssumeRole"}}`
	r := Rehearse(state.Empty(), 1000)
	for _, c := range []iam.Command{
		iam.Initialize{ClusterID: "c", Account: account, RootKey: iam.AccessKey{ID: "ROOTKEY1", Secret: iam.Sealed("s")}},
		iam.CreateUser{User: iam.User{Account: account, Name: "ann", Path: "/", ID: "AIDAANN"}},
		iam.CreateRole{Role: iam.Role{Account: account, Name: "reader", Path: "/", ID: "AROAREADER", Trust: document}},
		iam.PutBucket{Bucket: iam.Bucket{Name: "photos", Account: account, Policy: document}},
		iam.RaiseLevel{Level: 10},
		iam.DeleteUser{User: iam.Ref{Account: account, Kind: iam.KindUser, Name: "ann"}},
	} {
		if err := r.Do(c); err != nil {
			t.Fatal(err)
		}
	}
	role, _ := r.View().Role(account, "reader")
	bucket, _ := r.View().Bucket("photos")
	if want := strings.Replace(document, "arn:aws:iam::000000000000:user/ann", "AIDAANN", 1); role.Trust != want || bucket.Policy != want {
		t.Errorf("got  %s\nand  %s\nwant %s", role.Trust, bucket.Policy, want)
	}
}

// TestTenantsOfBeforeKeepTheirBuckets raises stores to the level from which nobody's buckets are the operator's.
func TestTenantsOfBeforeKeepTheirBuckets(t *testing.T) {
	const tenant iam.AccountID = "111111111111"
	for _, from := range []uint16{0, 9} {
		r := Rehearse(state.Empty(), 1000)
		do := func(c iam.Command) {
			t.Helper()
			if err := r.Do(c); err != nil {
				t.Fatal(err)
			}
		}
		do(iam.Initialize{ClusterID: "c", Account: iam.FirstAccount, RootKey: iam.AccessKey{ID: "ROOTKEY1", Secret: iam.Sealed("s")}})
		if from > 0 {
			do(iam.RaiseLevel{Level: from})
			do(iam.CreateAccount{Account: iam.Account{ID: tenant, Name: "old"}, RootKey: iam.AccessKey{ID: "ROOTKEY2", Secret: iam.Sealed("s")}})
		}
		do(iam.RaiseLevel{Level: 10})
		if got := r.View().Has(iam.FlagSharedBuckets); got != (from > 0) {
			t.Fatalf("from level %d: shares buckets: %v", from, got)
		}
		if from == 0 {
			continue
		}
		do(iam.PutBucket{Bucket: iam.Bucket{Name: "theirs", Account: tenant}})
		do(iam.DeleteAccount{Account: tenant, Cascade: true})
		if b, ok := r.View().Bucket("theirs"); !ok || b.Account != iam.FirstAccount {
			t.Errorf("the bucket of a deleted account is open to the others: %+v", b)
		}
		do(iam.EndSharedBuckets{})
		if r.View().Has(iam.FlagSharedBuckets) {
			t.Error("the operator cannot end it")
		}
	}
}

// TestAnAccountGoesWithAllThatItNames: policies elsewhere that name several of its users change once.
func TestAnAccountGoesWithAllThatItNames(t *testing.T) {
	const first, gone iam.AccountID = iam.FirstAccount, "111111111111"
	r := Rehearse(state.Empty(), 1000)
	do := func(c iam.Command) {
		t.Helper()
		if err := r.Do(c); err != nil {
			t.Fatal(err)
		}
	}
	do(iam.Initialize{ClusterID: "c", Account: first, RootKey: iam.AccessKey{ID: "ROOTKEY1", Secret: iam.Sealed("s")}})
	do(iam.RaiseLevel{Level: 10})
	do(iam.CreateAccount{Account: iam.Account{ID: gone, Name: "gone"}, RootKey: iam.AccessKey{ID: "ROOTKEY2", Secret: iam.Sealed("s")}})
	var list []iam.Named
	document := `{"Statement":{"Effect":"Deny","Principal":{"AWS":[`
	for _, name := range []string{"ann", "bob"} {
		do(iam.CreateUser{User: iam.User{Account: gone, Name: name, Path: "/", ID: iam.UniqueID("AIDA" + name)}})
		arn := iam.ARN("arn:aws:iam::111111111111:user/" + name)
		list, document = append(list, iam.Named{Written: arn}), document+`"`+string(arn)+`",`
	}
	document = strings.TrimSuffix(document, ",") + `]},"Action":"s3:*","Resource":"*"}}`
	do(iam.PutBucket{Bucket: iam.Bucket{Name: "photos", Account: first, Policy: document, Named: iam.NamesOf(list)}})
	do(iam.PutBucket{Bucket: iam.Bucket{Name: "theirs", Account: gone, Policy: document, Named: iam.NamesOf(list)}})
	do(iam.DeleteAccount{Account: gone, Cascade: true})
	b, _ := r.View().Bucket("photos")
	if !strings.Contains(b.Policy, `["AIDAann","AIDAbob"]`) {
		t.Errorf("the policy of another account: %s", b.Policy)
	}
	if b, ok := r.View().Bucket("theirs"); !ok || b.Account != first || b.Policy != "" {
		t.Errorf("the bucket of the account, whose objects stay, is not the operator's alone: %+v", b)
	}
}
