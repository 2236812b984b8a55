package cli

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"unicode"

	"github.com/spf13/cobra"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/internal/printable"
	"github.com/doorward/doorward/internal/textfile"
)

func newEnv(a *app) *cobra.Command {
	var plain bool
	cmd := &cobra.Command{
		Use:   "env [FILE]",
		Short: "Print an access key as export lines for a shell",
		Long: `Print lines for a shell to evaluate, so that doorward, aws and SDKs in that shell sign with
an access key. The key is read from FILE, such as the root.json of a new store or the output
of a command with --output json. Without FILE, it is the key that commands sign with: the
key of --profile, of --use-context or of the current context. The store's address is printed
too, if one of these sources contains it.`,
		Example: `  eval "$(doorward env /var/lib/doorward/root.json)"
  eval "$(doorward env --profile production)"
  eval "$(doorward env --use-context lab)"
  doorward env key.json --plain >key.env        # an env file, for docker and kubectl`,
		Args: atMostOne("FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			key, err := a.loadAccessKey(cmd, args)
			if err != nil {
				return err
			}
			a.protectOutput()
			return a.text(a.formatVariables(key, plain))
		},
	}
	cmd.Flags().BoolVar(&plain, "plain", false, "print NAME=VALUE lines, for files that are not read by a shell")
	return cmd
}

// loadAccessKey returns the access key from the file in args or, without a file, the key that commands sign
// with. It also sets the app's endpoint, if the key's source has one and --endpoint is not set.
func (a *app) loadAccessKey(cmd *cobra.Command, args []string) (client.Credentials, error) {
	if len(args) == 0 {
		return a.credentials(cmd.Context())
	}
	key, endpoint, err := readKeyFile(args[0])
	if err != nil {
		return key, fmt.Errorf("read access key: %s: %w", args[0], err)
	}
	a.warnWorldReadable(args[0])
	if a.endpoint = cmp.Or(a.endpoint, endpoint); a.endpoint != "" {
		a.endpointFrom = args[0]
	}
	return key, nil
}

// readKeyFile reads an access key, and the store's address if present, from JSON that doorward wrote:
// root.json, a --ready-file, or the output of --output json.
func readKeyFile(name string) (key client.Credentials, endpoint string, err error) {
	text, err := textfile.Read(name, 1<<20)
	if err != nil {
		return key, "", err
	}
	var file struct {
		ID      string `json:"access_key_id"`
		Secret  string `json:"secret_access_key"`
		Token   string `json:"session_token"`
		DevID   string `json:"accessKeyId"`
		DevKey  string `json:"secretAccessKey"`
		Address string `json:"endpoint"`
	}
	if err := textfile.JSON(text, &file); err != nil {
		return key, "", err
	}
	key = client.Credentials{AccessKeyID: cmp.Or(file.ID, file.DevID), SecretAccessKey: cmp.Or(file.Secret, file.DevKey), SessionToken: file.Token}
	if key.AccessKeyID == "" || key.SecretAccessKey == "" {
		return key, "", errors.New("the file has no access key with a secret: it must contain access_key_id and secret_access_key, like the root.json of a new store")
	}
	if strings.ContainsFunc(key.AccessKeyID+key.SecretAccessKey+key.SessionToken+file.Address, unicode.IsControl) {
		return key, "", errors.New("the access key in the file contains a line break or another control character")
	}
	return key, file.Address, nil
}

// formatVariables returns the environment variable assignments for a key and its store.
func (a *app) formatVariables(key client.Credentials, plain bool) (lines string) {
	add := func(name, value string) {
		switch {
		case value == "":
		case plain:
			lines += name + "=" + value + "\n"
		default:
			lines += "export " + name + "=" + printable.ShellWord(value) + "\n"
		}
	}
	if !plain && key.SessionToken == "" && a.Getenv("AWS_SESSION_TOKEN") != "" {
		lines = "unset AWS_SESSION_TOKEN\n" // it belongs to another key
	}
	add("AWS_ACCESS_KEY_ID", key.AccessKeyID)
	add("AWS_SECRET_ACCESS_KEY", key.SecretAccessKey)
	add("AWS_SESSION_TOKEN", key.SessionToken)
	if a.endpointFrom != "" {
		add("DOORWARD_ENDPOINT", a.endpoint)
	}
	add("AWS_CA_BUNDLE", a.caBundle)
	add("DOORWARD_ACCOUNT", a.account)
	return lines
}
