package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/bench/peers/files"
	"github.com/doorward/doorward/bench/report"
)

const manyVersions = 1000

// formRequest measures one round. It returns the CPU time per request.
type formRequest struct {
	name        string
	isVersioned bool
	round       func(context.Context, *files.Server) (float64, error)
}

func listFormRequests() (all []formRequest) {
	copying := stackRequest{name: "copy of 32 MiB", Request: files.Request{Method: http.MethodPut, Path: "/data/copy", CopyOf: "/data/large"}, count: 2, isLarge: true}
	for _, r := range append(slices.Clone(stackRequests), copying) {
		if r.isPaged || r.HasMD5 {
			continue
		}
		r.Body = make([]byte, r.size)
		clients := files.MaxClients
		if r.isLarge {
			clients = 1
		}
		round := func(ctx context.Context, s *files.Server) (float64, error) { return r.measureRound(ctx, s, clients) }
		all = append(all, formRequest{r.name, r.isVersioned, round})
	}
	return append(all,
		formRequest{"multipart upload of 4 × 8 MiB", false, measureMultipart},
		formRequest{"DeleteObjects of 1,000 versioned keys", true, measureDeleteObjects},
		formRequest{"listing of 1,000 versions", true, measureVersionListing})
}

// form is a way to run an S3 service.
type form struct {
	name  string
	start func(*files.Stacks) (*files.Server, error)
}

const oneProcess = "one process"

// formSection compares the one-process form with MinIO.
func formSection(p *page) error {
	return p.compareForms("forms",
		form{oneProcess, func(s *files.Stacks) (*files.Server, error) { return s.StartDev(p.ctx, p.doorward) }},
		form{minioServer, func(s *files.Stacks) (*files.Server, error) { return s.StartPlainMinIO(p.ctx, p.findMinIO()) }})
}

// releaseFormSection compares both modes of doorward-s3 with the latest release.
func releaseFormSection(p *page) error {
	builtIn := func(name, program string) form {
		return form{name, func(s *files.Stacks) (*files.Server, error) { return s.StartBuiltIn(p.ctx, program, name) }}
	}
	shared := func(name, program string) form {
		return form{name, func(s *files.Stacks) (*files.Server, error) { return s.StartShared(p.ctx, program, name) }}
	}
	return errors.Join(
		p.compareForms("release-forms", builtIn(builtInStack, p.doorward), builtIn(releaseName, p.findRelease())),
		p.compareForms("release-forms/shared", shared(sharedStack, p.doorward), shared(sharedStack+"-"+releaseName, p.findRelease())))
}

func (p *page) compareForms(name string, ours, peer form) (err error) {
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
	var pair [2]stack
	for i, f := range []form{ours, peer} {
		if pair[i], err = p.startForm(stacks, f); err != nil {
			return fmt.Errorf("%s: %w", f.name, err)
		}
	}
	table := p.figures.Add(name, "file system", fileSystem)
	for _, r := range listFormRequests() {
		if r.isVersioned && pair[0].versioned == nil {
			continue
		}
		figures, err := p.alternate(5, report.Nanoseconds, p.enter(pair[0], r), p.enter(pair[1], r))
		if err != nil {
			return fmt.Errorf("%s: %w", r.name, err)
		}
		table.Row(r.name, figures...)
	}
	return nil
}

func (p *page) enter(s stack, r formRequest) contestant {
	server := s.serverFor(stackRequest{isVersioned: r.isVersioned}, 1)
	return contestant{s.name, func() (float64, error) { return r.round(p.ctx, server) }}
}

func (p *page) startForm(stacks *files.Stacks, f form) (stack, error) {
	s, err := p.fillStack(f.name, false, func() (*files.Server, error) { return f.start(stacks) })
	if err == nil && !strings.HasPrefix(f.name, sharedStack) {
		s.versioned, err = p.addManyVersions(s.plain)
	}
	return s, err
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

// addManyVersions returns the server with a versioned bucket, which has many versions of the key "one".
func (p *page) addManyVersions(plain *files.Server) (*files.Server, error) {
	s, err := plain.AddVersionedBucket(p.ctx)
	for n := 0; n < manyVersions && err == nil; n++ {
		err = s.Send(p.ctx, 0, http.MethodPut, "/one", make([]byte, 4<<10))
	}
	return s, err
}

func measureMultipart(ctx context.Context, s *files.Server) (float64, error) {
	part := make([]byte, 8<<20)
	return timePerCall(s.ReadCPUTime, 2, func(int) error { return s.UploadInParts(ctx, "/data/parts", part, 4) })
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
