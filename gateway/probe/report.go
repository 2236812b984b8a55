package probe

import (
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/internal/textfile"
)

// Finding is the result of one test.
type Finding string

// Only Yes and No correct the tables.
const (
	Yes      Finding = "yes"      // the server applied the feature
	No       Finding = "no"       // the server ignored the feature, or executed another operation
	Rejected Finding = "rejected" // the server returned an error and changed nothing
	Unclear  Finding = "unclear"  // a step of the test failed
)

// Report is the result of a probe, in the format of the probe file.
type Report struct {
	Product  compat.Product     `json:"product"`
	Release  int                `json:"release"` // zero if the server reports none
	Time     time.Time          `json:"time"`
	Findings map[string]Finding `json:"findings"`
	Errors   []string           `json:"errors,omitempty"` // the causes of unclear findings
}

// Parse reads a probe file. Findings of tests that this build does not have are ignored.
func Parse(text []byte) (*Report, error) {
	r := new(Report)
	if err := textfile.StrictJSON(text, r, func(offset int) textfile.Position { return textfile.PositionOf(text, offset) }); err != nil {
		return nil, err
	}
	if r.Product == "" || len(r.Findings) == 0 {
		return nil, errors.New("it has no product or no findings")
	}
	for name, f := range r.Findings {
		if !slices.Contains([]Finding{Yes, No, Rejected, Unclear}, f) {
			return nil, fmt.Errorf("the finding for %.100q is %.100q: want yes, no, rejected or unclear", name, f)
		}
	}
	return r, nil
}

// All yields the findings in the order of the tests.
func (r *Report) All() iter.Seq2[string, Finding] {
	return func(yield func(string, Finding) bool) {
		for _, t := range tests {
			if f, ran := r.Findings[t.name]; ran && !yield(t.name, f) {
				return
			}
		}
	}
}

// Correct applies the findings to what the tables have. If the report is not about the current product and release, only
// No applies. No finding removes the guard against a hazard that the confinement test has shown.
func (r *Report) Correct(b *compat.Behavior, isCurrent bool) {
	set := func(flag *bool, names ...string) {
		switch found := r.combine(names...); {
		case found == No:
			*flag = false
		case found == Yes && isCurrent:
			*flag = true
		}
	}
	set(&b.VerifiesPayload, payloadHash)
	set(&b.Checksums, checksumHeader, checksumTrailer, checksumParts)
	set(&b.ExactKeys, exactKeys)
	for _, t := range tests {
		for _, operation := range t.operations {
			has := b.Supports.Has(operation, t.feature)
			set(&has, r.testsOf(t.feature, operation)...)
			if has {
				b.Supports[operation] |= t.feature
			} else {
				b.Supports[operation] &^= t.feature
			}
		}
	}
	r.correctHazards(b, isCurrent)
}

// shownHazards are the hazards that a test shows by the finding No.
var shownHazards = map[string]compat.Hazard{
	truncatedUpload: compat.StoresTruncatedUploads,
	missingVersion:  compat.IgnoresMissingVersions,
	missingChild:    compat.DeletesParents,
	leadingSlash:    compat.TrimsLeadingSlashes,
	trailingSlash:   compat.StoresFoldersAsObjects,
}

func (r *Report) correctHazards(b *compat.Behavior, isCurrent bool) {
	for name, hazard := range shownHazards {
		if r.Findings[name] == No {
			b.Confirm(hazard)
		}
	}
	if !isCurrent {
		return
	}
	for _, name := range []string{leadingSlash, trailingSlash, missingChild} {
		if r.Findings[name] == Yes {
			b.Dismiss(shownHazards[name])
		}
	}
	if r.combine(checksumHeader, checksumTrailer) == Yes {
		b.Hazards &^= compat.IgnoresChecksums
	}
	if !slices.ContainsFunc(compat.Forwarded(s3.StoresObject), func(o s3.Operation) bool {
		return b.Supports.Has(o, compat.Preconditions) && r.combine(r.testsOf(compat.Preconditions, o)...) != Yes
	}) {
		b.Hazards &^= compat.IgnoresCreateOnly
	}
}

// testsOf returns the tests of a feature at an operation that have run.
func (r *Report) testsOf(f compat.Feature, operation s3.Operation) (names []string) {
	for _, t := range tests {
		_, ran := r.Findings[t.name]
		// The gateway has a guard of its own for PutObject in Ceph's versioned buckets.
		isGuarded := r.Product == compat.Ceph && t.after == versioning && operation == s3.OpPutObject
		if ran && !isGuarded && t.feature == f && slices.Contains(t.operations, operation) {
			names = append(names, t.name)
		}
	}
	return names
}

// combine returns No if one of the tests found No, Yes if there are tests and all found Yes, and otherwise Unclear.
func (r *Report) combine(names ...string) Finding {
	switch {
	case slices.ContainsFunc(names, func(name string) bool { return r.Findings[name] == No }):
		return No
	case len(names) == 0 || slices.ContainsFunc(names, func(name string) bool { return r.Findings[name] != Yes }):
		return Unclear
	}
	return Yes
}

// Disabled returns the tests that found No for a feature that is expected, and that is therefore missing.
func (r *Report) Disabled(expected, actual *compat.Set) (names []string) {
	for _, t := range tests {
		if r.Findings[t.name] == No && slices.ContainsFunc(t.operations, func(o s3.Operation) bool { return expected.Has(o, t.feature) && !actual.Has(o, t.feature) }) {
			names = append(names, t.name)
		}
	}
	return names
}
