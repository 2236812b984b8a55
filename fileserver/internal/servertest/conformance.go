package servertest

import (
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/doorward/doorward/fileserver"
	"github.com/doorward/doorward/fileserver/durable"
)

// Mode opens a backend on a new directory, whose subdirectories are the buckets. root has all files of the backend.
type Mode func(t *testing.T, disk durable.Syncer, log io.Writer) (files fileserver.Backend, root, buckets string)

// site is a server with an empty bucket.
type site struct {
	*Client
	t            *testing.T
	files        fileserver.Backend
	root, folder string // of the backend, and of the bucket
	log          *Log
	network      *Network // nil on a local disk
	firstHost    *Client  // of a network
	storesTwins  bool     // the mode stores the key a beside the folder object a/
	onSync       atomic.Pointer[func() error]
}

// Log is a writer that a test can read meanwhile.
type Log struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *Log) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *Log) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// Conformance runs the tests of the behavior that all modes have. They need no root.
func Conformance(t *testing.T, storesTwins bool, open Mode) {
	runSuite(t, func(s *site, options fileserver.Config) {
		s.storesTwins = storesTwins
		var buckets string
		s.files, s.root, buckets = open(s.t, s.intercept, s.log)
		s.folder = filepath.Join(buckets, "bucket")
		s.Client = serveWith(s.t, s.files, options)
	})
}

func runSuite(t *testing.T, start func(*site, fileserver.Config)) {
	for _, test := range []struct {
		name   string
		run    func(*site)
		config fileserver.Config
	}{
		{name: "an object has the properties of its last write", run: testProperties},
		{name: "conditional writes have one winner", run: testConditions},
		{name: "a 304 response has the object's ETag", run: testNotModified},
		{name: "a failed condition of a copy is 412", run: testCopyConditions},
		{name: "a listing has its prefix and markers, even if they are empty", run: testEmptyListingElements},
		{name: "a listing encodes its keys on request", run: testEncodedListings},
		{name: "a listing reads a large folder once", run: testLargeFolders},
		{name: "a file from a shell has the type of its extension", run: testContentTypes},
		{name: "a copy onto itself renews the date", run: testRenewal},
		{name: "folders come and go with their objects", run: testFolders},
		{name: "a quiet deletion reports only errors", run: testQuietDeletion},
		{name: "a rejected upload changes nothing", run: testRejectedUploads},
		{name: "a read never mixes two writes", run: testReadsDuringOverwrites},
		{name: "deleting a key fails no upload of another", run: testUploadsDuringDeletions},
		{name: "uploads to several buckets overlap", run: testOverlappingUploads},
		{name: "an upload with the content type of a form is an object", run: testFormContent},
		{name: "no request follows a symbolic link", run: testLinks},
		{name: "a change that cannot be synced is not acknowledged", run: testFailedSyncs},
		{name: "an object consists of the listed parts", run: testRandomUploads},
		{name: "parts have checksums, also if they are copies", run: testPartChecksums},
		{name: "a completion succeeds only if its upload became the object", run: testEndedUploads},
		{name: "each upload is listed once, on any page", run: testListingsOfUploads},
		{name: "an upload survives a rejected completion", run: testRejectedCompletions},
		{name: "a stalled part changes no object and revives no upload", run: testStalledParts},
		{name: "a part that arrives during the completion waits for it", run: testLateParts},
		{name: "an interrupted body replaces no object and no part", run: testInterruptedBodies},
		{name: "uploads do not keep a bucket from being deleted", run: testBucketDeletion},
		{name: "a slow request keeps its client waiting", run: testSlowRequests, config: fileserver.Config{KeepAlive: time.Millisecond}},
		{name: "only idle uploads expire", run: testExpiry},
		{name: "the server expires uploads by itself", run: testPeriodicExpiry, config: fileserver.Config{UploadExpiry: time.Second}},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := &site{t: t, log: new(Log)}
			start(s, test.config)
			s.must(s.MakeBucket())
			test.run(s)
		})
	}
}

func serveWith(t *testing.T, files fileserver.Backend, options fileserver.Config) *Client {
	config := NewConfig(NewSocket(t))
	config.KeepAlive = options.KeepAlive
	config.UploadExpiry = options.UploadExpiry
	client, _ := Serve(t, files, config)
	return client
}

// rounds returns the number of repetitions of a test. With -short, an emulated machine runs a few.
func rounds(n int) int {
	if testing.Short() {
		return 1 + n/50
	}
	return n
}

// intercept writes nothing, because only the crash test can observe that.
func (s *site) intercept(*os.File) error {
	hook := s.onSync.Load()
	if hook == nil {
		return nil
	}
	err := (*hook)()
	if err != nil {
		s.ExpectFaults()
	}
	return err
}

func (s *site) must(err error) {
	s.t.Helper()
	Must(s.t, err)
}

// wantNoParts fails if the backend has a file with more than a few bytes, other than the given objects.
func (s *site) wantNoParts(keys ...string) {
	s.t.Helper()
	s.must(filepath.WalkDir(s.root, func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		for _, key := range keys {
			if name == filepath.Join(s.folder, key) {
				return nil
			}
		}
		if info, err := e.Info(); err == nil && info.Size() > 64<<10 {
			s.t.Errorf("%s remains, with %d bytes", name, info.Size())
		}
		return nil
	}))
}
