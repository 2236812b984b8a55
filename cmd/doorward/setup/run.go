package setup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/internal/filelock"
)

// Process is what a run needs from the command line.
type Process struct {
	Out, Err  io.Writer // for the dry run, and for progress
	Terminal  Terminal  // nil: there is none
	UserAgent string
	NewSecret func() string
	// Credentials returns the caller's access key, which is used if the host has no valid key file.
	Credentials func(context.Context) (client.Credentials, error)
	// ReadBackup decrypts a backup, or the newest backup of a folder.
	ReadBackup func(path, passphraseFile string) ([]byte, error)
}

// run applies a plan.
type run struct {
	*plan
	Process
	options *Options
	result  Result
	backup  []byte // decrypted and verified
	// hasSurveyed is set in a run that makes or finishes a restore.
	hasSurveyed bool
}

// step is a part of a run. Repeating a step, or a part of it, does no harm.
type step struct {
	isNeeded bool
	title    string
	apply    func(context.Context) error
}

// The last line of an error reports the state of the host.
var (
	errUnchanged  = errors.New("nothing was changed")
	errUnfinished = errors.New("the setup is unfinished: correct the cause, and run the command again")
	errRestored   = errors.New("the store is restored, but the setup is unfinished: correct the cause, and run `doorward setup` without flags")
)

// Run sets this host up. The result of a dry run is nil. If buckets are missing, it returns a result and an error.
func Run(ctx context.Context, options Options, process Process) (*Result, error) {
	if !options.DryRun {
		lock, err := lockHost()
		if err != nil {
			return nil, err
		}
		defer lock.Close()
	}
	r := &run{Process: process, options: &options}
	err := r.completePlan(os.DirFS("/"), func() error { return r.checkPlan(ctx) })
	if errors.Is(err, fs.ErrPermission) && os.Geteuid() != 0 {
		err = fmt.Errorf("%w: run the command as root", err)
	}
	if err != nil {
		return nil, errors.Join(err, errUnchanged)
	}
	if options.DryRun {
		_, err := io.WriteString(process.Out, r.describePlan())
		return nil, err
	}
	if err := r.approvePlan(); err != nil {
		return nil, errors.Join(err, errUnchanged)
	}
	for _, s := range r.listSteps() {
		fmt.Fprintln(r.Err, s.title)
		switch err := s.apply(ctx); {
		case err != nil && options.Restore != "" && !r.record.IsRestoring:
			return nil, errors.Join(err, errRestored)
		case err != nil:
			return nil, errors.Join(err, errUnfinished)
		}
	}
	if r.record.NeedsSurvey {
		return r.completeResult(), errMissingBuckets
	}
	return r.completeResult(), nil
}

func lockHost() (*filelock.Lock, error) {
	if err := checkHost(); err != nil {
		return nil, err
	}
	lock, err := filelock.Try(lockFile)
	if errors.Is(err, filelock.ErrLocked) {
		return nil, errors.New("another `doorward setup` is running on this host: wait until it has finished")
	}
	return lock, err
}

// completePlan makes a plan that passes the check. If there is a terminal, it prompts for missing input and wrong answers.
func (r *run) completePlan(root fs.FS, check func() error) (err error) {
	i := &interview{Process: r.Process, options: r.options}
	for {
		if err := r.options.makePathsAbsolute(); err != nil {
			return err
		}
		r.plan, err = makePlan(root, r.options, r.NewSecret)
		if err == nil && !r.options.DryRun {
			err = check()
		}
		if err == nil {
			return nil
		}
		if err := i.correct(err); err != nil {
			return err
		}
	}
}

func (r *run) approvePlan() error {
	for _, note := range r.notes {
		fmt.Fprintln(r.Err, note)
	}
	if err := confirmEdits(r.Terminal, r.edits); err != nil || r.options.Restore == "" {
		return err
	}
	return r.approveRestore()
}

// listSteps returns the steps of this host, in order.
func (r *run) listSteps() []step {
	isNew := r.isFirstHost() && !r.record.IsProvisioned
	isRestore := r.options.Restore != ""
	return slices.DeleteFunc([]step{
		{r.options.AddStorage || r.options.RemoveOldStorage, "Update the names of the S3 servers in the store", r.updateServerNames},
		{true, "Write the settings and keys", r.writeFiles},
		{isRestore || r.isRebuilt, "Set the owners of the kept files", r.adoptKeptFiles},
		{isRestore, "Restore the store from " + r.options.Restore, r.restoreStore},
		{r.Trial != "" && isNew, "Copy the trial from " + r.Trial, r.adoptTrial},
		{r.fileServerUnit() != "", "Start the file server, " + r.fileServerUnit(), r.startFirstServer},
		{r.hasTwoServers(), "Start the file server, " + r.Added.fileServerUnit(), r.startAddedServer},
		{r.hasNode(), "Start the store node, " + nodeUnit, r.startNode},
		{isRestore, "Check the root user's access key", r.retireRootKey},
		{r.record.NeedsSurvey, "Compare the S3 servers with the recorded buckets", r.surveyStorage},
		{isNew, "Create the user " + adminUser + " unless it exists, and turn on the access log and nightly backups", r.provisionStore},
		{r.hasGateway(), "Start the gateway, " + gatewayUnit, r.startGateway},
		{r.isFirstHost(), "Make a backup, and verify it", r.checkBackup},
		{r.hasGateway(), "Send a signed S3 request through the gateway", r.checkS3},
		{!r.isFirstHost(), "Compare the site-wide settings with those of the other hosts", r.compareSettings},
	}, func(s step) bool { return !s.isNeeded })
}

func (r *run) writeFiles(ctx context.Context) error {
	for _, f := range r.files {
		if err := f.write(); err != nil {
			return err
		}
	}
	if r.Added != (Storage{}) { // its unit has a drop-in
		return systemctl(ctx, "daemon-reload")
	}
	return nil
}

func (r *run) saveRecord() error { return r.record.encode().write() }
