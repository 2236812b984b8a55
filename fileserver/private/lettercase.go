package private

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// checkLetterCase warns of a disk that ignores letter case, as that of a Mac does by default. It writes nothing.
func (b *Backend) checkLetterCase() {
	if _, err := os.Lstat(filepath.Join(b.dirs.objects, strings.ToUpper(lockDir))); err != nil {
		return
	}
	cause := fmt.Sprintf("the directory %q ignores letter case", b.dirs.objects)
	b.ignoredCase = []string{cause}
	fmt.Fprintf(b.log, "doorward-s3: warning: %s, so Report.txt overwrites report.txt, and Private/a bypasses a Deny on private/*. "+
		"Move the data to a case-sensitive file system: on a Mac, add a volume of the format APFS (Case-sensitive); with Docker, use a named volume\n", cause)
}
