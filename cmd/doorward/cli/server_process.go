package cli

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/user"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/doorward/doorward/cluster/pki"
	"github.com/doorward/doorward/cmd/doorward/config"
	"github.com/doorward/doorward/cmd/doorward/reload"
	"github.com/doorward/doorward/cmd/doorward/server"
	"github.com/doorward/doorward/internal/debugsocket"
	"github.com/doorward/doorward/internal/health/drift"
	"github.com/doorward/doorward/internal/platform"
	"github.com/doorward/doorward/internal/service"
	"github.com/doorward/doorward/internal/textfile"
)

// addReload adds the flag --reload to a command that has the flag --check.
func addReload(a *app, cmd *cobra.Command, role debugsocket.Role, check *bool) {
	pid := cmd.Flags().Int("reload", 0, "reload the running "+string(role)+" with this `PID`, wait for the result, and fail if the reload fails")
	cmd.MarkFlagsMutuallyExclusive("reload", "check")
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !cmd.Flags().Changed("reload") {
			return run(cmd, args)
		}
		if *pid <= 0 {
			return fmt.Errorf("--reload is %d: want the process ID of the running %s", *pid, role)
		}
		*check = true
		if err := reload.Request(cmd.Context(), *pid, role, func() error { return run(cmd, args) }); err != nil {
			return err
		}
		a.say("The %s runs the installed binary with the current settings.", role)
		return nil
	}
}

// formatReload returns the command that reloads this process.
func formatReload(role debugsocket.Role) string {
	return fmt.Sprintf("systemctl reload, or doorward %s --reload %d", role, os.Getpid())
}

// becomeServiceUser makes a check by root continue as the owner of the service's directory, because root can read every file.
// The change is permanent. A process that checks its own reload already has the right user.
func (a *app) becomeServiceUser(dir, settingsFile string) {
	info, err := os.Stat(dir)
	if err != nil || os.Geteuid() != 0 || service.Offered(a.Getenv) != nil {
		return
	}
	owner, _ := platform.OwnerOf(info)
	if owner.UID == 0 {
		return
	}
	name, gid, groups := strconv.Itoa(owner.UID), owner.GID, []int{owner.GID}
	if account, err := user.LookupId(name); err == nil {
		name = account.Username
		gid, groups = findGroups(account)
		_ = os.Setenv("HOME", account.HomeDir) // for programs that the settings name
	}
	if err := platform.BecomeUser(owner.UID, gid, groups); err != nil {
		a.say("Warning: checking as root, because the command cannot become the user %s: %v", name, err)
		return
	}
	a.say("Checking as the user %s, the owner of %s.", name, dir)
	if about, err := os.Stat(settingsFile); err == nil && !about.Mode().IsRegular() {
		return
	}
	// This is no error, because tools such as Ansible check a private copy before they install it.
	if _, err := textfile.Read(settingsFile, 16<<20); errors.Is(err, os.ErrPermission) {
		a.say("Warning: the user %s cannot read %s. The service needs that permission for its settings file.", name, settingsFile)
	}
}

func findGroups(account *user.User) (primary int, all []int) {
	primary, _ = strconv.Atoi(account.Gid) // it is a number on Unix
	ids, _ := account.GroupIds()           // a missing group only makes the check stricter
	for _, text := range ids {
		if id, err := strconv.Atoi(text); err == nil {
			all = append(all, id)
		}
	}
	return primary, all
}

// newMonitor returns the monitor of this process's binary and log.
func (a *app) newMonitor(role debugsocket.Role) *drift.Monitor {
	return drift.New("the "+string(role), drift.FindBinary(), a.serverLog.Findings)
}

// startMonitor runs a monitor until stop is called.
func startMonitor(m *drift.Monitor) (stop func()) {
	ctx, stop := context.WithCancel(context.Background())
	go m.Run(ctx) // nothing waits for it, because it may hang on a disk
	return stop
}

// watch makes a node report a change of its settings file that would stop its next start.
func (f *serverFlags) watch(a *app, cmd *cobra.Command, m *drift.Monitor, log *slog.Logger) {
	given := f.given(cmd)
	m.WatchSettings(f.file, func() bool {
		loaded, err := config.Load(f.file, a.Getenv, given)
		if err == nil {
			err = loaded.Validate()
		}
		if err != nil {
			log.Error("the changed settings file is invalid, so the node would not start again", "error", err)
		}
		return err == nil
	})
}

// watchTLSCertificate makes a process report that it cannot use the files of its certificate for clients anymore.
func watchTLSCertificate(m *drift.Monitor, log *slog.Logger, files config.Certificate) {
	watchCertificate(m, log, "TLS certificate", files.Certificate, func() error { return server.CheckCertificate(files) })
}

// watchMemberCertificate does the same for a certificate that was issued manually to a member of the store.
func watchMemberCertificate(m *drift.Monitor, log *slog.Logger, certificate, key, authority string) {
	watchCertificate(m, log, "member certificate", certificate, func() error {
		return (&pki.Files{Certificate: certificate, Key: key, Authority: authority}).Check()
	})
}

func watchCertificate(m *drift.Monitor, log *slog.Logger, kind, path string, check func() error) {
	if path == "" {
		return
	}
	m.WatchFiles("the changed files of the "+kind+" "+path, check, func(err error) {
		log.Error("the changed certificate files are invalid, keeping the previous certificate", "certificate", path, "error", err)
	})
}
