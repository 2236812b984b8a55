package persontest

import (
	"fmt"
	"slices"

	"github.com/doorward/doorward/fsm"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
)

const (
	account = iam.FirstAccount
	tenant  = iam.AccountID("111111111111")
)

type failer interface {
	Fatalf(string, ...any)
}

// store is a state machine with the narrow view of a sidecar.
type store struct {
	failer
	machine *fsm.Machine
	sidecar *state.View
	index   iam.Index
	changes []iam.Change // of the last command
	unseen  []iam.Change // since the last check
}

func newStore(t failer, level uint16) *store {
	s := &store{failer: t, machine: fsm.New(), sidecar: state.NewNarrowBuilder().View(0)}
	s.do(iam.Initialize{ClusterID: "test", Epoch: 1, Account: account, RootKey: iam.AccessKey{ID: "AKIAROOT", Secret: iam.Sealed("x")}})
	s.do(iam.RaiseLevel{Level: level})
	s.do(iam.CreateAccount{Account: iam.Account{ID: tenant, Name: "tenant"}, RootKey: iam.AccessKey{ID: "AKIATENANT", Secret: iam.Sealed("x")}})
	return s
}

func (s *store) apply(c iam.Command) {
	s.index++
	entry, err := wire.AppendEntry(nil, iam.Envelope{Command: c, Actor: account.Root(), Time: iam.Time(s.index)})
	if err != nil {
		s.Fatalf("%v", err)
	}
	applied, err := s.machine.Apply([]fsm.Entry{{Index: s.index, Commands: [][]byte{entry}}})
	if err != nil || applied[0].Results[0].Err != nil {
		s.Fatalf("%T: %v, %+v", c, err, applied)
	}
	s.changes = applied[0].Changes
}

func (s *store) do(c iam.Command) {
	s.apply(c)
	s.unseen = append(s.unseen, s.changes...)
	s.sidecar = s.sidecar.Apply(s.index, slices.DeleteFunc(slices.Clone(s.changes), func(c iam.Change) bool { return !state.Told(c.Table()) }))
}

// marker denies the bucket no-NAME and allows the bucket ok-NAME, so that decisions show which holders have reached a credential.
func marker(name string) iam.InlinePolicy {
	const statement = `{"Effect":%q,"Action":"s3:ListBucket","Resource":"arn:aws:s3:::%s-%s"}`
	return iam.InlinePolicy{Name: "marker", Document: `{"Version":"2012-10-17","Statement":[` +
		fmt.Sprintf(statement, "Deny", "no", name) + "," + fmt.Sprintf(statement, "Allow", "ok", name) + "]}"}
}

func roleARN(in iam.AccountID, name string) iam.ARN {
	return (&iam.Role{Account: in, Name: name, Path: "/"}).ARN()
}

func (s *store) createRole(in iam.AccountID, name string) {
	s.do(iam.CreateRole{Role: iam.Role{Account: in, Name: name, Path: "/", ID: iam.UniqueID("AROA" + name), Trust: "{}", MaxSession: 3600, MappedOnly: true}})
}

func (s *store) createGroup(in iam.AccountID, name string, mappings ...iam.SSOMapping) {
	s.do(iam.CreateGroup{Group: iam.Group{Account: in, Name: name, Path: "/", ID: iam.UniqueID("AGPA" + name), SSO: mappings}})
}

// signIn identifies an SSO user. Every provider and account uses the same subjects and object IDs.
type signIn struct {
	account          iam.AccountID
	provider, person string
	client, role     string // the console's client is empty
}

func (in signIn) user(values []string, names ...iam.Claim) iam.User {
	person := iam.Person{Provider: in.provider, Subject: in.client + in.person}
	provider := iam.Provider{Account: in.account, URL: in.provider}
	return iam.User{
		Account: in.account, Name: in.provider + person.Subject + in.role, Path: "/", ID: iam.UniqueID("AROA" + in.role + ":s"),
		Role: roleARN(in.account, in.role), Person: person, OwnClient: in.client,
		Claims: append(names, iam.Claim{Name: "groups", Values: append([]string{"all"}, values...)}, iam.Claim{Name: iam.ObjectClaim, Values: []string{"oid-" + in.person}}),
		Tags:   []iam.Tag{{Key: iam.ProviderTag, Value: string(provider.ARN())}, {Key: iam.SourceIdentityTag, Value: in.provider + ":" + person.Subject}},
	}
}

func ref(kind iam.Kind, name string) iam.Ref {
	return iam.Ref{Account: account, Kind: kind, Name: name}
}

func (s *store) createUser(name string, scim *iam.SCIM) {
	s.do(iam.CreateUser{User: iam.User{Account: account, Name: name, Path: "/", ID: iam.UniqueID("AIDA" + name), SCIM: scim}})
}
