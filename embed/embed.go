package embed

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/doorward/doorward/cluster/mesh"
	"github.com/doorward/doorward/cluster/pki"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/durable"
	"github.com/doorward/doorward/internal/filelock"
	"github.com/doorward/doorward/internal/health"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/remote"
)

// Config says which store to follow, as whom, and how to decide.
type Config struct {
	// Nodes are addresses of store nodes (their peer.listen). One will do: a node tells
	// the others.
	Nodes []string
	// Site is where this server stands. It follows a node of that site while one can serve it. Empty: any node.
	Site string
	// Name is what this server would like to be called when it joins; with a
	// certificate, it is called what that says. Default: the host's name.
	Name string
	// State is the directory of the certificate and of the local snapshot, for this
	// process alone. It is made if it does not exist.
	State string
	// Token lets the server join (doorward cluster token create --kind sidecar). It is
	// needed until State holds a certificate, which is renewed by itself.
	Token string
	// Certificate, Key and Authority are PEM files to use instead of a token; they are
	// read again when they change.
	Certificate, Key, Authority string
	// Plain does without certificates, to nodes on loopback only.
	Plain bool
	// SnapshotKey says where the key is that seals the local snapshot. Default: a file
	// in State, which is made.
	SnapshotKey SnapshotKey

	// Carrier is where connections come from; nil means TCP.
	Carrier mesh.Carrier

	// Authorizer says how to decide; nil is [sidecar.DefaultConfig] with the events of [Log]. Its Keep and State are filled in.
	Authorizer *sidecar.Config
	// Decided returns how many decisions were made so far, for operators; nil: it is not
	// told.
	Decided func() uint64
	// ReportDrift returns the health conditions of the process for operators, a line "CODE: CAUSE" for each. It may be nil.
	ReportDrift func() string
	// Version is told to operators.
	Version string
	// Logger is told what happens. Nil: nobody is.
	Logger *slog.Logger
}

// SnapshotKey is where the key of the local snapshot can be: in a file, which is made if
// it does not exist, or in a systemd credential.
type SnapshotKey struct {
	File, Credential string
	// None does without a snapshot, so that the server cannot decide before it has reached
	// the store.
	None bool
}

// Host is an authorizer and what it follows.
type Host struct {
	config     Config
	lock       *filelock.Lock // of the state directory; nil: it cannot be written to
	files      *pki.Files     // nil: no certificates
	source     *remote.Source
	authorizer *sidecar.Authorizer
	wake       chan struct{} // capacity 1: the store's authorities may be others
	heeded     pki.Trust     // those that it was said of last
	restored   chan struct{} // see SavedStateRead

	nodesWriter, unreportedWriter, usageWriter durable.Background

	counted atomic.Uint64 // decisions at the last report
	at      atomic.Int64  // when that was, nanoseconds since 1970
}

// Open joins the store if that is still to be done, and makes the authorizer, which
// answers 503 until [Host.Run] has a view. A build that decides wrongly on this machine
// is an error ([sidecar.SelfTest]), and so are a missing token ([ErrNoToken]) and a state
// directory that another process has ([ErrInUse]).
func Open(ctx context.Context, config Config) (*Host, error) {
	if err := config.complete(); err != nil {
		return nil, err
	}
	if err := sidecar.SelfTest(ctx); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(config.State, 0o700); err != nil {
		return nil, fmt.Errorf("state directory: %w", err)
	}
	if config.Authorizer.Endpoints == nil {
		config.Logger.Warn("endpoints is not set: virtual-hosted-style requests are not recognized")
	}
	lock, err := lockState(config.State)
	if err != nil {
		return nil, fmt.Errorf("state directory: %w", err)
	}
	removeLeftovers(config.State)
	h := &Host{config: config, lock: lock, wake: make(chan struct{}, 1), restored: make(chan struct{})}
	if err = h.join(ctx); err == nil {
		err = h.open()
	}
	if err != nil {
		_ = lock.Close() // of nil too
		return nil, err
	}
	return h, nil
}

func (c *Config) complete() error {
	if len(c.Nodes) == 0 || c.State == "" {
		return errors.New("embed: Nodes and State are required")
	}
	if c.Name == "" {
		name, err := os.Hostname()
		if err != nil {
			return fmt.Errorf("embed: Name is empty, and the host name is unavailable: %w", err)
		}
		c.Name = name
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if c.Authorizer == nil {
		c.Authorizer = new(sidecar.DefaultConfig())
		c.Authorizer.Events = Log(c.Logger)
	}
	return nil
}

func (h *Host) open() (err error) {
	c := &h.config
	unreported, err := h.markUnreported()
	if err != nil {
		return err
	}
	h.source, err = remote.New(remote.Config{
		Nodes: c.Nodes, Name: c.Name, Version: c.Version, Dial: mesh.SidecarDialer(c.Name, h.files, c.Carrier),
		Remembered: h.loadNodes(), Remember: h.rememberNodes,
		Near: mesh.AtSite(c.Site),
		Far: func(following string) {
			c.Logger.Warn("no node at this site is available", "site", c.Site, "following", following)
		},
		Confirmed: func() time.Time {
			if s := h.authorizer.Status(); !errors.Is(s.Err, sidecar.ErrNotReady) {
				return time.Now().Add(-s.Staleness)
			}
			return time.Time{}
		},
		Report: h.report,
		Refusals: func(account iam.AccountID, most int) ([]iam.RefusedRequest, iam.Time) {
			return h.authorizer.RefusalsOf(account, most)
		},
		AskGateways: func(ctx context.Context, q wire.AskGateways) []wire.GatewayResult {
			return h.authorizer.AskGateways(ctx, q)
		},
		AccessSummary: func(after uint64) (iam.AccessSummary, uint64) {
			return h.authorizer.AccessSummary(after)
		},
		ActionsUsed: func(most int) []iam.ActionUse { return h.authorizer.ActionsUsed(most) },
		Usage:       func(most int) []iam.Usage { return h.authorizer.Usage(most) },
		Unsent:      func(rows []iam.Usage) { h.authorizer.UsageUnsent(rows) },
		Measured:    func(most int) []iam.Stored { return h.authorizer.Measured(most) },
		Recall:      func(all []iam.Stored) { h.authorizer.Recall(all) },
		Tried:       func() []iam.Tried { return h.authorizer.Tried() },
		Share:       func(all []iam.Tried) { h.authorizer.Share(all) },
		Settle:      h.settle, Trust: h.trusted,
		Unreported: unreported, Stopped: h.loadStopped(),
		Connected: func(node, address string) {
			h.unreportedWriter.Run(h.markReported)
			c.Logger.Info("following", "node", node, "address", address)
		},
	})
	if err != nil {
		return err
	}
	rules := *c.Authorizer
	rules.State = c.State
	if rules.Keep, err = h.keep(); err != nil {
		return err
	}
	if rules.Keep != nil {
		rules.Refused = &sidecar.KeepConfig{Path: filepath.Join(c.State, "refused"), Key: rules.Keep.Key}
	}
	h.watchSavedState(&rules)
	h.authorizer, err = sidecar.New(rules, h.source)
	return err
}

func (h *Host) watchSavedState(rules *sidecar.Config) {
	if rules.Keep == nil {
		close(h.restored)
		return
	}
	report := rules.Events.Kept
	rules.Events.Kept = func(index iam.Index, age time.Duration, err error) {
		if report != nil {
			report(index, age, err)
		}
		close(h.restored)
	}
}

// SavedStateRead returns a channel that is closed when [Host.Run] has read the saved state, or has found none that it can use.
func (h *Host) SavedStateRead() <-chan struct{} { return h.restored }

// Authorizer answers requests. It is safe for concurrent use.
func (h *Host) Authorizer() *sidecar.Authorizer { return h.authorizer }

// Name is what operators see this server as.
func (h *Host) Name() string { return h.config.Name }

// Certified returns when the certificate ends, zero if there is none or it cannot be read.
func (h *Host) Certified() time.Time {
	if h.files == nil {
		return time.Time{}
	}
	_, _, until, err := h.files.Identity()
	if err != nil {
		return time.Time{}
	}
	return until
}

// Run follows the store and renews the certificate until ctx is done or one of both
// fails for good. It is to be called once.
func (h *Host) Run(ctx context.Context) error {
	defer h.lock.Close() // the kernel unlocks it in any case
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var renewal error
	var wg sync.WaitGroup
	wg.Go(func() {
		defer cancel()
		renewal = h.renew(ctx)
	})
	h.usageWriter.Run(h.restoreUsage)
	err := h.authorizer.Run(ctx)
	cancel()
	wg.Wait()
	h.usageWriter.Run(h.saveUsage)
	h.recordStop()
	return errors.Join(unlessDone(err), unlessDone(renewal))
}

func unlessDone(err error) error {
	if errors.Is(err, context.Canceled) {
		return nil
	}
	return err
}

// maxSkew is how far the clock of this host may be from a node's: signatures are
// good for 15 minutes.
const maxSkew = 5 * time.Minute

// Ready says why this host should not be asked: no snapshot, cut off for too long,
// or a clock that cannot be right.
func (h *Host) Ready() error {
	if err := h.authorizer.Status().Err; err != nil {
		return err
	}
	if wrong := h.checkClock(); len(wrong) > 0 {
		return &health.Error{Finding: wrong[0]}
	}
	return nil
}

func (h *Host) checkClock() (wrong []health.Finding) {
	if skew := h.source.Skew(); skew.Abs() > maxSkew {
		wrong = append(wrong, health.HostClockWrong.New("the clock differs from the store's by %v", skew.Round(time.Second)))
	}
	return wrong
}

// report is what the node is told now and then.
func (h *Host) report() wire.Progress {
	p := wire.Progress{Staleness: uint32(h.authorizer.Status().Staleness.Milliseconds()), Used: h.authorizer.Used(wire.MaxUses)}
	findings := append(h.checkClock(), health.HostDiskStalled.When(h.authorizer.DescribeStall())...)
	if h.config.ReportDrift != nil {
		findings = append(findings, health.Decode(h.config.ReportDrift(), health.Unrecognized)...)
	}
	p.Status = &iam.SidecarStatus{Gateways: h.authorizer.Gateways(), Warning: health.Encode(findings, iam.MaxStatusText)}
	if expires := h.Certified(); !expires.IsZero() {
		p.Status.CertificateExpires = iam.At(expires)
	}
	if h.config.Decided != nil {
		now, decided := time.Now().UnixNano(), h.config.Decided()
		seconds := float64(now-h.at.Swap(now)) / float64(time.Second)
		p.Rate = uint32(float64(decided-h.counted.Swap(decided)) / max(seconds, 1))
	}
	return p
}

// lostAgain is how often a log is told that the store is still away for the same reason:
// it is tried every second.
const lostAgain = time.Minute

// Log returns events that tell log what an operator wants to know of an authorizer.
func Log(log *slog.Logger) sidecar.Events {
	var lost string // the reason that was told last, at told
	var told time.Time
	return sidecar.Events{
		Restored: func(index iam.Index, records uint64) {
			log.Info("snapshot in effect", "index", index, "records", records)
		},
		Kept: func(index iam.Index, age time.Duration, err error) {
			switch {
			case err != nil:
				log.Warn("saved state is not used", "reason", err)
			case index > 0:
				log.Info("serving from the saved state", "index", index, "age", age.Round(time.Millisecond))
			}
		},
		KeepFailed: func(err error) {
			log.Error("cannot save the state", "reason", err)
		},
		SourceLost: func(err error, retry time.Duration) {
			if reason := err.Error(); reason != lost || time.Since(told) >= lostAgain {
				log.Warn("lost the connection to the store, serving from memory", "retry", retry, "reason", err)
				lost, told = reason, time.Now()
			}
		},
		Diverged: func(index iam.Index) {
			log.Error("state differs from the store's, loading a snapshot", "index", index)
		},
	}
}
