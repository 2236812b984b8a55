package cli

import (
	"archive/zip"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"filippo.io/age"
	"github.com/spf13/cobra"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/api/migrate"
	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/textfile"
)

// maxExport bounds a file that is imported, in bytes.
const maxExport = 512 << 20

// importFlags are those of every import.
type importFlags struct {
	dryRun, yes, skip bool
	identity          string // file of an age identity
	site              string // of another system; empty: not named
	adopt             []string
	administrators    bool
	raise             bool
	suspensions       int
}

func newImport(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "import",
		Short: "Import users, groups, roles and policies from another system",
		Long: `Import identities from MinIO, AWS, a Ceph gateway, a list of users or another Doorward
store. If FILE is -, the command reads standard input.

The store first shows its plan: what is created, changed or unchanged, and what cannot be
imported and why. The plan is then applied atomically. A very large import runs in several
atomic steps; run the same command again to resume it. Nothing is deleted.

An import updates the identities that an earlier import from the same source created. Any
other identity with the same name is a conflict, because it may belong to a different
person. To update it anyway, name it in --adopt.

The command requires the permission doorward:Import and, for each identity, the permission
for the call that creates it.`,
		Example: `  doorward import minio export.zip --dry-run
  doorward import aws details.json --yes`,
	}
	cmd.AddCommand(
		a.newImporter("minio FILE.zip", "Import an archive from `mc admin cluster iam export`", `Read an archive of `+"`mc admin cluster iam export`"+`: users with their secrets, groups,
policies, service accounts and policy attachments. The archive contains every secret in
plaintext: delete it afterwards.`, "doorward import minio export.zip --dry-run",
			func(_ context.Context, _ *client.Client, content []byte, _ importFlags) (*migrate.Result, error) {
				return migrate.MinIO(content)
			}),
		a.newImporter("aws FILE.json", "Import the output of `aws iam get-account-authorization-details`", `Read the output of `+"`aws iam get-account-authorization-details`"+`. AWS does not export secrets,
so the users need new access keys.`, "doorward import aws details.json --dry-run",
			func(ctx context.Context, c *client.Client, content []byte, _ importFlags) (*migrate.Result, error) {
				here, err := c.CallerIdentity(ctx)
				if err != nil {
					return nil, err
				}
				return migrate.AWS(content, iam.AccountID(here.Account))
			}),
		a.newImporter("doorward FILE", "Import the output of `doorward export`", `Read the output of `+"`doorward export`"+`, encrypted or not. An export contains no secrets, but
you can add them: secret_key to a user, and secret_access_key to an access key.`, "doorward import doorward identities.age --identity key.txt", readOwn),
		newImportCSV(a), newImportCeph(a),
	)
	return cmd
}

// reader makes a document of the content of a file.
type reader func(context.Context, *client.Client, []byte, importFlags) (*migrate.Result, error)

func (a *app) newImporter(use, short, long, example string, read reader) *cobra.Command {
	var flags importFlags
	kind, file, _ := strings.Cut(use, " ")
	takes := exactly(file)
	if one, several := strings.CutSuffix(file, "..."); several {
		takes = atLeastOne(one)
	}
	cmd := &cobra.Command{
		Use: use, Short: short, Long: long, Example: "  " + example, Args: takes,
		PreRun: a.allowUpload,
		RunE: func(cmd *cobra.Command, args []string) error {
			content, err := a.contentOf(args)
			if err != nil {
				return err
			}
			c, err := a.client()
			if err != nil {
				return err
			}
			result, err := read(cmd.Context(), c, content, flags)
			if err != nil {
				return fmt.Errorf("%s: %w", strings.Join(args, ", "), err)
			}
			if result.Document.Source == "" && kind != "doorward" {
				result.Document.Source = kind + ":" + cmp.Or(flags.site, defaultSite)
			}
			return a.importResult(cmd.Context(), c, result, flags)
		},
	}
	f := cmd.Flags()
	f.BoolVar(&flags.dryRun, "dry-run", false, "only show the plan")
	f.BoolVarP(&flags.yes, "yes", "y", false, "skip the confirmation prompt")
	f.BoolVar(&flags.skip, "skip-unsupported", false, "import the rest if something cannot be imported")
	f.StringArrayVar(&flags.adopt, "adopt", nil, "update `KIND/NAME` even if this source did not create it, such as user/admin or 'policy/*'; may be repeated")
	f.BoolVar(&flags.raise, "raise-limits", false, "raise the store's limits that the imported identities exceed")
	switch kind {
	case "aws":
		f.BoolVar(&flags.administrators, "allow-administrators", false, "let users and roles keep the administrative permissions that they had in the source system")
	case "doorward":
		f.IntVar(&flags.suspensions, "suspensions", 0, suspensionsUsage)
		f.StringVar(&flags.identity, "identity", "", "age identity `FILE` to decrypt with")
	default:
		f.StringVar(&flags.site, "site", "", "`NAME` of the source site, if you import from several sites")
	}
	return cmd
}

// contentOf returns what is in a file, or the texts of several one after the other, which only Ceph writes.
func (a *app) contentOf(names []string) ([]byte, error) {
	if len(names) == 1 {
		return a.fileOf(names[0], maxExport)
	}
	var all []byte
	for _, name := range names {
		content, err := a.fileOf(name, maxExport)
		if err != nil {
			return nil, err
		}
		text, err := textfile.Decode(content)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		if err := migrate.CheckCeph(text); err != nil { // once they are one text, the line would be that of another
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		all = append(append(all, text...), '\n')
	}
	return all, nil
}

// packed returns the files of an archive that was unpacked, as an archive.
func packed(folder string) ([]byte, error) {
	if inner := filepath.Join(folder, "iam-assets"); exists(inner) {
		folder = inner
	}
	if !exists(filepath.Join(folder, "users.json")) && !exists(filepath.Join(folder, "policies.json")) {
		return nil, withHint(fmt.Errorf("%s is a directory, but not an unpacked MinIO export: it contains neither users.json nor policies.json", folder),
			"Specify a file. For a directory of identities as code, use `doorward apply --file %s`.", folder)
	}
	var out bytes.Buffer
	z := zip.NewWriter(&out)
	if err := errors.Join(z.AddFS(os.DirFS(folder)), z.Close()); err != nil {
		return nil, err
	}
	return out.Bytes(), nil
}

func exists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}

// fileOf returns the content of a file, or of standard input if it is called -.
func (a *app) fileOf(name string, most int64) ([]byte, error) {
	f := a.In
	if name != "-" {
		var err error
		if f, err = os.Open(name); err != nil {
			return nil, err
		}
		defer f.Close()
	}
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if info.IsDir() {
		return packed(name)
	}
	tooLarge := fmt.Errorf("%s is larger than %d bytes", name, most)
	if info.Size() > most {
		return nil, tooLarge
	}
	size := info.Size()
	if !info.Mode().IsRegular() { // pages that a pipe does not fill take no memory
		size = most
	}
	content := bytes.NewBuffer(make([]byte, 0, size+1+bytes.MinRead)) // growing it would triple the memory
	_, err = content.ReadFrom(io.LimitReader(f, most+1))
	if int64(content.Len()) > most {
		return nil, tooLarge
	}
	return content.Bytes(), err
}

// readOwn reads an export of ours.
func readOwn(_ context.Context, _ *client.Client, content []byte, flags importFlags) (*migrate.Result, error) {
	if bytes.HasPrefix(content, []byte("age-encryption.org/")) {
		if flags.identity == "" {
			return nil, withHint(errors.New("the file is encrypted"), "Name the age identity with --identity FILE.")
		}
		keys, err := textfile.Read(flags.identity, 1<<20)
		if err != nil {
			return nil, err
		}
		identities, err := age.ParseIdentities(bytes.NewReader(keys))
		if err != nil {
			return nil, fmt.Errorf("age identity %s: %w", flags.identity, err)
		}
		r, err := age.Decrypt(bytes.NewReader(content), identities...)
		if err != nil {
			return nil, err
		}
		if content, err = io.ReadAll(io.LimitReader(r, maxExport)); err != nil {
			return nil, err
		}
	}
	text, err := textfile.Decode(content)
	if err != nil {
		return nil, err
	}
	var d struct {
		portable.Document
		Index any `json:"index"` // an answer of GET /v1/export that was saved has it
	}
	if err := textfile.StrictJSON(text, &d, func(offset int) textfile.Position { return textfile.PositionOf(text, offset) }); err != nil {
		return nil, fmt.Errorf("not a Doorward export: %w", err)
	}
	if d.Format != portable.Format {
		return nil, fmt.Errorf("not a Doorward export in the format %s: its \"format\" is %q", portable.Format, d.Format)
	}
	return &migrate.Result{Document: d.Document}, nil
}
