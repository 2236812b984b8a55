package main

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"io"
	"path/filepath"

	"github.com/doorward/doorward/fileserver/private"
)

// parseOffline parses the arguments of a command that reads a directory without serving it. Each has one boolean option.
func parseOffline(args []string, command, option string) (_ private.Config, isSet bool, _ error) {
	flags := flag.NewFlagSet(command, flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	flags.BoolVar(&isSet, option, false, "")
	objects := flags.String("objects", "", "")
	if flags.Parse(args) != nil || flags.NArg() != 1 {
		return private.Config{}, false, fmt.Errorf("%w: want %s [--%s] [--objects DIR] DIR. The last DIR has the folder backend, as /var/lib/doorward-objects does, and --objects is for --s3-root", errUsage, command, option)
	}
	dir := flags.Arg(0)
	return private.Config{Objects: cmp.Or(*objects, filepath.Join(dir, "s3")), Metadata: filepath.Join(dir, "backend")}, isSet, nil
}

func pruneValues(args []string, out io.Writer) error {
	config, isDryRun, err := parseOffline(args, "--prune-values", "dry-run")
	if err != nil {
		return err
	}
	pruned, err := private.PruneValues(context.Background(), config, isDryRun)
	switch {
	case err != nil:
		return err
	case pruned.Count == 0:
		fmt.Fprintln(out, "No value is unused.")
	case isDryRun:
		fmt.Fprintf(out, "Would move %d unused values (%d bytes) to %s.\n", pruned.Count, pruned.Bytes, pruned.To)
	default:
		fmt.Fprintf(out, "Moved %d unused values (%d bytes) to %s. Delete that folder when --verify finds no damage. To undo this, move its files to %s.\n",
			pruned.Count, pruned.Bytes, pruned.To, pruned.From)
	}
	return nil
}
