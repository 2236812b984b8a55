package cli

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/doorward/doorward/iam"
)

func TestAFolderWithMisdatedBackupsNamesBothCandidates(t *testing.T) {
	t.Parallel()
	to, err1 := age.NewScryptRecipient("secret")
	identity, err2 := age.NewScryptIdentity("secret")
	if err := errors.Join(err1, err2); err != nil {
		t.Fatal(err)
	}
	to.SetWorkFactor(1)
	today := time.Now().UTC()
	type backup struct {
		saved, changed int // in days from today
		index          iam.Index
	}
	nameOf := func(b backup) string { return today.AddDate(0, 0, b.saved).Format("2006-01-02T150405Z.age") }
	for name, row := range map[string]struct {
		chosen, other   backup
		isForged, warns bool
	}{
		"the store was restored":           {chosen: backup{-5, 365, 5}, other: backup{-2, -5, 900}, warns: true},
		"the restored index is lower":      {chosen: backup{-5, 365, 5}, other: backup{-2, -5, 3}, warns: true},
		"the wrong time has passed":        {chosen: backup{-9, -1, 5}, other: backup{-5, -9, 900}, warns: true},
		"the name is in the future too":    {chosen: backup{365, 365, 5}, other: backup{-2, -5, 900}, warns: true},
		"the store was not restored":       {chosen: backup{-2, 365, 5}, other: backup{-5, -5, 3}},
		"both backups have the wrong time": {chosen: backup{-2, 365, 5}, other: backup{365, 365, 3}},
		"the other backup has no MAC":      {chosen: backup{-5, 365, 5}, other: backup{-2, -5, 900}, isForged: true},
	} {
		dir := t.TempDir()
		for _, b := range []backup{row.chosen, row.other} {
			v := viewWithUser("alice").Apply(b.index, nil)
			signed := v
			if row.isForged && b == row.other {
				signed = nil
			}
			var sealed bytes.Buffer
			w, err := age.Encrypt(&sealed, to)
			if err != nil {
				t.Fatal(err)
			}
			_, err = w.Write(plainBackup(t, v, signed, iam.At(today.AddDate(0, 0, b.changed))))
			if err = errors.Join(err, w.Close(), os.WriteFile(filepath.Join(dir, nameOf(b)), sealed.Bytes(), 0o600)); err != nil {
				t.Fatal(err)
			}
		}
		var output strings.Builder
		path, err := (&app{Process: Process{Err: &output}}).chooseBackup(dir, forPassphrase, []age.Identity{identity})
		if err != nil || filepath.Base(path) != nameOf(row.chosen) || strings.Contains(output.String(), nameOf(row.other)+" may be newer") != row.warns {
			t.Errorf("%s: %v\n%s", name, err, &output)
		}
	}
}
