package effect

import (
	"reflect"
	"slices"
	"strings"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/record"
	"github.com/doorward/doorward/iam/state"
)

// Reference is a user, group, role or policy that another record names. The name is folded, as in [state.KeyOf].
type Reference struct {
	Table   iam.Table
	Account iam.AccountID
	Name    string
}

// References returns the records that a record refers to by name, each once. A name can be reused for another record. The owner of a
// credential is not included, because the state machine checks its unique id.
func References(c iam.Change) (all []Reference) {
	r := recordIn(&c)
	if !r.IsValid() {
		return nil
	}
	for _, f := range columns[r.Type()] {
		if f.Refers == 0 || f.Aspect == Member && c.User.Role != "" { // the groups of an SSO user are derived
			continue
		}
		for _, name := range namesIn(r.Field(f.index)) {
			if to, ok := resolve(f.Refers, state.AccountOf(&c), name); ok && !slices.Contains(all, to) {
				all = append(all, to)
			}
		}
	}
	return all
}

// namesIn returns the names or ARNs in a field that refers to other records.
func namesIn(v reflect.Value) (all []string) {
	if names, ok := reflect.TypeAssert[*iam.Names](v); ok {
		for _, n := range names.All() {
			all = append(all, string(n.Now))
		}
		return all
	}
	if m, ok := reflect.TypeAssert[iam.SSOMapping](v); ok {
		return []string{string(m.Role)}
	}
	switch v.Kind() {
	case reflect.Slice:
		for i := range v.Len() {
			all = append(all, namesIn(v.Index(i))...)
		}
		return all
	case reflect.Struct: // an [iam.Until]
		return namesIn(v.FieldByName("Name"))
	}
	return []string{v.String()}
}

// resolve turns a name or ARN into a reference. It fails for an empty field, and for the unique id of a deleted principal.
func resolve(table iam.Table, account iam.AccountID, name string) (Reference, bool) {
	if !strings.HasPrefix(name, "arn:") {
		return Reference{table, account, iam.Fold(name)}, name != "" && table != record.Principals
	}
	arn := iam.ARN(name)
	if table == record.Principals {
		table = iam.TableUsers
		if strings.HasPrefix(arn.Resource(), "role/") {
			table = iam.TableRoles
		}
	}
	return Reference{table, arn.Account(), iam.Fold(name[strings.LastIndexByte(name, '/')+1:])}, true
}
