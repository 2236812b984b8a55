package setup

import (
	"os"
	"testing"
	"testing/fstest"

	"github.com/doorward/doorward/cluster/recovery"
	"github.com/doorward/doorward/cmd/doorward/config"
)

func TestOnlyARestoreBlocksTheDirectoryThatItHasEmptied(t *testing.T) {
	settings := &config.Server{Data: t.TempDir()}
	for _, isRestore := range []bool{true, false} { // the second move abandons the restore
		if err := os.CopyFS(settings.Data, fstest.MapFS{"server-id": {}}); err != nil {
			t.Fatal(err)
		}
		aside, err := setStoreAside(settings, isRestore, nil)
		if err != nil {
			t.Fatal(err)
		}
		if err := recovery.ConfirmRestore(settings.Data, func() (bool, error) { return false, nil }); (err != nil) != isRestore {
			t.Errorf("a restore: %v; the start returns %v", isRestore, err)
		}
		if err := os.RemoveAll(aside); err != nil {
			t.Fatal(err)
		}
	}
}
