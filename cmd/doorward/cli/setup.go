package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/doorward/doorward/cmd/doorward/setup"
)

func newSetup(a *app) *cobra.Command {
	var options setup.Options
	var tokenFile string
	cmd := &cobra.Command{
		Use:   "setup",
		Short: "Set up this host as a server, add it to a store, or restore it",
		Long: `Turn a host with the package into a working server. The command writes the settings and keys
in /etc/doorward, starts a store node and a gateway, creates the administrator admin, and
turns on the access log and nightly backups. It then makes and verifies a backup, and sends a
signed S3 request. Without a certificate, everything listens on loopback. Run it as root. On
a terminal, it prompts for missing input.

Run it again to finish an interrupted run, to add TLS, or to change the host name. Omitted
flags keep their previous values. It restarts the services whose settings change, and never
deletes a key, a store or objects. Before it changes a setting that you edited, it prompts
and copies the file; without a terminal, it stops.

--add-storage names the new server builtin or shared, and the present one main.

With --join and a token, the host joins an existing store: as a gateway if you name the
storage, or as a node if you pass --encryption-key-file.

--restore rebuilds a lost host, or rolls its store back. First put back /etc/doorward, the
encryption key and the objects. The command verifies the backup and the key before it changes
anything, and fails while another node of the store responds. It also ends with an error if
the S3 server lacks a bucket that the store records.`,
		Example: `  doorward setup
  doorward setup --builtin
  doorward setup --backend http://127.0.0.1:9000 --backend-key-file backend.key
  doorward setup --host s3.example.org --tls-certificate s3.crt --tls-key s3.key
  doorward setup --shared /srv/data --dry-run
  doorward setup --add-storage --builtin
  doorward setup --restore /var/lib/doorward-backup
  doorward setup --join store-1,store-2,store-3 --token-file join.token --shared /srv/data`,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if tokenFile != "" || len(options.Join) > 0 {
				if options.Token, err = a.joinToken(tokenFile); err != nil {
					return err
				}
			}
			process := setup.Process{Out: a.Out, Err: a.Err, UserAgent: "doorward/" + buildVersion(), NewSecret: newSecret, Credentials: a.credentials, ReadBackup: a.readNightlyBackup}
			if a.isTerminal() {
				process.Terminal = setupTerminal{a, cmd.Context()}
			}
			result, err := setup.Run(cmd.Context(), options, process)
			switch {
			case result == nil:
				return err
			case a.output == outputJSON:
				return errors.Join(a.json(result), err)
			}
			return errors.Join(a.text(result.String()), err)
		},
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringVar(&options.Host, "host", "", "`NAME` at which clients and other hosts reach this host")
	flags.StringVar(&options.CertificateFile, "tls-certificate", "", "`FILE` of the certificate for that name with its chain, PEM")
	flags.StringVar(&options.KeyFile, "tls-key", "", "`FILE` of its private key, PEM")
	flags.StringVar(&options.CAFile, "ca-bundle", "", "`FILE` of the certificate authority of this host and of the nodes, PEM, unless the system trusts it")
	flags.StringVar(&options.Backend, "backend", "", "storage: the `URL` of an existing S3 server")
	flags.StringVar(&options.BackendKeyFile, "backend-key-file", "", "`FILE` with that server's access key: ACCESSKEY:SECRET, or an AWS profile")
	flags.StringVar(&options.Region, "region", "", "`REGION` of that server (default us-east-1)")
	flags.BoolVar(&options.Builtin, "builtin", false, "storage: the built-in S3 server, in /var/lib/doorward-objects")
	flags.StringVar(&options.Shared, "shared", "", "storage: an existing `DIR` that users also access from a shell")
	flags.BoolVar(&options.DisksEncrypted, "disks-encrypted", false, "the S3 server's disks are encrypted, so store uploads that request AES256 instead of rejecting them")
	flags.BoolVar(&options.AddStorage, "add-storage", false, "serve --builtin or --shared beside the present storage, and create new buckets there")
	flags.BoolVar(&options.RemoveOldStorage, "remove-old-storage", false, "serve only the added storage, after all buckets have moved there; deletes no objects")
	flags.StringVar(&options.Trial, "trial", "", "data `DIR` of a stopped trial, whose store is copied; its objects too, unless other storage is named")
	flags.StringSliceVar(&options.Join, "join", nil, "`HOSTS` of the nodes of an existing store, with the port if it is not 8471")
	addTokenFile(cmd, &tokenFile)
	flags.StringVar(&options.EncryptionKeyFile, "encryption-key-file", "", "`FILE` with a copy of the store's encryption key, to join as a node or to restore")
	flags.StringVar(&options.Restore, "restore", "", "`PATH` of a backup to restore, or of a folder whose newest backup is used")
	flags.BoolVar(&options.ReplaceStore, "replace-store", false, "with --restore, move this host's store aside without a prompt")
	flags.BoolVar(&options.WithoutObjects, "without-objects", false, "during or after a restore, accept that some or all buckets are missing")
	flags.StringVar(&options.S3URL, "s3-url", "", "`URL` that S3 clients use, if it is not that of this host's gateway")
	flags.StringSliceVar(&options.TrustedProxies, "trusted-proxies", nil, "`ADDRESSES` or networks of load balancers in front of the gateway")
	flags.BoolVar(&options.DryRun, "dry-run", false, "show the files and the steps, and change nothing")
	cmd.MarkFlagsMutuallyExclusive("backend", "builtin", "shared")
	cmd.MarkFlagsMutuallyExclusive("add-storage", "remove-old-storage", "tls-certificate")
	cmd.MarkFlagsMutuallyExclusive("add-storage", "remove-old-storage", "restore")
	cmd.MarkFlagsMutuallyExclusive("restore", "trial")
	cmd.MarkFlagsMutuallyExclusive("restore", "join")
	return cmd
}

func (a *app) readNightlyBackup(path, passphraseFile string) ([]byte, error) {
	plain, file, err := (&backupKeys{passphrase: passphraseFile}).open(a, path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return io.ReadAll(plain)
}

// setupTerminal prompts on standard error, and reads standard input.
type setupTerminal struct {
	a   *app
	ctx context.Context
}

func (t setupTerminal) AskSecret(prompt string) (string, error) {
	secret, err := t.a.askOnce(t.ctx, prompt)
	return strings.TrimSpace(secret), err
}

func (t setupTerminal) Ask(prompt string) (string, error) {
	fmt.Fprint(t.a.Err, prompt)
	line, err := t.a.readLine(t.ctx)
	if errors.Is(err, io.EOF) {
		return "", errors.New("the input ended before the answer")
	}
	return line, err
}
