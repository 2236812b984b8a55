package iam

// Follower records the name of sidecars or gateways that have no [Enrolment]. A node that has restarted knows by it who may still
// serve without a connection.
type Follower struct {
	Name    string
	Expires Time // by then, they have stopped serving or the record was renewed
}

// The limits of [Follower] records. Further or longer names are not recorded.
const (
	MaxFollowers    = 16_384
	MaxFollowerName = 253
)

// RecordFollowers deletes the records of Removed, and then creates or renews those of Connected.
type RecordFollowers struct {
	Connected []string
	Expires   Time
	Removed   []string
}

func (RecordFollowers) command() {}
