package lineage

import (
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// Unfinished returns the time after which changes may be missing, or zero if there was no recovery or an operator has finished it.
func (p *Place) Unfinished() iam.Time {
	if p.Finished != 0 && p.Finished == p.Began {
		return 0
	}
	return p.Forked
}

// Cutoff returns the time from which sidecars close buckets without a record.
func (p *Place) Cutoff() iam.Time {
	if p.Unfinished() != p.Forked {
		return state.NoCutoff
	}
	return p.Forked
}

// FinishRecovery records that the recovery that began at a time is finished. Other nodes receive that with their health checks.
func (h *History) FinishRecovery(began iam.Time) error {
	return h.write(func(has *Place) { has.Finished = max(has.Finished, began) })
}
