package state

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/record"
)

// TestEveryFieldCounts changes each field of each record alone and asks for
// another sum. The test of package record reports fields without a declaration.
func TestEveryFieldCounts(t *testing.T) {
	for field := range reflect.TypeFor[iam.Change]().Fields() {
		kind := field.Type.Elem()
		if field.Name == "Delete" || kind.Kind() != reflect.Struct {
			continue
		}
		record := reflect.New(kind).Interface()
		fill(reflect.ValueOf(record).Elem())
		base := viewOf(record)
		seen := 0
		eachLeaf(reflect.ValueOf(record).Elem(), kind.Name(), func(path string, leaf reflect.Value) {
			seen++
			if !isDeclared(kind, path) || strings.HasPrefix(path, "Limited.Written") { // which counts while it agrees with the limits
				return
			}
			old := reflect.New(leaf.Type()).Elem()
			old.Set(leaf)
			if change(leaf); path == "User.Role" { // which is summed in the place of the boundary, and has its value now
				change(leaf)
			}
			v := viewOf(record)
			if isShared := kind.Name() != "Settings" && kind.Name() != "Store"; !v.IsIntact() || isShared && base.IsIntact() { // a view copies those two
				t.Errorf("%s: IsIntact is %t for a new view, and %t after a write in place", path, v.IsIntact(), base.IsIntact())
			}
			switch {
			case v.Sum() == base.Sum() && v.SecretSum() == base.SecretSum():
				t.Errorf("%s does not count: add it to its record in package record", path)
			case leaf.Type() == reflect.TypeFor[iam.Sealed]() && v.Sum() != base.Sum():
				t.Errorf("%s counts in Sum, which sidecars must be able to compute", path)
			}
			leaf.Set(old)
		})
		if seen < kind.NumField() {
			t.Errorf("%s: only %d leaves were tried", kind.Name(), seen)
		}
		if viewOf(record).Sum() != base.Sum() {
			t.Fatalf("%s: the test did not put its record back", kind.Name())
		}
	}
}

// isDeclared reports whether the field that contains a leaf has a declaration.
func isDeclared(kind reflect.Type, path string) bool {
	_, declared := record.DeclarationOf(kind, strings.TrimRight(strings.Split(path, ".")[1], "[]"))
	return declared
}

func viewOf(record any) *View {
	var c iam.Change
	for i := range reflect.TypeFor[iam.Change]().NumField() {
		if f := reflect.ValueOf(&c).Elem().Field(i); f.Type() == reflect.TypeOf(record) {
			f.Set(reflect.ValueOf(record))
		}
	}
	return Empty().Apply(1, []iam.Change{c})
}

// excludes reports whether a field is never set together with the others of its record.
func excludes(record reflect.Type, field int) bool {
	name := record.Name() + "." + record.Field(field).Name
	return name == "User.Role" || name == "Controls.Deleted"
}

// fill gives every field a value, lists one item and pointers a target.
func fill(v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			if !excludes(v.Type(), i) {
				fill(v.Field(i))
			}
		}
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(v.Index(0))
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem())
	default:
		change(v)
	}
}

func eachLeaf(v reflect.Value, path string, do func(string, reflect.Value)) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			eachLeaf(v.Field(i), path+"."+v.Type().Field(i).Name, do)
		}
	case reflect.Slice:
		do(path, v)
		for i := range v.Len() {
			eachLeaf(v.Index(i), path+"[]", do)
		}
	case reflect.Pointer:
		do(path, v)
		eachLeaf(v.Elem(), path, do)
	default:
		do(path, v)
	}
}

// change gives v another value than it has.
func change(v reflect.Value) {
	switch v.Kind() {
	case reflect.String:
		v.SetString(v.String() + "x")
	case reflect.Bool:
		v.SetBool(!v.Bool())
	case reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		v.SetUint(v.Uint() + 1)
	case reflect.Int64:
		v.SetInt(v.Int() + 1)
	case reflect.Slice, reflect.Pointer:
		v.SetZero()
	default:
		panic("a kind of field that the test does not know: " + v.Type().String())
	}
}

// anyChange draws a change over few names, so that records are often replaced,
// removed and referred to.
func anyChange(t *rapid.T) iam.Change {
	name := rapid.SampledFrom([]string{"a", "A", "b", "C", "d"})
	id := iam.AccessKeyID(rapid.SampledFrom([]string{"K1", "K2", "K3", "k3"}).Draw(t, "id"))
	account := rapid.SampledFrom([]iam.AccountID{acct, "111122223333", "444455556666"}).Draw(t, "account")
	arn := rapid.Custom(func(t *rapid.T) iam.ARN { return iam.ARN("arn:" + name.Draw(t, "policy")) })
	ref := iam.Ref{Account: account, Kind: iam.Kind(rapid.IntRange(1, 5).Draw(t, "kind")), Name: name.Draw(t, "of")}
	expires := iam.Time(rapid.IntRange(0, 5).Draw(t, "expires"))
	some := rapid.SliceOfNDistinct(name, 0, 3, iam.Fold)
	arns := rapid.SliceOfNDistinct(arn, 0, 3, rapid.ID)
	boundary := rapid.SampledFrom([]iam.ARN{"", "arn:a", "arn:b"}).Draw(t, "boundary")
	own := name.Draw(t, "name")
	switch table := iam.Table(rapid.IntRange(1, 2*int(iam.LastTable)).Draw(t, "table")); table {
	case iam.TableUsers:
		return iam.Change{User: &iam.User{Account: account, Name: own, Groups: some.Draw(t, "groups"), Attached: arns.Draw(t, "attached"), Boundary: boundary}}
	case iam.TableGroups:
		return iam.Change{Group: &iam.Group{Account: account, Name: own, Attached: arns.Draw(t, "attached")}}
	case iam.TableRoles:
		return iam.Change{Role: &iam.Role{Account: account, Name: own, Attached: arns.Draw(t, "attached"), Boundary: boundary}}
	case iam.TablePolicies:
		return iam.Change{Policy: &iam.Policy{Account: account, Name: own}}
	case iam.TableAccessKeys:
		return iam.Change{AccessKey: &iam.AccessKey{ID: id, Owner: ref, Secret: iam.Sealed(own)}}
	case iam.TableServiceAccounts:
		return iam.Change{ServiceAccount: &iam.ServiceAccount{Key: id, Account: account, Parent: own}}
	case iam.TableSessions:
		return iam.Change{Session: &iam.Session{Key: id, Parent: ref, Expires: expires, Secret: iam.Sealed(own), PolicyARNs: arns.Draw(t, "session policies")}}
	case iam.TableBuckets:
		return iam.Change{Bucket: &iam.Bucket{Name: own, Account: account}}
	case iam.TableSettings:
		return iam.Change{Settings: &iam.Settings{PolicySize: uint32(expires)}}
	case iam.TableStore:
		return iam.Change{Store: &iam.Store{ClusterID: own}}
	case iam.TableProviders:
		return iam.Change{Provider: &iam.Provider{Account: account, URL: own}}
	case iam.TableEnrolments:
		return iam.Change{Enrolment: &iam.Enrolment{ID: own, Used: expires}}
	case iam.TableAuthorities:
		return iam.Change{Authority: &iam.Authority{Fingerprint: own, Signing: expires, Key: iam.Sealed(id)}}
	case iam.TableLevels:
		return iam.Change{Level: &iam.Level{Number: uint16(expires)}}
	case iam.TableControls:
		return iam.Change{Controls: &iam.Controls{Account: account, Disabled: expires > 2}}
	case iam.TableLimits:
		return iam.Change{Limited: &iam.Limited{Name: own, Limits: iam.Limits{Requests: uint64(expires)}}}
	case iam.TableFlags:
		return iam.Change{Flag: new(iam.Flag("flag-" + own))}
	default:
		return iam.Change{Delete: &iam.Deletion{Table: table - iam.LastTable, Account: account, Name: rapid.SampledFrom([]string{own, string(id)}).Draw(t, "gone")}}
	}
}

// TestViewAgreesWithMaps applies random changes one view after the other and
// compares every view with plain maps, every index with a full scan, and every
// sum with that of a view built at once from the content.
func TestViewAgreesWithMaps(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		model := map[string]iam.Change{}
		v := Empty()
		for i := range rapid.IntRange(1, 40).Draw(t, "steps") {
			changes := rapid.SliceOfN(rapid.Custom(anyChange), 0, 4).Draw(t, "changes")
			for _, c := range changes {
				remember(model, c)
			}
			before := v
			v = v.Apply(iam.Index(i+1), changes)
			checkContent(t, v, model)
			checkIndexes(t, v)
			checkSums(t, v)
			checkIndexes(t, before)
			checkSums(t, before)
		}
	})
}

func remember(model map[string]iam.Change, c iam.Change) {
	table, account, name := KeyOf(c)
	k := fmt.Sprint(table, "/", account, "/", name)
	if c.Delete != nil {
		delete(model, k)
	} else {
		model[k] = c
	}
}

func checkContent(t *rapid.T, v *View, model map[string]iam.Change) {
	n := 0
	for c := range v.All() {
		table, account, name := KeyOf(c)
		want, ok := model[fmt.Sprint(table, "/", account, "/", name)]
		if !ok && (table == iam.TableSettings || table == iam.TableStore) {
			continue
		}
		n++
		if !reflect.DeepEqual(c, want) {
			t.Fatalf("%v %s/%s = %+v, want %+v", table, account, name, c, want)
		}
	}
	if n != len(model) {
		t.Fatalf("view has %d records, want %d", n, len(model))
	}
}

func checkIndexes(t *rapid.T, v *View) {
	members, uses, bounds := 0, 0, 0
	for c := range v.All() {
		switch {
		case c.User != nil:
			members += len(c.User.Groups)
			for _, g := range c.User.Groups {
				must(t, contains(v.MembersOf(c.User.Account, g), c.User), "MembersOf(%s) lacks %s", g, c.User.Name)
			}
			checkUses(t, v, c.User.Ref(), c.User.Attached, c.User.Boundary)
			found, _ := v.UserWithID(c.User.Account, c.User.ID)
			must(t, found != nil && found.ID == c.User.ID, "UserWithID(%s) is %v", c.User.ID, found)
			uses += len(c.User.Attached) + 1
			bounds += min(1, len(c.User.Boundary))
		case c.Group != nil:
			checkUses(t, v, c.Group.Ref(), c.Group.Attached, "")
			uses += len(c.Group.Attached)
		case c.Role != nil:
			checkUses(t, v, c.Role.Ref(), c.Role.Attached, c.Role.Boundary)
			uses += len(c.Role.Attached)
			bounds += min(1, len(c.Role.Boundary))
		case c.AccessKey != nil:
			must(t, contains(v.KeysOf(c.AccessKey.Owner), c.AccessKey), "KeysOf lacks %s", c.AccessKey.ID)
		case c.ServiceAccount != nil:
			must(t, contains(v.ServiceAccountsOf(c.ServiceAccount.Account, c.ServiceAccount.Parent), c.ServiceAccount), "ServiceAccountsOf lacks %s", c.ServiceAccount.Key)
			must(t, !contains(v.ServiceAccountsBehind(c.ServiceAccount.Account, c.ServiceAccount.Parent, c.ServiceAccount.Key), c.ServiceAccount), "ServiceAccountsBehind %s has it", c.ServiceAccount.Key)
			must(t, contains(v.ServiceAccountsBehind(c.ServiceAccount.Account, c.ServiceAccount.Parent, ""), c.ServiceAccount), "ServiceAccountsBehind lacks %s", c.ServiceAccount.Key)
		case c.Session != nil:
			uses += len(c.Session.PolicyARNs)
			for _, arn := range c.Session.PolicyARNs {
				must(t, contains(v.SessionsUsing(arn), c.Session), "SessionsUsing(%s) lacks %s", arn, c.Session.Key)
			}
			must(t, contains(v.SessionsOf(c.Session.Parent), c.Session), "SessionsOf lacks %s", c.Session.Key)
			must(t, !contains(v.SessionsBehind(c.Session.Parent, c.Session.Key), c.Session), "SessionsBehind %s has it", c.Session.Key)
			must(t, contains(v.SessionsBehind(c.Session.Parent, c.Session.Key[:len(c.Session.Key)-1]), c.Session), "SessionsBehind lacks %s", c.Session.Key)
			must(t, contains(v.Expiring(c.Session.Expires), c.Session), "Expiring lacks %s", c.Session.Key)
			must(t, !contains(v.Expiring(c.Session.Expires-1), c.Session), "Expiring has %s too early", c.Session.Key)
		}
	}
	checkBuckets(t, v)
	held := newHeldIndex()
	held.fill(v)
	sameTree(t, "numbers of accounts", indexesOf(v).held.accounts, held.accounts)
	must(t, indexesOf(v).membersByGroup.members.Len() == members, "member index has %d entries, want %d", indexesOf(v).membersByGroup.members.Len(), members)
	must(t, indexesOf(v).entitiesByPolicy.uses.Len() == uses+bounds, "use index has %d entries, want %d", indexesOf(v).entitiesByPolicy.uses.Len(), uses+bounds)
	must(t, indexesOf(v).keysByOwner.records.Len() == v.Len(iam.TableAccessKeys), "key index has %d entries", indexesOf(v).keysByOwner.records.Len())
	must(t, indexesOf(v).accountsByParent.records.Len() == v.Len(iam.TableServiceAccounts), "service account index has %d entries", indexesOf(v).accountsByParent.records.Len())
	must(t, indexesOf(v).sessionsByParent.records.Len() == v.Len(iam.TableSessions), "session index has %d entries", indexesOf(v).sessionsByParent.records.Len())
	must(t, indexesOf(v).sessionsByExpiry.records.Len() == v.Len(iam.TableSessions), "expiry index has %d entries", indexesOf(v).sessionsByExpiry.records.Len())
}

// checkBuckets compares the buckets of each account, from each name on, with those of all accounts.
func checkBuckets(t *rapid.T, v *View) {
	for _, account := range []iam.AccountID{acct, "111122223333", "444455556666", "999999999999"} {
		for _, after := range []string{"", "A", "a", "aa", "b", "d"} {
			var want []*iam.Bucket
			for b := range v.Buckets(after) {
				if b.Account == account {
					want = append(want, b)
				}
			}
			got := slices.Collect(v.BucketsWithin(account, after))
			must(t, slices.Equal(got, want), "BucketsWithin(%s, %q) = %v, want %v", account, after, got, want)
		}
	}
	must(t, indexesOf(v).bucketsByAccount.records.Len() == v.Len(iam.TableBuckets), "bucket index has %d entries", indexesOf(v).bucketsByAccount.records.Len())
}

// checkHolders compares what knows the holders of a policy in one account with all of them.
func checkHolders(t *rapid.T, v *View, arn iam.ARN, ref iam.Ref) {
	all := slices.Collect(v.AttachedTo(arn, ref.Account))
	n, _ := v.Uses(arn, ref.Account)
	must(t, n == len(all), "Uses(%s) counts %d, want %d", arn, n, len(all))
	behind := all[slices.Index(all, ref)+1:]
	if end := slices.IndexFunc(behind, func(r iam.Ref) bool { return r.Kind != ref.Kind }); end >= 0 {
		behind = behind[:end]
	}
	got := slices.Collect(v.AttachedBehind(arn, ref))
	must(t, slices.Equal(got, behind), "AttachedBehind(%s, %v) = %v, want %v", arn, ref, got, behind)
}

func checkUses(t *rapid.T, v *View, ref iam.Ref, attached []iam.ARN, boundary iam.ARN) {
	for _, arn := range attached {
		found := false
		for r := range v.AttachedTo(arn, "") {
			found = found || r == ref
		}
		must(t, found, "AttachedTo(%s) lacks %v", arn, ref)
		checkHolders(t, v, arn, ref)
	}
	if boundary != "" {
		found := false
		for r := range v.BoundaryOf(boundary, "") {
			found = found || r == ref
		}
		must(t, found, "BoundaryOf(%s) lacks %v", boundary, ref)
	}
}

func checkSums(t *rapid.T, v *View) {
	b := NewBuilder()
	for c := range v.All() {
		b.Add([]iam.Change{c})
	}
	built := b.View(v.Index())
	must(t, built.Sum() == v.Sum(), "sum %v, built at once %v", v.Sum(), built.Sum())
	must(t, built.SecretSum() == v.SecretSum(), "sum of secrets %v, built at once %v", v.SecretSum(), built.SecretSum())
	var total Sum
	for i := range Buckets {
		total = total.Add(v.BucketSum(i))
	}
	for _, e := range v.extensions {
		total = total.Sub(e.sum)
	}
	must(t, total == v.Sum(), "buckets add up to %v, not %v", total, v.Sum())
}

func contains[R any](seq func(func(*R) bool), want *R) bool {
	for r := range seq {
		if r == want {
			return true
		}
	}
	return false
}

func must(t *rapid.T, ok bool, format string, args ...any) {
	if !ok {
		t.Fatalf(format, args...)
	}
}

func TestDamageIsDetectedWhereverItIs(t *testing.T) {
	ann := func() iam.Change { return iam.Change{User: &iam.User{Account: acct, Name: "ann"}} }
	for name, damage := range map[string]func(*View) *View{
		"a list of the settings is written to": func(v *View) *View {
			v.Settings().GuardRails[0][0] = "edited"
			return v
		},
		"a damaged record is replaced": func(v *View) *View {
			u, _ := v.User(acct, "ann")
			u.Created++
			return v.Apply(2, []iam.Change{ann()})
		},
		"a bit of the sum flips": func(v *View) *View {
			v.public.total[1] ^= 1
			return v
		},
		"a bit of a bucket's sum flips": func(v *View) *View {
			i := BucketOf(ann())
			v.public.chunks[i/bucketsPerChunk][i%bucketsPerChunk][0] ^= 1
			return v
		},
		"a bit of a level's sum flips": func(v *View) *View {
			b := v.Edit()
			b.editExtension(iam.BaseLevel + 1).sum[0] ^= 1
			return b.View(2)
		},
	} {
		v := Empty().Apply(1, []iam.Change{ann(), {Settings: &iam.Settings{GuardRails: [][]string{{"stored"}}}}})
		if !v.IsIntact() {
			t.Fatal("a new view is not intact")
		}
		if damage(v).IsIntact() {
			t.Errorf("%s: the view passes", name)
		}
	}
}
