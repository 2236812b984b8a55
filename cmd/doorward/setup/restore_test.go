package setup

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/doorward/doorward/cluster/recovery"
)

var restore = Options{Restore: backupDir}

// newRebuiltHost returns a new host with the files that the last of the runs on a lost host has listed.
func newRebuiltHost(t *testing.T, runs ...Options) (lost, rebuilt host) {
	lost, rebuilt = newHost(t), newHost(t)
	var p *plan
	for _, o := range runs {
		p = lost.finish(t, o)
	}
	for _, path := range []string{encryptionFile, rootKeyFile, backupDir + "/1.age", bucketsDir + "/photos/a", bucketsDir + "/doorward-access-log/a"} {
		lost.put(path, "x")
	}
	for _, kept := range p.listKeptFiles(&tree{root: fstest.MapFS(lost)}) {
		for path, f := range lost {
			if strings.HasPrefix("/"+path+"/", kept.Path+"/") {
				rebuilt[path] = f
			}
		}
	}
	return lost, rebuilt
}

func TestTheKeptFilesRebuildEveryKindOfHost(t *testing.T) {
	for _, runs := range [][]Options{{withTLS(builtin, "a")}, {shared}, {trial}, {existing, adding(shared)}, {existing, adding(builtin), removeOld}} {
		lost, h := newRebuiltHost(t, runs...)
		p := h.finish(t, restore)
		if !p.record.IsProvisioned || !p.isRebuilt || p.replacesStore || p.needsTrialCopy() || len(p.edits) > 0 {
			t.Errorf("%+v: %+v", runs, p.record)
		}
		for path := range lost {
			if path := "/" + path; path != recordFile && h.get(path) != lost.get(path) {
				t.Errorf("%+v: %s differs", runs, path)
			}
		}
		if _, err := h.tryPlan(Options{}); !strings.Contains(fmt.Sprint(err), "interrupted") {
			t.Errorf("before the store is restored: %v", err)
		}
		if !lost.plan(t, restore).replacesStore {
			t.Error("a store is replaced without a confirmation")
		}
	}
}

func TestOnlyExistingPathsAreListed(t *testing.T) {
	h := newHost(t)
	kept := h.finish(t, existing).listKeptFiles(&tree{root: fstest.MapFS(h)})
	if len(kept) != 1 || kept[0].Path != "/etc/doorward" {
		t.Errorf("got %q", kept)
	}
}

func TestARestoreNamesWhatIsMissing(t *testing.T) {
	for _, row := range []struct {
		missing string
		options Options
		want    string
	}{
		{passphraseFile, restore, "first put back"},
		{encryptionFile, restore, "the encryption key is missing"},
		{encryptionFile, Options{Restore: backupDir, EncryptionKeyFile: "/root/a.key"}, "<nil>"},
		{bucketsDir + "/photos", restore, "has no objects"},
		{objectsDir, Options{Restore: backupDir, WithoutObjects: true}, "<nil>"},
		{storeLog, Options{}, "has backups, but no store"},
		{recordFile, builtin, "has backups, but no store"},
		{storeLog, Options{ReplaceStore: true}, "need --restore"},
	} {
		_, h := newRebuiltHost(t, builtin)
		h.put(bucketsDir+"/.vgwlocks/a", "")
		h.put(bucketsDir+"/lost+found/a", "")
		maps.DeleteFunc(h, func(path string, _ *fstest.MapFile) bool { return strings.HasPrefix("/"+path, row.missing) })
		if _, err := h.tryPlan(row.options); !strings.Contains(fmt.Sprint(err), row.want) {
			t.Errorf("without %s: got %v, want %q", row.missing, err, row.want)
		}
	}
}

func TestARestoreRejectsAKeyFileThatTheNodeWouldNotRead(t *testing.T) {
	_, h := newRebuiltHost(t, builtin)
	h.replace(t, serverFile, "file: "+encryptionFile, "env: KEY")
	if _, err := h.tryPlan(Options{Restore: backupDir, EncryptionKeyFile: "/root/a.key"}); !strings.Contains(fmt.Sprint(err), "from no file") {
		t.Errorf("got %v", err)
	}
}

func TestARestoreWarnsOfMissingSettings(t *testing.T) {
	_, h := newRebuiltHost(t, builtin)
	delete(h, recordFile[1:])
	if notes := h.plan(t, Options{Restore: backupDir, Storage: builtin.Storage}).notes; !strings.Contains(fmt.Sprint(notes), recordFile+" is missing") {
		t.Errorf("got %q", notes)
	}
}

func TestAnyOtherNodeThatRespondsStopsARestore(t *testing.T) {
	_, h := newRebuiltHost(t, withTLS(existing, "a"))
	for _, row := range []struct {
		running []string
		err     error
		want    string
	}{
		{nil, nil, "<nil>"},
		{nil, errors.New("wrong key"), "wrong key"},
		{[]string{"127.0.0.1:8471", "a.example.org:8471"}, recovery.ErrQuorum, "<nil>"},
		{[]string{"a.example.org:8471", "b:8471"}, recovery.ErrQuorum, "replace-node.md"},
		{[]string{"b:8471"}, nil, "recovery.md"},
	} {
		if err := h.plan(t, restore).checkOtherNodes(row.running, row.err); !strings.Contains(fmt.Sprint(err), row.want) {
			t.Errorf("got %v, want %q", err, row.want)
		}
	}
}

func TestAnInterruptedMoveEndsInOneFolder(t *testing.T) {
	dir := t.TempDir()
	files := fstest.MapFS{"former-incomplete/audit": {}, "former-1/log": {}, "log": {}, "key": {}, "keys/a": {}, "lost+found/a": {}}
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	aside, err := moveAside(dir, dir+"/keys/a", dir, "")
	got, _ := filepath.Glob(dir + "/*/*")
	want := []string{dir + "/former-1/log", aside + "/audit", aside + "/key", aside + "/log", dir + "/keys/a", dir + "/lost+found/a"}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v", got, err)
	}
	if aside, err := moveAside(dir, dir+"/keys/a"); aside != "" || err != nil {
		t.Errorf("without a store: %q, %v", aside, err)
	}
}

func TestARepeatedRestoreNamesTheOriginalStore(t *testing.T) {
	r := &run{plan: newHost(t).plan(t, builtin), result: Result{RestoredTo: "2026-01-01T00:00:00Z"}}
	r.server.Data = t.TempDir() + "/[prod] store"
	if err := os.CopyFS(r.server.Data, fstest.MapFS{"former-1/log": {}, "former-2/log": {}}); err != nil {
		t.Fatal(err)
	}
	if got := r.completeResult().String(); !strings.Contains(got, "lost-changes '"+r.server.Data+"/former-1'\n") {
		t.Error(got)
	}
}

func TestTheRunThatFinishesARestoreSurveysTheStorage(t *testing.T) {
	lost, h := newRebuiltHost(t, builtin)
	p := h.finish(t, restore)
	p.record.IsRestoring = false
	h.put(recordFile, string(p.record.encode().content))
	for _, o := range []Options{{}, {WithoutObjects: true}} {
		if !h.plan(t, o).record.NeedsSurvey {
			t.Errorf("%+v: the buckets are not checked", o)
		}
	}
	if lost.plan(t, Options{}).record.NeedsSurvey {
		t.Error("an ordinary run would raise a retention that was lowered on purpose")
	}
}
