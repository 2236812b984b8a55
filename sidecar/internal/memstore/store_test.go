package memstore

import (
	"errors"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
)

func TestAStoppedFeedDeliversNoLaterChange(t *testing.T) {
	s := New()
	err := s.Follow(t.Context(), wire.Position{}, func(frame wire.Frame) error {
		switch frame.(type) {
		case wire.SnapshotEnd:
			s.Stop()
			s.Start()
			s.Write(iam.Change{Bucket: &iam.Bucket{Name: "later", Account: iam.FirstAccount}})
		case wire.Delta:
			return errors.New("a change was delivered")
		}
		return nil
	})
	if !errors.Is(err, ErrDown) {
		t.Errorf("got %v, want %v", err, ErrDown)
	}
}
