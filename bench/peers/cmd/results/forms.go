package main

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/doorward/doorward/bench/peers/files"
)

const manyVersions = 1000

// formRequests has each upload before the requests for its object.
var formRequests = []stackRequest{
	newKeyPut, smallPut, smallGet, smallHead, largePut, largeGet, rangeGet, listing, versionedPut, versionedDelete,
	{name: "copy of 32 MiB", Request: files.Request{Method: http.MethodPut, Path: "/data/copy", CopyOf: "/data/large"}, count: 2, isLarge: true},
	{name: "multipart upload of 4 × 8 MiB", measure: measureMultipart},
	{name: "DeleteObjects of 1,000 versioned keys", isVersioned: true, measure: measureDeleteObjects},
	{name: "listing of 1,000 versions", isVersioned: true, measure: measureVersionListing},
}

// formSection compares the one-process form with MinIO, and without syncs with versitygw.
func formSection(p *page) error {
	startDev := func(c contents, options ...string) starter {
		return starter{oneProcess, c, func(s *files.Stacks) (*files.Server, error) { return s.StartDev(p.ctx, p.doorward, "dev", options...) }}
	}
	versions := contents{hasVersions: true}
	if err := p.compareForms("forms", startDev(versions), p.startPeer(minioServer, versions, (*files.Stacks).StartPlainMinIO)); err != nil {
		return err
	}
	return p.withServices([]starter{startDev(contents{}, "--s3-no-sync"), p.startPeer(versitygwServer, contents{}, (*files.Stacks).StartPlainVersitygw)},
		func(all []service) error { return p.compareServices("forms/versitygw", unsyncedRequests, 1, all) })
}

// releaseFormSection compares both modes of doorward-s3 with the last release.
func releaseFormSection(p *page) error {
	versions := contents{hasVersions: true}
	err := p.compareForms("release-forms", p.startBuiltIn(builtInStack, p.doorward, versions), p.startBuiltIn(releaseName, p.findRelease(), versions))
	if err != nil {
		return err
	}
	return p.compareForms("release-forms/shared", p.startShared(sharedStack, p.doorward, contents{}), p.startShared(releaseName, p.findRelease(), contents{}))
}

func (p *page) compareForms(name string, pair ...starter) error {
	return p.withServices(pair, func(all []service) error {
		for _, s := range all {
			if s.versioned == nil {
				continue
			}
			overwrite := stackRequest{Request: files.Request{Method: http.MethodPut, Path: "/one", Body: make([]byte, 4<<10)}, count: manyVersions}
			if err := overwrite.sendAll(p.ctx, s.versioned, 1); err != nil {
				return fmt.Errorf("%s: %w", s.name, err)
			}
		}
		return p.compareServices(name, formRequests, files.MaxClients, all)
	})
}

func measureMultipart(ctx context.Context, s *files.Server) (sample, error) {
	part := make([]byte, 8<<20)
	return measureCalls(s.ReadCPUTime, 2, func(int) error { return s.UploadInParts(ctx, "/data/parts", part, 4) })
}

func measureDeleteObjects(ctx context.Context, s *files.Server) (sample, error) {
	folder := fmt.Sprint(time.Now().UnixNano(), "/")
	if err := uploadNewKeys(ctx, s, "/"+folder, manyVersions); err != nil {
		return sample{}, err
	}
	body := []byte("<Delete>")
	for n := range manyVersions {
		body = fmt.Appendf(body, "<Object><Key>%s%d</Key></Object>", folder, n)
	}
	request := files.Request{Method: http.MethodPost, Path: "?delete", Body: append(body, "</Delete>"...), HasMD5: true}
	return measureCalls(s.ReadCPUTime, 1, func(int) error { return expectElements(ctx, s, request, "<Deleted>") })
}

func measureVersionListing(ctx context.Context, s *files.Server) (sample, error) {
	request := files.Request{Method: http.MethodGet, Path: "?versions&prefix=one"}
	return measureCalls(s.ReadCPUTime, 10, func(int) error { return expectElements(ctx, s, request, "<Version>") })
}

func expectElements(ctx context.Context, s *files.Server, request files.Request, element string) error {
	var document strings.Builder
	err := s.Do(ctx, request, &document)
	if count := strings.Count(document.String(), element); err == nil && count != manyVersions {
		return fmt.Errorf("the response has %d of %s, want %d", count, element, manyVersions)
	}
	return err
}
