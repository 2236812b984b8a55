package record

import (
	"fmt"
	"reflect"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/aspect"
)

// Declaration holds the properties of one field of a record. None of them has a default.
type Declaration struct {
	Name    string
	Level   uint16        // the feature level that introduced the field
	Aspect  aspect.Aspect // under which the guard authorizes a change
	Copied  Copied
	Sidecar SidecarUse

	// Refers, if set, is the table of the records that the field names. Undo restores a name only while it has the same meaning.
	Refers iam.Table

	code any // a func(*Codec, *R); nil up to [iam.BaseLevel]
}

// Copied is the set of copies that include a field. Snapshots, and restores of a deleted record or a whole store, include all fields.
type Copied uint8

const (
	NotCopied Copied = 1 << iota
	Exported         // by doorward export
	Restored         // from a backup into a record that still exists
)

// SidecarUse is how sidecars use a field. It determines what happens to a sidecar that is older than the field.
type SidecarUse uint8

const (
	// Hidden fields are not replicated to sidecars.
	Hidden SidecarUse = iota + 1
	// Ignored fields are replicated, but no decision of a sidecar reads them.
	Ignored
	// Grants is for a field that can only allow requests. An older sidecar skips the field, allows less, and is listed as outdated.
	Grants
	// Restricts is for a field that can deny a request, also through a policy's Deny, or change how the request is served. No call can
	// set the field while an older sidecar is connected, and nodes reject older sidecars while any record has the field.
	Restricts
)

// Principals represents the tables of users and roles in [Declaration.Refers].
const Principals iam.Table = 254

func field(name string, level uint16, of aspect.Aspect, copied Copied, sidecar SidecarUse) Declaration {
	return Declaration{Name: name, Level: level, Aspect: of, Copied: copied, Sidecar: sidecar}
}

func (d Declaration) refersTo(table iam.Table) Declaration {
	d.Refers = table
	return d
}

// encodedBy sets the function that codes a field after [iam.BaseLevel].
func (d Declaration) encodedBy(code any) Declaration {
	d.code = code
	return d
}

// Declarations returns the fields of a record type. The caller must not modify the result.
func Declarations(record reflect.Type) []Declaration { return declarations[record] }

// DeclarationOf returns the declaration of a field. It returns false if the field has none.
func DeclarationOf(record reflect.Type, name string) (Declaration, bool) {
	for _, d := range declarations[record] {
		if d.Name == name {
			return d, true
		}
	}
	return Declaration{}, false
}

// NewestLevel returns the highest level of the fields that sidecars use in the given way, or zero.
func NewestLevel(use SidecarUse) (level uint16) {
	for _, all := range declarations {
		for _, d := range all {
			if d.Sidecar == use {
				level = max(level, d.Level)
			}
		}
	}
	return level
}

// extensionsOf returns the fields of R after [iam.BaseLevel].
func extensionsOf[R any]() (all []Later[R]) {
	for _, d := range declarations[reflect.TypeFor[R]()] {
		if d.Level <= iam.BaseLevel {
			continue
		}
		code, ok := d.code.(func(*Codec, *R))
		if !ok {
			panic(fmt.Sprintf("record: add .encodedBy(func(c *Codec, r *%T) { … }) to the declaration of %s", *new(R), d.Name))
		}
		all = append(all, Later[R]{level: d.Level, code: code, extends: d.Sidecar != Hidden, restricts: d.Sidecar == Restricts})
	}
	return all
}
