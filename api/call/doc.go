// Package call carries one call through the API: authentication, authorization, selection of the view, commit and audit.
//
// Three types have one subject each, and each embeds the previous one: [Request] holds the request and its caller, [Authorization]
// evaluates permissions, and [Call] commits changes. The compiler thus prevents the first from authorizing, and the second from
// committing.
//
// Handlers check a permission first, so that errors reveal nothing. Every command is then authorized by package guard, and
// followed by the steps of package settle. A [Plan] commits several commands together.
//
// Three loops repeat work after a concurrent change, from the outside in:
//
//   - The route repeats the whole call, including its authorization, while [Call.ShouldRetry] allows it: after a conflict, or if the
//     result came from a leader's unconfirmed view. A call that has committed a command is not repeated.
//   - commit rebuilds one command from the newest view if the call cannot be repeated: a later command of a call, a follow-up step,
//     or a SCIM call.
//   - proposeWithKey skips the request keys whose conflicts the store remembers from an earlier request with the same client token. A
//     client's retry thus arrives at the key that took effect, and gets the first result.
//
// The time, random values and identifiers are determined here, before a command is proposed.
package call
