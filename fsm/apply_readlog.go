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

// setReadLogTimes sets the times of a bucket's logging of reads after the command. No command supplies them, because a restored time
// would claim reads that were never logged.
func (s *step) setReadLogTimes(b *iam.Bucket, isOn bool) {
	old, exists := s.view.Bucket(b.Name)
	if !exists {
		old = new(iam.Bucket)
	}
	switch wasOn := old.LogsReadsSince != 0; {
	case isOn == wasOn:
		b.LogsReadsSince, b.LoggedReadsFrom, b.LoggedReadsUntil = old.LogsReadsSince, old.LoggedReadsFrom, old.LoggedReadsUntil
	case isOn:
		b.LogsReadsSince, b.LoggedReadsFrom, b.LoggedReadsUntil = s.clock(), 0, 0
	default:
		b.LogsReadsSince, b.LoggedReadsFrom, b.LoggedReadsUntil = 0, old.LogsReadsSince, s.clock()
	}
}
