package wire

import "github.com/doorward/doorward/iam"

const minute iam.Time = 60_000

// RecentUse is how long after its last use an access key precedes the sessions, if a follower cannot hold the signing keys of all.
const RecentUse = 7 * 24 * 60 * minute

// CurrentDays returns the days whose signing keys a follower receives in advance: today and tomorrow, and yesterday while a client's
// clock may still show it. A stolen disk would expose later days.
func CurrentDays(now iam.Time) (first, last iam.Day) { return (now - 15*minute).Day(), now.Day() + 1 }
