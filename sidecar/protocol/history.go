package protocol

// Version is the newest version of the protocol, and MinVersion the oldest that
// this package still speaks.
//
//	1  2026-11  hello; check, verify, signing key, chunk and ping; brief answers.
//	            A check may ask for an answer for each object of a multi-object delete.
//	            A sidecar that does not know the flag gives one answer for all of them.
//	            A check or verify may end with buckets, for requests that read from another,
//	            and an answer with the right region.
//	            Listings, and longer requests if the hello asks for them.
//	2026-12     Traffic, what is stored, and checks that count against the limits of who pays for them.
//	            Turns, for which requests wait at a limit. The address of the store's API, for gateways.
//
// A new version is for what an old peer would misunderstand. What an old peer may
// ignore is appended to the end of an item, whose length tells it what to skip.
const (
	Version    = 1
	MinVersion = 1
)

// Feature is a bit set of what a peer can do beyond the version's floor. A client
// names what it wants, the server answers with what it grants.
type Feature uint64

// The features of version 1.
const (
	FeatureSigningKey Feature = 1 << 0 // the peer may ask for signing keys
	FeatureBrief      Feature = 1 << 1 // answers without names, for servers that only need yes or no
	FeatureLong       Feature = 1 << 2 // requests of up to MaxLong bytes: the lists of DeleteObjects can be so long
	FeatureFolders    Feature = 1 << 3 // the sidecar evaluates [Check.Folders]
)
