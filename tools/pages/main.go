// Command pages writes what packages have beside the program: the manual, and man pages and completion for
// shells, for the date of a release. It runs in the directory tools.
package main

import (
	"errors"
	"log"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/spf13/cobra/doc"

	"github.com/doorward/doorward/cmd/doorward/cli"
)

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: pages SECONDS-SINCE-1970 DIR MANUAL-DIR")
	}
	seconds, err := strconv.ParseInt(os.Args[1], 10, 64)
	if err == nil {
		err = write(time.Unix(seconds, 0).UTC(), os.Args[2])
	}
	if err == nil {
		err = copyManual(os.DirFS(".."), os.Args[3])
	}
	if err != nil {
		log.Fatal(err)
	}
}

func write(date time.Time, dir string) error {
	man, completion := filepath.Join(dir, "man"), filepath.Join(dir, "completion")
	if err := errors.Join(os.MkdirAll(man, 0o755), os.MkdirAll(completion, 0o755)); err != nil {
		return err
	}
	root := cli.Command()
	root.DisableAutoGenTag = true
	return errors.Join(
		doc.GenManTree(root, &doc.GenManHeader{Title: "DOORWARD", Section: "1", Date: &date, Source: "Doorward"}, man),
		root.GenBashCompletionFileV2(filepath.Join(completion, "doorward.bash"), true),
		root.GenZshCompletionFile(filepath.Join(completion, "_doorward")),
		root.GenFishCompletionFile(filepath.Join(completion, "doorward.fish"), true),
	)
}
