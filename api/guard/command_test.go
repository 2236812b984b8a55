package guard

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"testing"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

const tenant iam.AccountID = "111111111111"

// withTenant also has a second account with its root user.
var withTenant = before.Apply(2, []iam.Change{
	{Account: &iam.Account{ID: tenant, Status: iam.Active}},
	{AccessKey: &iam.AccessKey{ID: "AKIATENANT", Owner: iam.Ref{Account: tenant, Kind: iam.KindRoot}, Status: iam.Active}},
})

func requestBy(key iam.AccessKeyID) Request {
	who, _ := authz.Resolve(withTenant, key)
	return Request{
		Caller: Caller{KeyID: key, Account: who.Principal.Account, ARN: who.Principal.ARN, Identity: who}, Signer: who, View: withTenant, Now: 1,
		Parse: func(kind policy.Kind, text string) *policy.Document { return policy.ParseStored([]byte(text), kind) },
	}
}

// authorizeWithoutEffects returns the verdict on a command that changes no record.
func authorizeWithoutEffects(key iam.AccessKeyID, cmd iam.Command) error {
	_, err := Authorize(Input{Request: requestBy(key), Command: cmd, After: withTenant}, nil)
	return err
}

// Go cannot list the types that implement an interface, so this test reads the source of package iam.
func TestEveryCommandIsDeclared(t *testing.T) {
	declared := map[string]bool{}
	for command := range commands {
		declared[command.Name()] = true
	}
	paths, _ := filepath.Glob("../../iam/*.go")
	for _, path := range paths {
		source, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range regexp.MustCompile(`(?m)^func \((\w+)\) command\(\)`).FindAllStringSubmatch(string(source), -1) {
			if !declared[match[1]] {
				t.Errorf("add iam.%s to commands in api/guard/command.go: as byEffects if it only changes records, as needs(PERMISSION) if it also changes something else, or as internal if only the store proposes it", match[1])
			}
			delete(declared, match[1])
		}
	}
	if len(declared) > 0 {
		t.Errorf("not found in package iam: %v", slices.Sorted(maps.Keys(declared)))
	}
}

// The guard allows any caller to propose a command that is authorized by its effects and has none.
func TestCommandsThatAreAuthorizedByTheirEffectsChangeRecords(t *testing.T) {
	changesRecords := map[string]bool{"Batch": true, "Guarded": true, "Restore": true} // which contain commands or records
	paths, _ := filepath.Glob("../../fsm/testdata/*.txt")
	for _, path := range paths {
		transcript, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range regexp.MustCompile(`(?m)^(\w+).*\n( +count .*\n)? +[+-] `).FindAllSubmatch(transcript, -1) {
			changesRecords[string(match[1])] = true
		}
	}
	for command, rule := range commands {
		if rule == byEffects && !changesRecords[command.Name()] {
			t.Errorf("%v changes no record in fsm/testdata: add a transcript, or declare it as needs(PERMISSION) in command.go", command)
		}
	}
}

// undeclared is a command that the table does not have.
type undeclared struct{ iam.CreateUser }

func TestInternalAndUndeclaredCommandsAreDeniedEvenToTheRootUser(t *testing.T) {
	denied := []iam.Command{
		nil, undeclared{}, &iam.CreateUser{},
		iam.SkipIndexes{To: 1 << 40}, iam.PutRecords{}, iam.PutForwarded{}, iam.RecordLastUsed{}, iam.RecordFollowers{}, iam.RaiseLevel{}, iam.Recorded{Command: iam.CreateUser{}},
	}
	for command, rule := range commands {
		if rule == internal {
			denied = append(denied, reflect.Zero(command).Interface().(iam.Command))
		}
	}
	for name, wrap := range map[string]func(iam.Command) iam.Command{
		"alone":      func(c iam.Command) iam.Command { return c },
		"guarded":    func(c iam.Command) iam.Command { return iam.Guarded{Command: c} },
		"in a batch": func(c iam.Command) iam.Command { return iam.Batch{Commands: []iam.Command{iam.CreateUser{}, c}} },
		"in a guarded batch": func(c iam.Command) iam.Command {
			return iam.Guarded{Command: iam.Batch{Commands: []iam.Command{iam.CreateUser{}, c}}}
		},
	} {
		if err := authorizeWithoutEffects("AKIAROOT", wrap(iam.CreateUser{})); err != nil {
			t.Errorf("a declared command, %s: %v", name, err)
		}
		for _, cmd := range denied {
			if err := authorizeWithoutEffects("AKIAROOT", wrap(cmd)); !errors.Is(err, errNoRule) || CheckCommand(wrap(cmd)) == nil {
				t.Errorf("%T, %s: %v", cmd, name, err)
			}
		}
	}
}

func TestForgetNeedsItsPermissionAndStaysInTheAccount(t *testing.T) {
	for _, row := range []struct {
		name    string
		key     iam.AccessKeyID
		gone    iam.Forgotten
		allowed bool
	}{
		{"a user without a policy", "AKIAANN", iam.Forgotten{Account: account, Digest: "00"}, false},
		{"a tenant erases its own user", "AKIATENANT", iam.Forgotten{Account: tenant, Digest: "00"}, true},
		{"a tenant erases the operator's user", "AKIATENANT", iam.Forgotten{Account: account, Digest: "00"}, false},
		{"a tenant erases an account", "AKIATENANT", iam.Forgotten{Account: "222222222222"}, false},
		{"the operator erases an account", "AKIAROOT", iam.Forgotten{Account: "222222222222"}, true},
	} {
		forget := iam.Forget{Gone: []iam.Forgotten{row.gone}}
		for _, cmd := range []iam.Command{forget, iam.Batch{Commands: []iam.Command{forget}}} {
			if err := authorizeWithoutEffects(row.key, cmd); (err == nil) != row.allowed {
				t.Errorf("%s, as %T: %v", row.name, cmd, err)
			}
		}
	}
}

func TestAPermissionAppliesOnlyInItsScope(t *testing.T) {
	for permission, want := range map[string][2]bool{
		"doorward:ListUsage":     {true, true},
		"doorward:ChangeMembers": {true, false},
		"doorward:NeverDeclared": {false, false},
	} {
		for i, key := range []iam.AccessKeyID{"AKIAROOT", "AKIATENANT"} {
			r, q := requestBy(key), onAll(permission)
			if err, withoutAllow := r.check(&q), r.needNoDeny(q); (err == nil) != want[i] || (withoutAllow == nil) != want[i] {
				t.Errorf("%s for %s: %v, and where no Allow is needed: %v", permission, key, err, withoutAllow)
			}
		}
	}
}
