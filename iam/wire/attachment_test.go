package wire

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/doorward/doorward/iam/state"
)

func TestAttachmentsOfAnySizeAreReadBack(t *testing.T) {
	for _, size := range []int{0, 1, sectionFrame, sectionFrame + 1, 2 * maxSnapshotFrame} {
		attachment := make([]byte, size)
		_, _ = rand.NewChaCha8([32]byte{}).Read(attachment)
		var file bytes.Buffer
		if err := WriteBackup(&file, Header{}, state.Empty(), 0, slices.Values([]Request{}), nil, attachment); err != nil {
			t.Fatal(err)
		}
		s, err := ReadSnapshot(&file, state.InTurn)
		if err != nil || !bytes.Equal(s.Attachment, attachment) {
			t.Fatalf("%d bytes: %v", size, err)
		}
		if slices.ContainsFunc(s.Header.Sections, func(s Section) bool { return s.ID == sectionAttachment && s.Required }) {
			t.Error("earlier releases would reject the backup")
		}
	}
}
