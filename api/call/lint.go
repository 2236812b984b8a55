package call

import (
	"slices"

	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
)

// Draft is a policy document that a call saves.
type Draft struct {
	Kind     policy.Kind
	Document string
	Stored   []string // the documents that it replaces

	IsMappedOnly bool // it is the trust policy of a role whose mappings select the callers
	IsQuiet      bool // the caller needs no warnings
}

// Lint rejects a draft with a new restriction that would not apply, and collects warnings about other probable mistakes. It ignores
// a malformed document, which the check of the syntax rejects.
func (c *Call) Lint(d Draft) error {
	parsed, err := policy.Parse([]byte(d.Document), d.Kind)
	if err != nil {
		return nil
	}
	return c.LintParsed(d, parsed)
}

// LintParsed is Lint for a caller that has parsed the document.
func (c *Call) LintParsed(d Draft, parsed *policy.Document) error {
	rejection := d.Check(parsed)
	if d.IsQuiet {
		return rejection
	}
	for _, w := range policy.Lint(parsed, s3.Carries) {
		if c.IsRelevant(w) && !d.isExempt(w) {
			c.Warnings = append(c.Warnings, w.String())
		}
	}
	return rejection
}

// Check returns only the error of [Call.Lint].
func (d Draft) Check(parsed *policy.Document) error {
	found := slices.DeleteFunc(policy.FindIneffective(parsed, s3.Carries, d.Stored...), d.isExempt)
	if len(found) == 0 {
		return nil
	}
	err := iam.Errorf(iam.MalformedPolicyDocument, "%s", policy.DescribeIneffective(found[0]))
	return form.AtPosition(err, found[0].Pos.Line, found[0].Pos.Column)
}

func (d Draft) isExempt(w policy.Warning) bool { return d.IsMappedOnly && w.Check == "federated" }

// IsRelevant reports whether a lint warning applies in the caller's account. Conditions on MFA work once a provider is trusted for it.
func (c *Request) IsRelevant(w policy.Warning) bool {
	if w.Check != "mfa" {
		return true
	}
	for p := range c.View.Providers(c.Caller.Account, "") {
		if len(p.MFA) > 0 {
			return false
		}
	}
	return true
}
