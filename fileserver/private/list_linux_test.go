package private

import (
	"fmt"
	"os"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/fileserver/internal/listing"
	"github.com/doorward/doorward/fileserver/internal/servertest"
)

// withoutCapabilities runs f on a thread to which modes apply, also for root.
func withoutCapabilities(f func() error) error {
	result := make(chan error)
	go func() {
		runtime.LockOSThread() // the thread ends with this goroutine
		err := unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &new([2]unix.CapUserData)[0])
		if err == nil {
			err = f()
		}
		result <- err
	}()
	return <-result
}

func TestAnUnreadableObjectFailsItsListing(t *testing.T) {
	dirs, log := newLayout(t, withXattrs), new(servertest.Log)
	s := serve(t, openIn(t, dirs, durable.Off, log))
	must(t, s.simple.MakeBucket())
	s.put("d/a", "x", "")
	must(t, os.WriteFile("bucket/from-a-shell", nil, 0))
	must(t, os.Chmod("bucket/d/a", 0))
	for _, row := range []struct{ prefix, delimiter, want string }{{"", "", "fails"}, {"d/", "/", "fails"}, {"", "/", "1 1"}, {"from", "", "1 0"}} {
		var page listing.Page
		err := withoutCapabilities(func() (err error) {
			page, err = s.files.listDirectly(listing.Query{Prefix: row.prefix, Delimiter: row.delimiter})
			return err
		})
		got := fmt.Sprint(len(page.Entries), len(page.Prefixes))
		if err != nil {
			got = "fails"
		}
		if got != row.want {
			t.Errorf("%+v: %s, %v", row, got, err)
		}
	}
	err := withoutCapabilities(func() error {
		_, err := s.files.listDirectly(listing.Query{}, "")
		return err
	})
	if err == nil || !strings.Contains(log.String(), dirs.objects+"/bucket/d/a") {
		t.Errorf("the listing of versions returned %v, and the log is %q", err, log)
	}
}

func TestUnreadableFoldersStopNoStartAndHideNoBucket(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startVersioned(t, dirs)
		s.put("a", "one", "")
		s.put("a", "two", "")
		s.stop()
		for _, name := range []string{"lost+found", "bucket", lockDir, dirs.metadata + "/lost+found", dirs.versions() + "/bucket"} {
			must(t, os.MkdirAll(name, 0o700))
			must(t, os.Chmod(name, 0))
			defer os.Chmod(name, 0o700)
		}
		must(t, withoutCapabilities(func() error {
			files, err := Open(Config{Objects: dirs.objects, Metadata: dirs.metadata, Disk: durable.Off, Log: servertest.NewLogger(t.Output())})
			if err != nil {
				return err
			}
			defer files.Shutdown()
			all, err := files.ListBuckets(nil)
			if len(all) != 1 || all[0] != "bucket" {
				t.Errorf("the buckets are %v", all)
			}
			return err
		}))
	})
}

func TestOnlyLostAndFoundIsOmittedWhenItCannotBeRead(t *testing.T) {
	s := startWithBucket(t, newLayout(t, withXattrs))
	s.put("lost+found/mine", "x", "")
	s.put("other/a", "x", "")
	runtime.LockOSThread() // the thread ends with the test
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	must(t, unix.Capset(&header, &new([2]unix.CapUserData)[0])) // so that modes also apply to root
	for _, step := range []struct{ closed, want string }{{"", "2 false"}, {"lost+found", "1 false"}, {"other", "0 true"}} {
		if step.closed != "" {
			must(t, os.Chmod("bucket/"+step.closed, 0))
			defer os.Chmod("bucket/"+step.closed, 0o700)
		}
		page, err := s.files.listDirectly(listing.Query{})
		if got := fmt.Sprint(len(page.Entries), err != nil); got != step.want {
			t.Errorf("with %q closed, the listing has %d keys: %v", step.closed, len(page.Entries), err)
		}
	}
}
