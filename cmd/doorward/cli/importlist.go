package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	"golang.org/x/text/encoding/htmlindex"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/api/migrate"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/textfile"
)

func newImportCSV(a *app) *cobra.Command {
	var encoding string
	cmd := a.newImporter("csv FILE.csv", "Import a list of users from a CSV file", `Read a list of users: a header line with the column names, then one line per user.

  name        the user; also username, login or account
  groups      names separated by commas; a group that does not exist is created, empty
  policies    names of existing policies, separated by commas
  uid, gid    owner of the files behind the user's objects
  email       becomes a tag, and so does every column called tag:KEY
  status      active or inactive; also enabled, disabled, suspended and locked, with yes or no
  secret_key  the secret to sign with, for the user's name as access key

The separator, the column order and any lines above the header do not matter. Ambiguous
input is rejected with its line number.`, "doorward import csv users.csv --dry-run",
		func(ctx context.Context, c *client.Client, content []byte, _ importFlags) (*migrate.Result, error) {
			text, err := decoded(content, encoding)
			if err != nil {
				return nil, err
			}
			groups, err := c.ListGroups(ctx, "")
			if err != nil {
				return nil, err
			}
			there := map[string]bool{}
			for _, g := range groups {
				there[iam.Fold(g.Name)] = true
			}
			return migrate.CSV(text, func(group string) bool { return there[iam.Fold(group)] })
		})
	cmd.Flags().StringVar(&encoding, "encoding", "", "`ENCODING` of a file that is not in UTF-8 or UTF-16, such as windows-1252")
	return cmd
}

func newImportCeph(a *app) *cobra.Command {
	return a.newImporter("ceph FILE...", "Import the output of `radosgw-admin user info`", `Read the output of `+"`radosgw-admin user info`"+` for each user, from one or more files. Users
are imported with their keys. Subusers become service accounts with at most the subuser's
permissions. If you add the output of `+"`radosgw-admin bucket stats`"+`, users get access to the
buckets that they own. Permissions from bucket policies and access control lists are not
imported.

The files contain every secret in plaintext: delete them afterwards.`, `for u in $(radosgw-admin user list | jq -r '.[]'); do radosgw-admin user info --uid "$u"; done > users.json
  radosgw-admin bucket stats > buckets.json
  doorward import ceph users.json buckets.json --dry-run`,
		func(_ context.Context, _ *client.Client, content []byte, _ importFlags) (*migrate.Result, error) {
			return migrate.Ceph(content)
		})
}

// decoded returns the text of a file, in a named encoding if it is in no form of Unicode.
func decoded(content []byte, encoding string) ([]byte, error) {
	text, err := textfile.Decode(content)
	if err != nil {
		return nil, err
	}
	wrong := textfile.Valid(text)
	if wrong == nil {
		return text, nil
	}
	if encoding == "" {
		return nil, withHint(wrong, "Or specify the file's encoding, such as --encoding windows-1252 for a file that Excel saved as plain CSV in Western Europe.")
	}
	from, err := htmlindex.Get(encoding)
	if err != nil {
		return nil, withHint(fmt.Errorf("unknown encoding %q", encoding), "For example windows-1252, iso-8859-2, windows-1251, gbk or shift_jis.")
	}
	return from.NewDecoder().Bytes(text)
}
