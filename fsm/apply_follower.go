package fsm

import (
	"slices"

	"github.com/doorward/doorward/iam"
)

func (s *step) recordFollowers(c iam.RecordFollowers) *iam.Error {
	count := s.view.Len(iam.TableFollowers)
	for _, name := range slices.Compact(slices.Sorted(slices.Values(c.Removed))) {
		if _, exists := s.view.Follower(name); exists && !slices.Contains(c.Connected, name) {
			s.delete(iam.TableFollowers, "", name)
			count--
		}
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(c.Connected))) {
		if err := checkLength("The sidecar's name", name, 1, iam.MaxFollowerName); err != nil {
			return err
		}
		old, exists := s.view.Follower(name)
		if exists && old.Expires >= c.Expires || !exists && count >= iam.MaxFollowers {
			continue
		}
		if !exists {
			count++
		}
		s.put(iam.Change{Follower: &iam.Follower{Name: name, Expires: c.Expires}})
	}
	return nil
}
