package cli

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/cmd/doorward/job"
	"github.com/doorward/doorward/internal/platform"
)

func newExec(a *app) *cobra.Command {
	var flags assumption
	var renews bool
	cmd := &cobra.Command{
		Use:   "exec [FLAG...] -- COMMAND [ARG...]",
		Short: "Run a command with temporary credentials in its environment",
		Long: `Run a command with temporary credentials in AWS_ACCESS_KEY_ID,
AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN, and without the long-term ones. The
command replaces this process, so its exit code is this command's.

With --renew, the command runs as a child process, and AWS SDKs get sessions from a loopback
endpoint for as long as it runs. It receives each signal once, and its exit code is passed on.
When it ends, its sessions are revoked. A session that was revoked earlier, or that expired
before it could be renewed, is not replaced. A warning reports a command that has fetched no
session.

--bucket with --access restricts the session to one bucket or folder, and a repeated --grant
to several.

The command also gets the endpoints, region and CA bundle of the profile as variables. They take
precedence over a profile that the command selects itself. To reach another server, run
aws with --endpoint-url, --region and --ca-bundle.

With --access-key, the command gets no settings of a context's profile. The command also gets
DOORWARD_ENDPOINT and DOORWARD_ACCOUNT, so that doorward itself signs with the session.`,
		Example: `  doorward exec -- aws --endpoint-url http://127.0.0.1:7070 s3 ls
  doorward exec --role arn:aws:iam::000000000000:role/backup --duration 2h -- restic backup /srv
  doorward exec --renew --grant s3://datasets/imagenet/=read --grant s3://runs/42/=read,write -- python train.py`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return withHint(errors.New("no command given"), "For example: doorward exec -- aws --endpoint-url http://127.0.0.1:7070 s3 ls.")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := exec.LookPath(args[0])
			if err != nil {
				return err
			}
			profile := a.profile // before a context sets it
			source, err := flags.newSource(cmd, a)
			if err != nil {
				return err
			}
			if flags.key == "" { // otherwise the context's profile has not signed, and can be that of another user
				profile = a.profile
			}
			settings, err := client.ProfileVariables(a.Getenv, profile)
			if err != nil {
				return err
			}
			env := replaceVariables(os.Environ(), a.withTarget(settings))
			if renews {
				program := &exec.Cmd{Path: path, Args: args, Env: env, Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr}
				return a.runJob(cmd.Context(), program, source, profile)
			}
			session, err := source.Issue(cmd.Context())
			if err != nil {
				return err
			}
			env = append(job.RemoveKeys(env), environment(session)...)
			return fmt.Errorf("run %s: %w", path, platform.Exec(path, args, env))
		},
	}
	flags.add(cmd)
	cmd.Flags().BoolVar(&renews, "renew", false, "renew the session for as long as the command runs, and revoke it afterwards")
	return cmd
}

func (a *app) runJob(ctx context.Context, program *exec.Cmd, source job.Source, profile string) error {
	config, err := client.CopyProfileSettings(a.Getenv, profile)
	if err != nil {
		return err
	}
	j := job.Job{Program: program, Source: source, Config: config, Log: a.logger("info", "text"), Print: a.say}
	return j.Run(ctx)
}

// withTarget adds the variables that select the command's store and account.
func (a *app) withTarget(settings map[string]string) map[string]string {
	variables := map[string]string{}
	maps.Copy(variables, settings)
	if a.endpointFrom != "" {
		variables["DOORWARD_ENDPOINT"] = a.endpoint
	}
	if a.account != "" {
		variables["DOORWARD_ACCOUNT"] = a.account
	}
	return variables
}

// replaceVariables returns the environment with the settings, and without the secret of --access-key.
func replaceVariables(environ []string, settings map[string]string) []string {
	environ = slices.DeleteFunc(environ, func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		return settings[name] != "" || name == secretVariable
	})
	for name, value := range settings {
		environ = append(environ, name+"="+value)
	}
	return environ
}
