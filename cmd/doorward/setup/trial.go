package setup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/doorward/doorward/cmd/doorward/config"
	"github.com/doorward/doorward/cmd/doorward/server"
	"github.com/doorward/doorward/internal/durable"
	"github.com/doorward/doorward/internal/filelock"
)

// stagingDir receives the data of a trial. It is inside each data directory, which may be a mount point.
const stagingDir = ".trial"

func (p *plan) needsTrialCopy() bool { return p.Trial != "" && !p.record.IsTrialCopied }

// chooseTrialRegion continues with the region that `doorward dev --region` has recorded, unless the options name one.
func (p *planner) chooseTrialRegion() error {
	const maxSize = 64
	path := p.Trial + "/" + config.TrialRegionFile
	if !p.needsTrialCopy() || p.Backend == "" || p.Region != "" || !p.exists(path) {
		return nil
	}
	if info, err := fs.Lstat(p.root, path[1:]); err != nil || !info.Mode().IsRegular() || info.Size() > maxSize { // root must not follow a user's link
		return fmt.Errorf("--trial: %s is not a file with a region: pass --region", path)
	}
	if region := strings.TrimSpace(string(p.read(path))); region != config.DefaultGateway().Region {
		p.Region = region
	}
	return nil
}

// checkTrial requires a complete trial, and empty directories for its data.
func (p *planner) checkTrial() error {
	before := p.previous.Choices.Trial
	switch {
	case p.previous.IsTrialCopied && p.Trial != before:
		return fmt.Errorf("this host already has the store of the trial in %s, and this command replaces no store: omit --trial", before)
	case !p.needsTrialCopy():
		return nil
	case !p.isDir(p.Trial+"/node") || !p.exists(p.Trial+"/root.key"):
		return fmt.Errorf("--trial: %s has no store: specify the data directory of `doorward dev`, such as .doorward", p.Trial)
	case p.Builtin && !(p.isDir(p.Trial+"/s3") && p.isDir(p.Trial+"/backend")):
		return fmt.Errorf("--trial: %s has no objects: add --backend or --shared for the storage that the trial used", p.Trial)
	case p.hasStore() || p.exists(encryptionFile) || p.exists(rootKeyFile):
		return fmt.Errorf("this host already has a store or its key in %s, and this command replaces neither: omit --trial, or uninstall that node first", p.oldServer.Data)
	case p.Builtin && p.hasData(objectsDir, stagingDir):
		return fmt.Errorf("%s is not empty, and this command replaces no objects: move its content away", objectsDir)
	case filepath.Join(p.oldServer.Data, filepath.Base(encryptionFile)) != p.oldServer.EncryptionKey.File:
		return fmt.Errorf("the trial's key becomes encryption.key in the data directory: set encryption_key.file in %s to that file", serverFile)
	}
	return nil
}

// lockTrial fails if the trial is running, and keeps it from starting during the copy.
func (r *run) lockTrial() (*filelock.Lock, error) {
	path := r.Trial + "/node/lock"
	if info, err := os.Lstat(path); err != nil || !info.Mode().IsRegular() { // root must not follow a user's link
		return nil, fmt.Errorf("--trial: %s is missing or not a regular file: copy the whole directory of the trial", path)
	}
	lock, err := filelock.Try(path)
	if errors.Is(err, filelock.ErrLocked) {
		return nil, fmt.Errorf("the trial in %s is still running: stop it with Ctrl-C", r.Trial)
	}
	return lock, err
}

const regionAdvice = "The trial accepted every region, and this host accepts %s. If clients sign for another, such as auto, add it to regions in " +
	gatewayFile + " and " + serverFile + ". The gateway's any_region accepts all, but a key's first request for another region then fails while the store is down."

// adoptTrial copies the trial into the staging directories, and then moves their entries into place.
func (r *run) adoptTrial(ctx context.Context) error {
	if r.needsTrialCopy() {
		if err := r.copyTrial(ctx); err != nil {
			return err
		}
		r.record.IsTrialCopied = true
		r.result.Advice = append(r.result.Advice, fmt.Sprintf(regionAdvice, r.gateway.Region))
		if err := r.saveRecord(); err != nil {
			return err
		}
	}
	return errors.Join(publishStaging(r.server.Data), publishStaging(objectsDir))
}

func (r *run) copyTrial(ctx context.Context) error {
	lock, err := r.lockTrial()
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := r.stage(ctx, r.server.Data, serviceOwner, prepareStore, "node/.", "audit", "history", "root.key"); err != nil {
		return err
	}
	if !r.Builtin {
		return nil
	}
	return r.stage(ctx, objectsDir, objectsOwner, func(string) error { return nil }, "s3", "backend")
}

// prepareStore converts the copy of a trial's store to the layout of the package.
func prepareStore(dir string) error {
	if err := os.Rename(filepath.Join(dir, "root.key"), filepath.Join(dir, filepath.Base(encryptionFile))); err != nil {
		return err
	}
	return server.RequestRootKey(dir)
}

// stage copies entries of the trial, with their extended attributes, into a new staging directory.
func (r *run) stage(ctx context.Context, dir, owner string, prepare func(staging string) error, entries ...string) error {
	staging := filepath.Join(dir, stagingDir)
	if err := ensurePrivateDir(dir, owner); err != nil {
		return err
	}
	if err := os.RemoveAll(staging); err != nil { // an incomplete copy
		return err
	}
	if err := os.Mkdir(staging, 0o700); err != nil {
		return err
	}
	for _, entry := range entries {
		if _, err := os.Lstat(r.Trial + "/" + entry); errors.Is(err, fs.ErrNotExist) { // a trial of an earlier release
			continue
		}
		// cp would write through a link of that name, which the trial's owner can put into node.
		if _, err := os.Lstat(filepath.Join(staging, entry)); !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("%s/node/%s does not belong to a trial: remove it", r.Trial, entry)
		}
		// Unlike --archive alone, --preserve=xattr fails if an attribute is lost.
		if err := execute(ctx, "", "cp", "--archive", "--no-preserve=context", "--preserve=xattr", r.Trial+"/"+entry, staging); err != nil {
			return err
		}
	}
	if err := prepare(staging); err != nil {
		return err
	}
	if err := execute(ctx, "", "chown", "--recursive", "--no-dereference", owner+":", staging); err != nil {
		return err
	}
	return execute(ctx, "", "sync", "--file-system", staging)
}

// publishStaging moves the entries of a staging directory, if there is one, into its parent.
func publishStaging(dir string) error {
	staging := filepath.Join(dir, stagingDir)
	if info, err := os.Lstat(staging); err != nil || !info.IsDir() {
		return nil
	}
	entries, err := os.ReadDir(staging)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		target := filepath.Join(dir, entry.Name())
		if _, err := os.Lstat(target); !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("%s was created while the trial's data was in %s, and this command replaces no data: stop the services, and move it away", target, staging)
		}
		if err := durable.Rename(filepath.Join(staging, entry.Name()), target); err != nil {
			return err
		}
	}
	return durable.Remove(staging)
}
