package compare

import (
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
)

// Report is the JSON form of a [Result].
type Report struct {
	Verdict  Verdict  `json:"verdict"`
	Wider    *Example `json:"wider,omitempty"`
	Narrower *Example `json:"narrower,omitempty"`
	Reason   string   `json:"reason,omitempty"`
}

// Example is the JSON form of a [Witness].
type Example struct {
	Principal       iam.ARN             `json:"principal,omitempty"`
	Role            iam.ARN             `json:"role,omitempty"`
	CanonicalUser   string              `json:"canonical_user,omitempty"`
	Anonymous       bool                `json:"anonymous,omitempty"`
	Setting         string              `json:"setting,omitempty"`
	ResourceAccount iam.AccountID       `json:"resource_account,omitempty"`
	Action          string              `json:"action"`
	Resource        string              `json:"resource"`
	Context         map[string][]string `json:"context"`
	Old             string              `json:"old,omitempty"` // empty if there is nothing to compare with
	New             string              `json:"new"`
}

// Report returns the JSON form of the result.
func (r Result) Report() Report {
	return Report{r.Verdict, r.Wider.Example(), r.Narrower.Example(), r.Reason}
}

// Example returns the JSON form of the witness, or nil if w is nil.
func (w *Witness) Example() *Example {
	if w == nil {
		return nil
	}
	x := &Example{
		Principal: w.Principal.ARN, Role: w.Principal.RoleARN, CanonicalUser: w.Principal.Canonical,
		Anonymous: w.Principal.Type == authz.Anonymous, Setting: w.Setting, ResourceAccount: w.ResourceAccount,
		Action: w.Action, Resource: w.Resource, Context: map[string][]string{}, Old: formatDecision(w.Old), New: formatDecision(w.New),
	}
	for _, f := range w.Context {
		x.Context[f.Key] = append([]string{}, f.Values...)
	}
	return x
}

func formatDecision(d authz.Decision) string {
	switch {
	case d.Allowed():
		return "allowed"
	case d.Explicit:
		return "denied explicitly"
	}
	return "not allowed"
}
