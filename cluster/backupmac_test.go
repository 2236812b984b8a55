package cluster

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
	backupmac "github.com/doorward/doorward/iam/wire/backup"
	"github.com/doorward/doorward/internal/seal"
)

func TestRestoreVerifiesTheMACOfABackup(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	s, _ := newStore(t, w.ownTLS(0))
	s.do(t, createUser("alice"))
	file := backup(t, s.Node)
	saved, err := wire.ReadSnapshot(bytes.NewReader(file), SideBySide)
	if err != nil {
		t.Fatal(err)
	}
	records, err := backupmac.Records(saved.View, saved.Header.Time, iam.FirstAccount, "user/alice")
	if err = errors.Join(err, s.VerifyBackupItem(records, backupmac.FindMAC(saved, records))); err != nil {
		t.Errorf("the node does not accept an item of its own backup: %v", err)
	}
	s.stop(t)

	rewrite := func(v *state.View, mac []byte) *bytes.Buffer {
		var signer *wire.Signer
		if mac != nil {
			signer = &wire.Signer{ItemCount: len(saved.MACs.Items), Items: slices.Values(saved.MACs.Items), FileMAC: func([]byte) []byte { return mac }}
		}
		var b bytes.Buffer
		if err := wire.WriteBackup(&b, saved.Header, v, len(saved.Requests), slices.Values(saved.Requests), signer, saved.Attachment, saved.Records...); err != nil {
			t.Fatal(err)
		}
		return &b
	}
	altered := saved.View.Apply(saved.View.Index(), []iam.Change{{User: &iam.User{Account: iam.FirstAccount, Name: "mallory"}}})
	otherKey := slices.Concat([]byte{^saved.MACs.File[0]}, saved.MACs.File[1:])
	c := w.ownTLS(1)
	if _, err := Restore(c, rewrite(altered, saved.MACs.File)); !errors.Is(err, seal.ErrWrongMAC) {
		t.Errorf("an altered backup: %v", err)
	}
	if _, err := Restore(c, rewrite(altered, otherKey)); err == nil || !strings.Contains(err.Error(), "previous_encryption_key") {
		t.Errorf("a MAC that names another key: %v", err)
	}
	// The rejected backups have left the directory empty.
	if h, err := Restore(c, bytes.NewReader(file)); err != nil || !h.HasMAC() {
		t.Errorf("the original: MAC %t, %v", h.HasMAC(), err)
	}
	if h, err := Restore(w.ownTLS(2), rewrite(saved.View, nil)); err != nil || h.HasMAC() {
		t.Errorf("a backup without a MAC: MAC %t, %v", h.HasMAC(), err)
	}
}
