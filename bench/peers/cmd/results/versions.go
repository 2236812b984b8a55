package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/doorward/doorward/bench/peers/files"
	"github.com/doorward/doorward/bench/report"
)

const manyVersions = 1000

// versionSection compares operations on many versions at the built-in server and at MinIO.
func versionSection(p *page) (err error) {
	dir, err := os.MkdirTemp("", "doorward-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	fileSystem, err := describeFileSystem(p.ctx, dir)
	if err != nil {
		return err
	}
	stacks, err := files.NewStacks(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, stacks.Close()) }()
	var deletions, listings []contestant
	for _, name := range []string{builtInStack, minioServer} {
		s, err := p.startVersioned(stacks, name)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		deletions = append(deletions, contestant{name, func() (float64, error) { return measureDeleteObjects(p.ctx, s) }})
		listings = append(listings, contestant{name, func() (float64, error) { return measureVersionListing(p.ctx, s) }})
	}
	table := p.figures.Add("versions")
	for i, name := range []string{"DeleteObjects of 1,000 keys", "listing of one key's 1,000 versions"} {
		figures, err := p.alternate(5, report.Nanoseconds, [][]contestant{deletions, listings}[i]...)
		if err != nil {
			return err
		}
		table.Row(name+", "+fileSystem, figures...)
	}
	return nil
}

// describeFileSystem names the file system of a folder, and for ext4 whether it has a journal.
func describeFileSystem(ctx context.Context, dir string) (string, error) {
	out, err := exec.CommandContext(ctx, "findmnt", "--noheadings", "--output", "FSTYPE,SOURCE", "--target", dir).Output()
	if err != nil {
		return "", fmt.Errorf("findmnt: %w", err)
	}
	kind, device, _ := strings.Cut(strings.Join(strings.Fields(string(out)), " "), " ")
	if kind != "ext4" {
		return kind, nil
	}
	if journals, _ := filepath.Glob("/proc/fs/jbd2/" + filepath.Base(device) + "-*"); len(journals) == 0 {
		return "ext4 without a journal", nil
	}
	return "ext4 with a journal", nil
}

// startVersioned returns a server whose versioned bucket has many versions of the key "one".
func (p *page) startVersioned(stacks *files.Stacks, name string) (s *files.Server, err error) {
	if name == minioServer {
		s, err = stacks.StartMinIO(p.ctx, p.findMinIO())
	} else {
		s, err = stacks.StartBuiltIn(p.ctx, p.doorward, "builtin")
	}
	if err == nil {
		s, err = s.AddVersionedBucket(p.ctx)
	}
	for n := 0; n < manyVersions && err == nil; n++ {
		err = s.Send(p.ctx, 0, http.MethodPut, "/one", make([]byte, 4<<10))
	}
	return s, err
}

func measureDeleteObjects(ctx context.Context, s *files.Server) (float64, error) {
	folder := fmt.Sprint(time.Now().UnixNano(), "/")
	if err := uploadNewKeys(ctx, s, stackRequest{Request: files.Request{Path: "/" + folder}, count: manyVersions, isVersioned: true}); err != nil {
		return 0, err
	}
	body := []byte("<Delete>")
	for n := range manyVersions {
		body = fmt.Appendf(body, "<Object><Key>%s%d</Key></Object>", folder, n)
	}
	request := files.Request{Method: http.MethodPost, Path: "?delete", Body: append(body, "</Delete>"...), HasMD5: true}
	return timePerCall(s.ReadCPUTime, 1, func(int) error { return expectElements(ctx, s, request, "<Deleted>") })
}

func measureVersionListing(ctx context.Context, s *files.Server) (float64, error) {
	request := files.Request{Method: http.MethodGet, Path: "?versions&prefix=one"}
	return timePerCall(s.ReadCPUTime, 10, func(int) error { return expectElements(ctx, s, request, "<Version>") })
}

func expectElements(ctx context.Context, s *files.Server, request files.Request, element string) error {
	var document strings.Builder
	err := s.Do(ctx, request, &document)
	return checkCount(strings.Count(document.String(), element), manyVersions, err)
}
