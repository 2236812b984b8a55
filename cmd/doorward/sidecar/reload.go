package sidecar

import (
	"context"
	"errors"
	"os"

	"github.com/doorward/doorward/cmd/doorward/config"
	"github.com/doorward/doorward/embed"
	"github.com/doorward/doorward/internal/debugsocket"
	"github.com/doorward/doorward/internal/service"
	"github.com/doorward/doorward/sidecar/daemon"
)

// reload lets a new program take over in this process, with the sockets of the old one.
type reload struct {
	Process
	settings *config.Sidecar
	signals  <-chan os.Signal
	renewal  *service.Renewal
	held     service.Inherited
	host     *embed.Host
}

// wait returns false when ctx is done or a part has stopped, and true when a new program is ready to take over.
func (r *reload) wait(ctx context.Context, sockets daemon.Sockets, follower, open, decisions <-chan struct{}) bool {
	for {
		select {
		case <-r.signals:
			if err := r.prepare(ctx, sockets); err != nil {
				r.ReportRejectedReload(ctx, err)
				continue
			}
			r.Log.Info("handing over to the new program")
			_ = service.Tell(r.Getenv, "RELOADING=1") // the new program sends READY=1
			return true
		case <-ctx.Done():
			r.Log.Info("stopping")
			// Notify systemd, so that it does not treat the shutdown as a failure. A lost notification is harmless.
			_ = service.Tell(r.Getenv, "STOPPING=1")
			return false
		case <-follower:
			return false
		case <-open:
			return false
		case <-decisions:
			return false
		}
	}
}

// prepare checks that the new program could start, and hands the sockets over to it.
func (r *reload) prepare(ctx context.Context, sockets daemon.Sockets) error {
	if err := CheckDisk(r.host); err != nil {
		return err
	}
	own := ownAddresses(r.settings, sockets, r.held)
	if err := r.renewal.Check(ctx, CheckFlag, own); err != nil {
		return err
	}
	return hold(r.renewal, sockets, own)
}

// CheckDisk rejects a reload while the disk of the state directory hangs: the old program would stop, and the new one could not start.
func CheckDisk(host *embed.Host) error {
	if stall := host.Authorizer().DescribeStall(); stall != "" {
		return errors.New(stall + ": repeat the reload when the disk works")
	}
	return nil
}

// ReportServing notifies systemd, and the command that waits for a reload.
func (p Process) ReportServing(ctx context.Context) {
	if err := service.Tell(p.Getenv, "READY=1"); err != nil {
		p.Log.Warn("cannot notify systemd", "error", err)
	}
	debugsocket.ReportServing(ctx)
}

// ReportRejectedReload reports a failed reload to the log, the status and the command that waits for it. The condition holds
// until a new program takes over.
func (p Process) ReportRejectedReload(ctx context.Context, err error) {
	p.Log.Error("reload rejected, keeping the running program", "error", err)
	p.Drift.SetRejected("a reload", true)
	debugsocket.ReportRejectedReload(ctx)
}
