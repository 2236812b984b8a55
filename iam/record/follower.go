package record

import "github.com/doorward/doorward/iam"

// Follower has no first fields, so that its declarations encode all of it.
var Follower = Untold(func(*Codec, *iam.Follower) {})
