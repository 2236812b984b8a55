//go:build unix

package cli

import (
	"errors"
	"log/slog"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/cluster/pki"
	"github.com/doorward/doorward/cmd/doorward/config"
	"github.com/doorward/doorward/internal/health"
	"github.com/doorward/doorward/internal/health/drift"
)

func TestAHalfRenewedCertificateIsAConditionUntilItIsComplete(t *testing.T) {
	dir := t.TempDir()
	write := func(name string, content []byte) string {
		if err := os.WriteFile(dir+"/"+name, content, 0o600); err != nil {
			t.Fatal(err)
		}
		return dir + "/" + name
	}
	authority, err := pki.NewAuthority("store", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	oldCertificate, oldKey, oldErr := authority.Issue(pki.Node, "store-1", nil, time.Now())
	newCertificate, newKey, newErr := authority.Issue(pki.Node, "store-1", nil, time.Now())
	if err := errors.Join(oldErr, newErr); err != nil {
		t.Fatal(err)
	}
	files := config.Certificate{Certificate: write("crt", oldCertificate), Key: write("key", oldKey)}

	var log strings.Builder
	synctest.Test(t, func(t *testing.T) {
		m := drift.New("the node", "")
		logger := slog.New(slog.NewTextHandler(&log, nil))
		watchTLSCertificate(m, logger, files)
		watchMemberCertificate(m, logger, files.Certificate, files.Key, write("ca", authority.Certificate()))
		watchMemberCertificate(m, logger, "", "", "")
		go m.Run(t.Context())
		wantRejected := func(want int) {
			t.Helper()
			time.Sleep(7 * time.Second) // in virtual time
			if got := m.Findings(); len(got) != want || want > 0 && got[0].Condition != health.SettingsRejected {
				t.Errorf("the findings are %v, want %d", got, want)
			}
		}
		wantRejected(0)
		write("crt", newCertificate)
		wantRejected(2)
		write("key", newKey)
		wantRejected(0)
	})
	if strings.Count(log.String(), "keeping the previous certificate") != 2 {
		t.Errorf("want one message for each certificate:\n%s", log.String())
	}
}
