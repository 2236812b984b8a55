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

// formPair is a form of the file server, and the service with which it is compared.
type formPair struct {
	name       string
	ours, peer stack
}

// formSection compares the one-process form with MinIO, and both modes of doorward-s3 with the latest release.
func formSection(p *page) (err error) {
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
	pairs, err := p.startPairs(stacks)
	if err != nil {
		return err
	}
	table := p.figures.Add("forms", "file system", fileSystem)
	for _, r := range listFormRequests() {
		var ratios []report.Figure
		for _, pair := range pairs {
			if r.isVersioned && pair.ours.versioned == nil {
				continue
			}
			figures, err := p.alternate(5, report.Nanoseconds, p.enter(pair.ours, r), p.enter(pair.peer, r))
			if err != nil {
				return fmt.Errorf("%s: %w", r.name, err)
			}
			ratio := figures[2]
			ratio.Name = pair.name
			ratios = append(ratios, ratio)
		}
		table.Row(r.name, ratios...)
	}
	return nil
}

func (p *page) enter(s stack, r formRequest) contestant {
	server := s.serverFor(stackRequest{isVersioned: r.isVersioned}, 1)
	return contestant{s.name, func() (float64, error) { return r.round(p.ctx, server) }}
}

func (p *page) startPairs(stacks *files.Stacks) (_ []formPair, failed error) {
	previous := filepath.Join(filepath.Dir(p.doorward), release, "doorward")
	start := func(name string, run func() (*files.Server, error)) stack {
		if failed != nil {
			return stack{}
		}
		s, err := p.fillStack(name, false, run)
		if err == nil && !strings.HasPrefix(name, sharedStack) {
			s.versioned, err = p.addManyVersions(s.plain)
		}
		if err != nil {
			failed = fmt.Errorf("%s: %w", name, err)
		}
		return s
	}
	pairs := []formPair{{
		"one process ÷ MinIO",
		start("dev", func() (*files.Server, error) { return stacks.StartDev(p.ctx, p.doorward) }),
		start(minioServer, func() (*files.Server, error) { return stacks.StartPlainMinIO(p.ctx, p.findMinIO()) }),
	}, {
		builtInStack + " ÷ " + releaseName,
		start(builtInStack, func() (*files.Server, error) { return stacks.StartBuiltIn(p.ctx, p.doorward, "builtin") }),
		start(releaseName, func() (*files.Server, error) { return stacks.StartBuiltIn(p.ctx, previous, "builtin-previous") }),
	}, {
		sharedStack + " ÷ " + releaseName,
		start(sharedStack, func() (*files.Server, error) { return stacks.StartShared(p.ctx, p.doorward, "shared") }),
		start(sharedStack+" "+releaseName, func() (*files.Server, error) { return stacks.StartShared(p.ctx, previous, "shared-previous") }),
	}}
	return pairs, failed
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
