package effect

import (
	"reflect"

	"github.com/doorward/doorward/iam"
)

// class determines how a change to a field of a record is detected. A field without a class cannot be set or changed: it yields
// [Undeclared], which no rule allows.
type class uint8

const (
	compared    class = iota + 1 // every change yields an effect of a specific kind
	fixed                        // set when the record is created; a later change yields [Undeclared]
	renamed                      // like fixed, except that it follows the rename of the user that it names
	bookkeeping                  // no authorization depends on it
)

// field declares one field of a record.
type field struct {
	class class
	// refers, if set, is the table of the records that the field names. Principals are users or roles.
	refers iam.Table
}

// principals represents the tables of users and roles in [field].
const principals iam.Table = 254

var (
	isCompared    = field{class: compared}
	isFixed       = field{class: fixed}
	isRenamed     = field{class: renamed}
	isBookkeeping = field{class: bookkeeping}
)

// refersTo declares a compared field that names records of a table.
func refersTo(table iam.Table) field { return field{compared, table} }

// fields declares every field of every record.
var fields = map[reflect.Type]map[string]field{
	reflect.TypeFor[iam.User](): {
		"Account": isFixed, "Name": isCompared, "Path": isCompared, "ID": isCompared, "Created": isFixed, "Status": isCompared,
		"Tags": isCompared, "POSIX": isCompared, "Inline": isCompared, "Origin": isCompared, "SCIM": isCompared,
		"DN": isCompared, "Left": isCompared, "Person": isCompared, "SignedIn": isCompared,
		"Groups": refersTo(iam.TableGroups), "GroupsUntil": refersTo(iam.TableGroups), "Role": refersTo(iam.TableRoles),
		"Attached": refersTo(iam.TablePolicies), "AttachedUntil": refersTo(iam.TablePolicies), "Boundary": refersTo(iam.TablePolicies),
	},
	reflect.TypeFor[iam.Group](): {
		"Account": isFixed, "Name": isCompared, "Path": isCompared, "ID": isFixed, "Created": isFixed,
		"Inline": isCompared, "Origin": isCompared, "DN": isCompared, "SCIM": isCompared,
		"Attached": refersTo(iam.TablePolicies), "AttachedUntil": refersTo(iam.TablePolicies),
	},
	reflect.TypeFor[iam.Role](): {
		"Account": isFixed, "Name": isFixed, "Path": isFixed, "ID": isFixed, "Created": isFixed, "Description": isCompared,
		"Trust": isCompared, "MaxSession": isCompared, "Tags": isCompared, "Inline": isCompared, "POSIX": isCompared, "Origin": isCompared,
		"Attached": refersTo(iam.TablePolicies), "AttachedUntil": refersTo(iam.TablePolicies), "Boundary": refersTo(iam.TablePolicies),
		"Named": refersTo(principals),
	},
	reflect.TypeFor[iam.Policy](): {
		"Account": isFixed, "Name": isFixed, "Path": isFixed, "ID": isFixed, "Description": isFixed, "Created": isFixed, "Builtin": isFixed,
		"Versions": isCompared, "Default": isCompared, "Tags": isCompared, "Origin": isCompared, "Updated": isBookkeeping, "Next": isBookkeeping,
	},
	reflect.TypeFor[iam.AccessKey](): {
		"ID": isFixed, "Owner": isRenamed, "Password": isFixed, "Secret": isCompared, "Status": isCompared, "Expires": isCompared,
		"Created": isCompared, "LastUsed": isBookkeeping, "LastAPI": isBookkeeping,
	},
	reflect.TypeFor[iam.ServiceAccount](): {
		"Account": isFixed, "Parent": isRenamed, "Key": isFixed, "Created": isCompared, "Description": isCompared, "Policy": isCompared,
		"Status": isCompared, "Expires": isCompared, "Origin": isCompared, "Label": isCompared,
	},
	reflect.TypeFor[iam.Session](): {
		"Key": isFixed, "Secret": isFixed, "Kind": isFixed, "Parent": isRenamed, "ParentID": isFixed, "Name": isFixed, "Policies": isFixed,
		"PolicyARNs": isFixed, "Tags": isFixed, "TransitiveTags": isFixed, "SourceIdentity": isFixed, "Chained": isFixed, "Issuer": isFixed,
		"Issued": isFixed, "Expires": isFixed, "Person": isFixed,
	},
	reflect.TypeFor[iam.Bucket](): {
		"Name": isFixed, "Account": isCompared, "Policy": isCompared, "CreateRequest": isCompared, "Named": refersTo(principals),
	},
	reflect.TypeFor[iam.Provider](): {
		"Account": isFixed, "URL": isFixed, "Created": isFixed,
		"ClientIDs": isCompared, "Thumbprints": isCompared, "Tags": isCompared, "SignIn": isCompared, "Pending": isCompared,
		"POSIX": isCompared, "MFA": isCompared,
	},
	reflect.TypeFor[iam.InstanceProfile](): {
		"Account": isFixed, "Name": isFixed, "Path": isFixed, "ID": isFixed, "Created": isFixed, "Tags": isCompared, "Role": refersTo(iam.TableRoles),
	},
	reflect.TypeFor[iam.Account](): {
		"ID": isFixed, "Created": isFixed,
		"Name": isCompared, "Email": isCompared, "Status": isCompared, "Alias": isCompared, "Quotas": isCompared, "ServiceControl": isCompared,
		"POSIX": isCompared,
	},
	reflect.TypeFor[iam.Controls](): {"Account": isFixed, "Disabled": isCompared, "Deleted": isCompared, "ServiceControl": isCompared},
	reflect.TypeFor[iam.AccessRequest](): {
		"Account": isFixed, "UserID": isFixed, "ID": isFixed, "User": isRenamed, "Bucket": isFixed, "Prefix": isFixed, "Access": isFixed,
		"Until": isFixed, "Reason": isFixed, "Created": isFixed,
		"Status": isCompared, "By": isCompared, "Changed": isCompared, "Answer": isCompared, "Ends": isCompared,
	},
	reflect.TypeFor[iam.Approvers]():   {"Account": isFixed, "Bucket": isFixed, "Prefix": isFixed, "Who": isCompared},
	reflect.TypeFor[iam.Limited]():     {"Name": isFixed, "Limits": isCompared, "Written": isBookkeeping},
	reflect.TypeFor[iam.DeletedUser](): {"Account": isFixed, "Digest": isFixed, "Deleted": isCompared},
	reflect.TypeFor[iam.Settings](): {
		"PolicySize": isCompared, "KeysPerUser": isCompared, "ServiceAccounts": isCompared, "AttachedPolicies": isCompared,
		"GroupsPerUser": isCompared, "MaxStaleness": isCompared, "NoSelfAssume": isCompared, "KeyMaxAge": isCompared, "MinSession": isCompared,
		"MaxSession": isCompared, "GuardRails": isCompared, "UnknownRoleDenied": isCompared, "ManageServiceAccounts": isCompared,
		"MaxSignInAge": isCompared, "NoPublicAccess": isCompared,
	},

	// Except for the alias and join tokens, only the cluster's own commands change the records below.
	reflect.TypeFor[iam.Store](): {
		"Alias": isCompared, "ClusterID": isFixed, "Account": isFixed, "Created": isFixed, "Epoch": isFixed, "Gossip": isFixed, "Began": isFixed,
	},
	reflect.TypeFor[iam.Enrolment](): {
		"ID": isFixed, "Kind": isFixed, "Name": isFixed, "Hash": isFixed, "Created": isFixed, "Expires": isFixed, "By": isFixed,
		"Used": isFixed, "Key": isFixed, "Node": isFixed,
	},
	reflect.TypeFor[iam.Authority](): {"Fingerprint": isFixed, "Certificate": isFixed, "Key": isFixed, "Signing": isFixed},
	reflect.TypeFor[iam.Grantor]():   {"Account": isFixed, "Grant": isFixed, "Since": isFixed, "By": isFixed},
	reflect.TypeFor[iam.Level]():     {"Number": isFixed},
	reflect.TypeFor[iam.Node]():      {"ID": isFixed, "Site": isFixed, "NeverVotes": isFixed},
}

// column is a field with its position in the record.
type column struct {
	field
	index int
	name  string // as TYPE.FIELD
}

// columns has every field of every record type, declared or not.
var columns = columnsOf(fields)

func columnsOf(declared map[reflect.Type]map[string]field) map[reflect.Type][]column {
	all := map[reflect.Type][]column{}
	for slot := range reflect.TypeFor[iam.Change]().Fields() {
		record := slot.Type.Elem()
		if record.Kind() != reflect.Struct {
			continue
		}
		for f := range record.Fields() {
			all[record] = append(all[record], column{declared[record][f.Name], f.Index[0], record.Name() + "." + f.Name})
		}
	}
	return all
}

// recordIn returns the record that a change writes, or the zero Value if the change is empty.
func recordIn(c *iam.Change) reflect.Value {
	slots := reflect.ValueOf(c).Elem()
	for i := range slots.NumField() {
		if slot := slots.Field(i); !slot.IsNil() {
			return slot.Elem()
		}
	}
	return reflect.Value{}
}

// equal compares two values of a field. An empty list equals a nil list.
func equal(a, b reflect.Value) bool {
	switch a.Kind() {
	case reflect.Slice:
		if a.Len() != b.Len() {
			return false
		}
		for i := range a.Len() {
			if !equal(a.Index(i), b.Index(i)) {
				return false
			}
		}
		return true
	case reflect.Pointer:
		return a.Pointer() == b.Pointer() || !a.IsNil() && !b.IsNil() && equal(a.Elem(), b.Elem())
	case reflect.Struct:
		for i := range a.NumField() {
			if !equal(a.Field(i), b.Field(i)) {
				return false
			}
		}
		return true
	}
	return a.Equal(b)
}

// same compares two records or parts of records.
func same[T any](a, b *T) bool { return equal(reflect.ValueOf(a), reflect.ValueOf(b)) }
