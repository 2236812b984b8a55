package fsm

import (
	"slices"

	"github.com/doorward/doorward/iam"
)

// maxBackends is the maximum number of S3 servers of a store.
const maxBackends = 1000

func (s *step) setBackends(c iam.SetBackends) *iam.Error {
	if len(c.Names) == 0 || len(c.Names) > maxBackends {
		return iam.Errorf(iam.LimitExceeded, "A store must have 1 to %d S3 servers.", maxBackends)
	}
	for n, name := range c.Names {
		if err := iam.CheckBackendName(name); err != nil {
			return err
		}
		if slices.Contains(c.Names[:n], name) {
			return iam.Errorf(iam.EntityAlreadyExists, "The store already has the S3 server %s.", name)
		}
	}
	store := s.view.Store()
	store.Backends = &iam.Backends{Names: slices.Clone(c.Names)}
	for b := range s.view.Buckets("") {
		if !store.Backends.Has(b.BackendName()) {
			return iam.Errorf(iam.DeleteConflict, "The bucket %s is at the S3 server %s. Switch or delete the buckets of that server first.", b.Name, b.BackendName())
		}
	}
	s.put(iam.Change{Store: &store})
	return nil
}

func (s *step) placeBucket(c iam.PlaceBucket) *iam.Error {
	if err := s.view.Store().Backends.CheckListed(c.Backend); err != nil {
		return err
	}
	old, ok := s.view.Bucket(c.Name)
	if !ok {
		return iam.Errorf(iam.NoSuchEntity, "The store has no record of bucket %s.", c.Name)
	}
	b := clone(old)
	b.Backend, b.Frozen = omitMain(c.Backend), c.Frozen
	s.put(iam.Change{Bucket: b})
	return nil
}

// omitMain returns the value of [iam.Bucket.Backend] for a server.
func omitMain(backend string) string {
	if backend == iam.MainBackend {
		return ""
	}
	return backend
}

// writeBucket writes the record of a bucket, which the caller must own. An existing bucket retains its placement.
func (s *step) writeBucket(b *iam.Bucket, logsReads bool) *iam.Error {
	s.setReadLogTimes(b, logsReads)
	if old, exists := s.view.Bucket(b.Name); exists {
		b.Backend, b.Frozen = old.Backend, old.Frozen
	}
	if backends := s.view.Store().Backends; backends != nil || b.Backend != "" || b.Frozen {
		if err := backends.CheckListed(b.BackendName()); err != nil {
			return err
		}
	}
	b.Backend = omitMain(b.Backend)
	s.put(iam.Change{Bucket: b})
	return nil
}
