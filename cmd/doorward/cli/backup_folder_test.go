package cli

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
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

func TestAFolderWithBackupsOfSeveralStoresIsRejected(t *testing.T) {
	t.Parallel()
	to, err1 := age.NewScryptRecipient("secret")
	identity, err2 := age.NewScryptIdentity("secret")
	if err := errors.Join(err1, err2); err != nil {
		t.Fatal(err)
	}
	to.SetWorkFactor(1)
	dateOf := func(i int) time.Time { return time.Date(2026, 3, 1+3*i, 0, 0, 0, 0, time.UTC) }
	nameOf := func(i int) string { return dateOf(i).Format("2006-01-02T150405Z.age") }
	// Each letter is the store of a backup, the oldest first. A small letter has no MAC.
	for stores, listed := range map[string][]int{"AB": {0, 1}, "AAABBB": {2, 5}, "aAABB": {2, 4}, "AABCC": {1, 2, 4}, "AAAA": nil, "bAAA": nil} {
		dir := t.TempDir()
		for i, store := range strings.Split(stores, "") {
			v := viewWithUser("alice").Apply(2, []iam.Change{{Store: &iam.Store{ClusterID: strings.ToUpper(store)}}})
			signed := v
			if store == strings.ToLower(store) {
				signed = nil
			}
			var sealed bytes.Buffer
			w, err := age.Encrypt(&sealed, to)
			if err != nil {
				t.Fatal(err)
			}
			_, err = w.Write(plainBackup(t, v, signed, iam.At(dateOf(i))))
			if err = errors.Join(err, w.Close(), os.WriteFile(filepath.Join(dir, nameOf(i)), sealed.Bytes(), 0o600)); err != nil {
				t.Fatal(err)
			}
		}
		path, err := (&app{Process: Process{Err: io.Discard}}).chooseBackup(dir, forPassphrase, []age.Identity{identity})
		if (err != nil) != (listed != nil) || err == nil && filepath.Base(path) != nameOf(len(stores)-1) {
			t.Errorf("%s: got %s, %v", stores, path, err)
		}
		for i := range stores {
			if err != nil && strings.Contains(err.Error(), nameOf(i)) != slices.Contains(listed, i) {
				t.Errorf("%s: want the backups %v: %v", stores, listed, err)
			}
		}
	}
}
