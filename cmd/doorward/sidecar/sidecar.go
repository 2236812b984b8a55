package sidecar

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"syscall"

	"github.com/doorward/doorward/cmd/doorward/config"
	"github.com/doorward/doorward/embed"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/debugsocket"
	"github.com/doorward/doorward/internal/health"
	"github.com/doorward/doorward/internal/health/drift"
	"github.com/doorward/doorward/internal/logwriter"
	"github.com/doorward/doorward/internal/platform"
	"github.com/doorward/doorward/internal/service"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/daemon"
	"github.com/doorward/doorward/sidecar/frontend"
	"github.com/doorward/doorward/sidecar/metrics"
)

// Process is what a sidecar knows of the world outside.
type Process struct {
	Version string
	Out     io.Writer // of a decision log on standard output
	Log     *slog.Logger
	Getenv  func(string) string
	Token   string   // to join with, if there is no certificate yet
	Args    []string // that it was started with, without its name
	Drift   *drift.Monitor

	LogWriter *logwriter.Writer // of Log, to flush it before a reload; may be nil
}

// CheckFlag has the command say whether it could start, and no more.
const CheckFlag = "--check"

// Run serves until ctx is done or a part fails. The settings are complete and valid. At
// SIGUSR2 it ends too, and the program begins anew in this process, as it then is, with
// the settings as they then are and the sockets as they were.
func Run(ctx context.Context, settings *config.Sidecar, p Process) error {
	told := make(chan os.Signal, 1)
	signal.Notify(told, platform.RenewSignal)
	renewal, err := service.NewRenewal(p.Args)
	if err != nil {
		return err
	}
	held, err := service.Inherit(p.Getenv)
	if err != nil {
		return err
	}
	r := &reload{Process: p, settings: settings, signals: told, renewal: renewal, held: held}
	renewing, err := serve(ctx, settings, p, r)
	signal.Ignore(platform.RenewSignal, syscall.SIGHUP) // also in the new program, until it handles them
	if !renewing || ctx.Err() != nil {
		return err
	}
	if err != nil {
		p.Log.Error("error while stopping for a reload", "error", err)
	}
	p.LogWriter.Flush()
	return renewal.Begin()
}

// serve runs all parts until one ends, or until a new program is to take over. Then all of
// them have ended.
func serve(ctx context.Context, settings *config.Sidecar, p Process, r *reload) (renewing bool, err error) {
	closing := func(close func() error) { err = errors.Join(err, close()) }

	// The sockets' addresses are taken first: a second sidecar on this host ends here,
	// before it has touched anything.
	sockets, err := takeSockets(settings, r.held, p)
	if err != nil {
		return false, err
	}
	defer sockets.Close()

	decisions, err := daemon.OpenDecisions(settings.DecisionLog, p.Out, uint64(settings.Allows))
	if err != nil {
		return false, err
	}
	defer closing(decisions.Stop)

	// The authorizer follows before the sockets open, and stops after them: what they have
	// read is answered.
	counters := metrics.New(decisions.Log)
	embedding := Embedding(settings, p, counters, decisions.Log)
	embedding.ReportDrift = func() string { return health.Encode(p.Drift.Findings(), iam.MaxStatusText) }
	host, err := embed.Open(ctx, embedding)
	if err != nil {
		return false, err
	}
	r.host = host
	counters.Of(host.Authorizer())
	counters.Certified = host.Certified
	follower := service.Start("authorizer", host.Run)
	defer closing(follower.Stop)

	sockets.Frontend.Ready = host.Ready
	sockets.Frontend.Metrics = counters.Handler(frontend.NewGauge(host.Authorizer(), host.Ready, p.Drift.Findings))
	debugsocket.Publish(ctx, debugsocket.Sidecar, frontend.New(sockets.Frontend, host.Authorizer()))
	_ = AwaitFirstView(ctx, host) // r.wait returns if ctx is done
	open := sockets.Open(host.Authorizer())
	defer closing(open.Stop)

	p.Log.Info("serving", "sidecar", host.Name(), "socket", settings.Socket, "http", settings.HTTP, "version", p.Version)
	p.ReportServing(ctx)
	return r.wait(ctx, sockets, follower.Ended(), open.Ended(), decisions.Ended()), nil
}

// Embedding is what the settings say about the authorizer.
func Embedding(s *config.Sidecar, p Process, counters *metrics.Metrics, decisions *sidecar.DecisionLog) embed.Config {
	rules := sidecar.DefaultConfig()
	rules.Region, rules.Regions, rules.AnyRegion, rules.Endpoints = s.Region, s.Regions, s.AnyRegion, s.Endpoints
	rules.Backend = s.BackendName
	rules.HideBuckets, rules.Supports = s.HideBuckets, s.Supports
	rules.BucketPolicyBytes = s.BucketPolicyCacheMiB << 20
	rules.Events = embed.Log(p.Log)
	if decisions != nil {
		rules.Events.Decided = decisions.Record
	}
	counters.Listen(&rules.Events)
	return embed.Config{
		Nodes: s.Nodes, Site: s.Site, Name: s.Name, State: s.State, Token: p.Token, Plain: s.Plain,
		Certificate: s.Certificate, Key: s.Key, Authority: s.Authority, SnapshotKey: embed.SnapshotKey(s.SnapshotKey),
		Authorizer: &rules, Decided: counters.Decisions, Version: p.Version, Logger: p.Log,
	}
}
