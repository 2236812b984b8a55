package private

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/fileserver/internal/servertest"
	"github.com/doorward/doorward/internal/fileprotocol"
)

func TestPartsThatCannotBeRemovedAreReportedUntilTheyAreGone(t *testing.T) {
	servertest.RequireRoot(t)
	files := openIn(t, newLayout(t, withoutXattrs), durable.Off, t.Output())
	c, _ := servertest.Serve(t, files, servertest.NewConfig(servertest.NewSocket(t)))
	must(t, c.MakeBucket())
	u := c.Begin("a").SendAll("part")
	busy := inBucket("a").uploads().child(u.ID).child("busy").path()
	must(t, os.Mkdir(busy, 0o700))
	must(t, unix.Mount("tmpfs", busy, "tmpfs", 0, "")) // not even root can remove a mount point
	must(t, u.Abort())
	files.ExpireUploads(t.Context(), time.Time{})
	if causes := files.Findings()[fileprotocol.PartsNotRemoved]; len(causes) != 1 {
		t.Errorf("the findings are %q", causes)
	}
	left, _ := filepath.Glob("bucket/*/*/busy")
	must(t, unix.Unmount(left[0], 0))
	files.ExpireUploads(t.Context(), time.Time{})
	if _, err := os.Lstat(left[0]); err == nil || len(files.Findings()[fileprotocol.PartsNotRemoved]) > 0 {
		t.Errorf("%s remains, or the findings %q", left[0], files.Findings())
	}
}
