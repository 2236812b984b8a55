package minio

import (
	"slices"
	"strings"

	"github.com/doorward/doorward/api/migrate"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// This file handles the policies that an import from MinIO has renamed or extended. Scripts still send their old names and texts.

// renamedPolicies returns the imported policies that were renamed because a built-in policy has their name.
func (r *Request) renamedPolicies(name string) (all []*iam.Policy) {
	for _, renamed := range migrate.RenamedBuiltin(name) {
		if p, err := r.policy(renamed); err == nil && p.Description == migrate.FromMinIO {
			all = append(all, p)
		}
	}
	return all
}

// checkRedefined rejects attaching a built-in policy whose name meant a restricted policy in MinIO. It does not attach the imported
// policy instead, because a caller who is allowed to create policies could then redirect an administrator's script.
func (r *Request) checkRedefined(name string, h holder) error {
	if p, err := r.policy(name); err != nil || !p.Builtin {
		return err
	}
	for _, p := range r.renamedPolicies(name) {
		if migrate.IsRestricted(name, p.DefaultDocument()) {
			return iam.Errorf(iam.InvalidInput, "Nothing was changed: %s is a built-in policy for every bucket, but the policy %s from MinIO is restricted. "+
				"Use that name, or attach the built-in policy with `doorward %s attach %s %s`.", name, p.Name, strings.ToLower(h.kind), h.name, name)
		}
	}
	return nil
}

// detachRenamed detaches the renamed policies of each name, and returns the names that changed. It leaves policies with a Deny
// attached and returns them, because detaching one can grant access, and the caller has not named it.
func (r *Request) detachRenamed(kind, name string, policies []string) (changed, retained []string, err error) {
	h, err := r.findHolder(kind, name)
	if err != nil {
		return nil, nil, err
	}
	for _, original := range union(policies, nil) {
		for _, p := range r.renamedPolicies(original) {
			switch {
			case !slices.Contains(h.attached, p.ARN()):
			case policy.ParseStored([]byte(p.DefaultDocument()), policy.Identity).Denies():
				retained = append(retained, p.Name)
			default:
				if _, err := r.applyAttachments("Detach", kind, name, []string{p.Name}); err != nil {
					return nil, nil, err
				}
				changed = append(changed, original)
			}
		}
	}
	return changed, retained, nil
}

// isFromMinIO reports whether the origin of a record is an import from MinIO.
func isFromMinIO(origin string) bool { return strings.HasPrefix(origin, "minio:") }

// checkRestrictions rejects a text that omits a restriction of the import. command is Doorward's own command for the update.
func checkRestrictions(current, text string, kind policy.Kind, command string) error {
	statements := migrate.FindOmissions(current, text, kind)
	if statements == nil {
		return nil
	}
	return iam.Errorf(badPolicy, "The document omits a restriction that MinIO implies and the import has added. "+
		"To keep all additions, use the Version %s and these statements in place of their originals: %s. To remove the restriction deliberately, run `%s`.",
		policy.Version2012, strings.Join(statements, ", "), command)
}
