package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/authz/policy"
)

// restrictionFlags are the short forms of a command's --policy: --bucket with --access for one folder, and --grant for several.
type restrictionFlags struct {
	one     grantFlags
	several []string
}

// add needs the command's flag --policy.
func (f *restrictionFlags) add(cmd *cobra.Command) {
	f.one.add(cmd)
	cmd.Flags().StringArrayVar(&f.several, "grant", nil, "`GRANT` of access to a bucket or folder, such as s3://runs/42/=read,write; may be repeated")
	cmd.MarkFlagsMutuallyExclusive("policy", "grant")
	for _, name := range []string{"bucket", "prefix", "access"} {
		cmd.MarkFlagsMutuallyExclusive("policy", name)
		cmd.MarkFlagsMutuallyExclusive("grant", name)
	}
}

// read returns the policy that restricts a credential: that of the grants, or else the one in a file, or else "".
func (f *restrictionFlags) read(cmd *cobra.Command, a *app, file string) (document string, grants []policy.Grant, err error) {
	grants, err = f.parseGrants(cmd)
	switch {
	case len(grants) > 0:
		document = policy.MergeGrants(grants)
	case file != "":
		document, err = a.readDocument(file)
	}
	return document, grants, err
}

func (f *restrictionFlags) parseGrants(cmd *cobra.Command) (grants []policy.Grant, err error) {
	if f.one.bucket+f.one.prefix != "" || len(f.one.access) > 0 {
		g, err := f.one.parseGrant(cmd)
		if err != nil {
			return nil, err
		}
		return []policy.Grant{g}, nil
	}
	for _, text := range f.several {
		g, err := policy.ParseGrant(text)
		if err != nil {
			return nil, fmt.Errorf("--grant %q: %w", text, err)
		}
		grants = append(grants, g)
	}
	return grants, nil
}

// checkSessionGrants rejects a policy of grants that is too long for a session.
func checkSessionGrants(document string) error {
	if size := form.PolicyLength(document); size > form.MaxSessionPolicy {
		return withHint(fmt.Errorf("the grants need a policy of %d characters, but a session allows at most %d", size, form.MaxSessionPolicy),
			"Grant a common parent folder, or use --role with a role that has this access.")
	}
	return nil
}
