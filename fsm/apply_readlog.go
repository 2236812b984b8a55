package fsm

import "github.com/doorward/doorward/iam"

func (s *step) setReadLogging(c iam.SetReadLogging) *iam.Error {
	if err := checkLength("The bucket name", c.Name, 1, maxUserName); err != nil {
		return err
	}
	b := &iam.Bucket{Name: c.Name, Account: s.view.Store().Account}
	if old, exists := s.view.Bucket(c.Name); exists {
		b = clone(old)
	}
	if c.IsOn == (b.LogsReadsSince != 0) {
		return nil
	}
	return s.writeBucket(b, c.IsOn)
}

// logsReads reports whether the reads of a bucket are logged before the command.
func (s *step) logsReads(name string) bool {
	b, exists := s.view.Bucket(name)
	return exists && b.LogsReadsSince != 0
}

// findReadLogStart returns the [iam.Bucket.LogsReadsSince] of a bucket after the command. No command supplies the time, because a
// restored time would claim reads that were never logged.
func (s *step) findReadLogStart(name string, isOn bool) iam.Time {
	if !isOn {
		return 0
	}
	if b, exists := s.view.Bucket(name); exists && b.LogsReadsSince != 0 {
		return b.LogsReadsSince
	}
	return s.clock()
}
