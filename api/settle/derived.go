package settle

import (
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// DerivedSessions revokes the sessions that a revoked session started, directly or by role chaining, in any account. The step
// remembers the sessions that it has found, so that it also finds those that they started in the meantime.
func DerivedSessions(key iam.AccessKeyID) Step {
	issuers := map[iam.AccessKeyID]bool{key: true}
	return func(v *state.View, now iam.Time) iam.Command {
		var commands []iam.Command
		for _, s := range findSessions(v, now, map[iam.AccessKeyID]bool{}, func(s *iam.Session) bool { return issuers[s.Issuer] }) {
			issuers[s.Key] = true
			commands = append(commands, iam.RevokeSessions{Key: s.Key})
		}
		return batch(commands)
	}
}
