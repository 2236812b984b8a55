package sidecar

import (
	"strings"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/sidecar/protocol"
)

// checkStatedVersions rejects a malformed version ID among the condition keys that an S3 server supplies.
func checkStatedVersions(conditions []protocol.Pair) error {
	for _, p := range conditions {
		if !strings.EqualFold(p.Name, s3.KeyVersionID.Name()) {
			continue
		}
		if err := s3.CheckID("versionId", p.Value); err != nil {
			return err
		}
	}
	return nil
}
