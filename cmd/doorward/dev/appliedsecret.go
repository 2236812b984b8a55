package dev

import (
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/doorward/doorward/internal/durable"
	"github.com/doorward/doorward/internal/textfile"
)

// appliedFile has a salted hash of the last value of DOORWARD_ADMIN_SECRET that was applied. The hash does not depend on the
// encryption key, whose rotation would otherwise apply the value again.
func (p *parts) appliedFile() string { return filepath.Join(p.Dir, "administrator-secret") }

// noneApplied is the content of [parts.appliedFile] until the first value is applied.
const noneApplied = "none"

func hashSecret(salt, secret string) string {
	const iterations = 100_000
	sum, _ := pbkdf2.Key(sha256.New, secret, []byte(salt), iterations, sha256.Size) // the parameters are valid
	return fmt.Sprintf("%s:%x", salt, sum)
}

// ensureAppliedFile precedes [parts.recordAdminName]. Release 0.16 applied the value at each start without a record, so on its
// volumes the present value counts as applied.
func (p *parts) ensureAppliedFile() error {
	if _, err := os.Stat(p.appliedFile()); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if _, err := os.Stat(p.adminNameFile()); errors.Is(err, fs.ErrNotExist) {
		return durable.Write(p.appliedFile(), []byte(noneApplied))
	}
	return p.recordSecretApplied()
}

func (p *parts) recordSecretApplied() error {
	return durable.Write(p.appliedFile(), []byte(hashSecret(rand.Text(), p.Standalone.Secret)))
}

// isSecretApplied counts a damaged record as applied, because the value may have been replaced. It then records the value.
func (p *parts) isSecretApplied() (bool, error) {
	applied, err := textfile.ReadLine(p.appliedFile(), 1<<10)
	if applied == noneApplied {
		return false, nil
	}
	salt, sum, _ := strings.Cut(applied, ":")
	if err != nil || len(sum) != 2*sha256.Size {
		return true, p.recordSecretApplied()
	}
	return hashSecret(salt, p.Standalone.Secret) == applied, nil
}
